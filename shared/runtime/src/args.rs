//! Flags of all processes. Each flag also has an environment variable. Both override the configuration file.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use nsclass_shared::config::{Config, ConfigError, Settings};
use thiserror::Error;

use super::LogFormat;

/// Flags of every process.
#[derive(Args, Debug, Clone)]
pub struct CommonArgs {
    /// Configuration file. Without it, all settings have their defaults.
    #[arg(long, env = "NSCLASS_CONFIG", value_name = "FILE")]
    pub config: Option<PathBuf>,

    /// Name of this instance of the operator. Overrides `instance` in the configuration file.
    #[arg(long, env = "NSCLASS_INSTANCE", value_name = "NAME")]
    pub instance: Option<String>,

    /// Namespace of the operator. Overrides `operatorNamespace` in the configuration file.
    #[arg(long, env = "NSCLASS_OPERATOR_NAMESPACE", value_name = "NAME")]
    pub operator_namespace: Option<String>,

    /// Format of log lines.
    #[arg(long, env = "NSCLASS_LOG_FORMAT", value_name = "FORMAT", default_value = "json")]
    pub log_format: Format,

    /// Log filter, such as `info` or `info,nsclass_controller=debug`.
    #[arg(long, env = "NSCLASS_LOG", value_name = "FILTER", default_value = "info")]
    pub log: String,

    /// Prints the complete configuration as YAML, including defaults, and exits.
    #[arg(long)]
    pub print_config: bool,
}

/// Format of log lines.
#[derive(ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Text for people.
    Text,
    /// JSON for log collectors.
    Json,
}

impl From<Format> for LogFormat {
    fn from(format: Format) -> Self {
        match format {
            Format::Text => Self::Text,
            Format::Json => Self::Json,
        }
    }
}

/// The configuration cannot be loaded. The message includes the cause, so there is no `source`.
#[derive(Error, Debug)]
pub enum LoadError {
    /// The file cannot be read.
    #[error("{}: {why}", .path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// The error.
        why: std::io::Error,
    },
    /// The configuration is invalid.
    #[error("{}: {why}", .path.as_ref().map_or("flags".into(), |p| p.display().to_string()))]
    Refused {
        /// The file, if there is one.
        path: Option<PathBuf>,
        /// The error.
        why: ConfigError,
    },
}

/// The command line of a process, from which its configuration is loaded.
pub trait ConfigSource: Send + Sync + 'static {
    /// The flags of every process.
    fn common(&self) -> &CommonArgs;

    /// Applies the flags that only this process has.
    fn overlay(&self, config: &mut Config);

    /// Reads the file, if there is one, and applies the flags.
    ///
    /// # Errors
    /// When the file cannot be read or parsed. The error names the file.
    fn load(&self) -> Result<Config, LoadError> {
        let CommonArgs { config: path, instance, operator_namespace, .. } = self.common().clone();
        let text = match &path {
            None => String::new(),
            Some(path) => std::fs::read_to_string(path).map_err(|why| LoadError::Read { path: path.clone(), why })?,
        };
        let mut config = Config::parse(&text).map_err(|why| LoadError::Refused { path, why })?;
        config.instance = instance.unwrap_or(config.instance);
        config.operator_namespace = operator_namespace.unwrap_or(config.operator_namespace);
        self.overlay(&mut config);
        Ok(config)
    }

    /// Validates the configuration.
    ///
    /// # Errors
    /// When it is invalid. The error names the file.
    fn check(&self, config: Config) -> Result<Settings, LoadError> {
        config.settings().map_err(|why| LoadError::Refused { path: self.common().config.clone(), why })
    }
}
