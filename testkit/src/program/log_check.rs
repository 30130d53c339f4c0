//! Checks that a log collector could read each line of the operator's log.

use std::{collections::BTreeSet, ffi::OsString, fmt};

use anyhow::{Context, Result, ensure};
use nsclass_runtime::LogFormat;
use serde::de::{Deserializer, Error, IgnoredAny, MapAccess, Visitor};

/// In JSON, the logger adds these keys to the fields of an event.
const RESERVED_FIELDS: [&str; 4] = [" level=", " span=", " target=", " timestamp="];

/// The format in which a program logs. `None` if its standard error is not a log.
pub(super) fn format_of(binary: &str, args: &[OsString]) -> Option<LogFormat> {
    let line = args.iter().map(|arg| arg.to_string_lossy()).collect::<Vec<_>>().join("=");
    if !["nsclass-controller", "nsclass-webhook"].contains(&binary) || line.contains("--print-config") {
        return None;
    }
    Some(if line.contains("--log-format=text") { LogFormat::Text } else { LogFormat::Json })
}

/// A JSON line must be one object without a repeated key. A text line must have no field that JSON would repeat.
pub(super) fn check(log: &str, format: LogFormat) -> Result<()> {
    // The program can be in the middle of its last line.
    for line in log.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
        if format == LogFormat::Json {
            let mut json = serde_json::Deserializer::from_str(line);
            json.deserialize_map(UniqueKeys).and_then(|()| json.end()).with_context(|| line.to_owned())?;
        } else {
            ensure!(!RESERVED_FIELDS.iter().any(|field| line.contains(field)), "a field has a reserved name: {line}");
        }
    }
    Ok(())
}

struct UniqueKeys;

impl<'de> Visitor<'de> for UniqueKeys {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let mut keys = BTreeSet::new();
        while let Some((key, IgnoredAny)) = map.next_entry::<String, IgnoredAny>()? {
            if let Some(repeated) = keys.replace(key) {
                return Err(A::Error::custom(format!("the key {repeated} is repeated")));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_single_objects_with_unique_keys_pass() {
        for (log, format, passes) in [
            ("{\"a\":1,\"span\":{\"a\":2}}\n{\"unfinished", LogFormat::Json, true),
            ("{\"a\":1,\"a\":2}\n", LogFormat::Json, false),
            ("{}{}\n", LogFormat::Json, false),
            ("{}\nthe Lease was lost\n", LogFormat::Json, false),
            ("INFO listing git_target=pay/apps\n", LogFormat::Text, true),
            ("INFO listing target=pay/apps\n", LogFormat::Text, false),
        ] {
            assert_eq!(check(log, format).is_ok(), passes, "{log}");
        }
    }
}
