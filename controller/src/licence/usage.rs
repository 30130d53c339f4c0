//! Writes the usage report on the leader (scope.md S70). The data comes from memory. If it may be outdated, or the last
//! report cannot be read, the report is skipped and the last one is kept.

use std::{sync::Arc, time::Duration};

use nsclass_shared::{
    names,
    usage::{REPORT_KEY, UsageReport},
};
use thiserror::Error;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::{api::own_config_map::OwnConfigMap, state::context::Context};

/// The delay of the first report after the election, unless the interval is shorter. Reconciles come first.
const FIRST_REPORT_DELAY: Duration = Duration::from_mins(1);
/// How often to check whether reports were enabled.
const PAUSE_WHILE_DISABLED: Duration = Duration::from_secs(5);
/// The maximum time since the watch of namespaces last heard from the API server. After that, its data may be outdated.
const MAX_SNAPSHOT_AGE: Duration = Duration::from_mins(2);

/// Why a report was skipped.
#[derive(Error, Debug)]
enum Skipped {
    #[error("the first list of namespaces is not complete")]
    NotSeeded,
    #[error("the watch of namespaces last heard from the API server {} s ago", .0.as_secs())]
    Old(Duration),
    #[error("could not read the last report: {0}")]
    Read(kube::Error),
    #[error("could not write the report: {0}")]
    Write(kube::Error),
}

/// Writes reports from the election until shutdown.
///
/// # Errors
/// None; the signature is that of a supervised task.
pub(crate) async fn report(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let elected = async {
        context.guard.elected().await;
        context.listed.bindings.wait().await;
    };
    tokio::select! {
        () = shutdown.cancelled() => return Ok(()),
        () = elected => {}
    }

    let mut is_first = true;
    loop {
        let config = context.settings().config.usage.clone();
        let pause = match (config.enabled, is_first) {
            (false, _) => PAUSE_WHILE_DISABLED,
            (true, true) => config.interval().min(FIRST_REPORT_DELAY),
            (true, false) => config.interval(),
        };
        tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            () = sleep(pause) => {}
        }
        if !config.enabled || !context.settings().config.usage.enabled {
            continue;
        }

        is_first = false;
        let result = match write(&context).await {
            Ok(()) => "written",
            Err(why) => {
                tracing::warn!(%why, "skipped this usage report; the last one is kept");
                if matches!(why, Skipped::Write(_)) { "failed" } else { "skipped" }
            }
        };
        context.metrics.usage_reports.with_label_values(&[result]).inc();
    }
}

/// Writes one report.
async fn write(context: &Context) -> Result<(), Skipped> {
    let config = &context.settings().config;
    let client = context.client.clone();
    let name = names::usage_report(&config.instance);
    let config_map = OwnConfigMap::read(client, &config.operator_namespace, name).await.map_err(Skipped::Read)?;

    let age = context.scope.age();
    if age > MAX_SNAPSHOT_AGE {
        return Err(Skipped::Old(age));
    }

    let snapshot = context.scope.handle().load_full();
    let report = UsageReport::begin(&snapshot, &config.instance, crate::namespace::observe::now());
    let mut report = report.ok_or(Skipped::NotSeeded)?;
    context.bindings.visit(|binding| report.count(&snapshot, binding));

    // invariant: a plain struct can always be serialized.
    let text = serde_json::to_string_pretty(&report).unwrap_or_default();
    config_map.write(REPORT_KEY, text).await.map_err(Skipped::Write)
}
