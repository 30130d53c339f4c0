//! Artificial series: two healthy installations, and for each alert a fault in one of them.

/// Labels of the installation with the fault.
const OURS: &str = "namespace=\"nsclass-system\",app_kubernetes_io_instance=\"nsclass\"";
/// Labels of another installation on the same Prometheus, which is always healthy.
const OTHER: &str = "namespace=\"blue-system\",app_kubernetes_io_instance=\"blue\"";

/// A fault, and when its alert fires.
pub(crate) struct Scenario {
    pub(crate) alert: &'static str,
    pub(crate) about: &'static str,
    /// Replaces healthy series of [`OURS`] with the same name and labels, and adds new ones.
    wrong: &'static [Wrong],
    /// Whether it fires at these times.
    pub(crate) at: &'static [(&'static str, bool)],
}

/// A metric, its labels without the installation's, and its values a minute apart; or a metric that no process exposes any more.
enum Wrong {
    Is(&'static str, &'static str, &'static str),
    Gone(&'static str),
}

use Wrong::{Gone, Is};

/// Values for a day.
const ALWAYS: [(&str, &str, &str); 35] = [
    // A single write fails now and then.
    ("nsclass_writes_failing", r#"pod="controller-a",write="binding""#, "0x10 1 0x1489"),
    ("nsclass_definitions_missing", "pod=\"controller-a\"", "0x1500"),
    // A watch ends with an error now and then.
    ("nsclass_watch_errors_total", "pod=\"controller-a\",kind=\"drift\"", "0x10 2x10 4x1480"),
    ("nsclass_removals_waiting", "pod=\"controller-a\"", "0x1500"),
    ("nsclass_access_remains", "pod=\"controller-a\"", "0x1500"),
    ("nsclass_rollouts_halted", "pod=\"controller-a\"", "0x1500"),
    // Two of three leave, and later half of six.
    ("nsclass_scope_bindings", r#"pod="controller-a",state="left""#, "2x20 3x1480"),
    ("nsclass_scope_bindings", r#"pod="controller-a",state="managed""#, "1x20 3x1480"),
    ("nsclass_leader", "pod=\"controller-a\"", "1x1500"),
    ("nsclass_leader", "pod=\"controller-b\"", "0x1500"),
    ("nsclass_writeback_leader", "pod=\"controller-a\"", "0x1500"),
    ("nsclass_writeback_leader", "pod=\"writeback-a\"", "1x1500"),
    ("nsclass_ca_bundle_in_step", "pod=\"controller-a\"", "1x1500"),
    // A standby shows zeros.
    ("nsclass_ca_bundle_in_step", "pod=\"controller-b\"", "0x1500"),
    ("nsclass_admission_in_flight", "pod=\"webhook-a\"", "0x1500"),
    // One ready replica is enough.
    ("nsclass_admission_ready", r#"pod="webhook-a""#, "1x1500"),
    ("nsclass_admission_ready", r#"pod="webhook-b""#, "0x1500"),
    // A scanner refuses the certificate, while the API server gets its answers.
    ("nsclass_admission_connections_total", r#"pod="webhook-a",event="certificate_refused""#, "0+1x1500"),
    ("nsclass_admission_answers_total", r#"pod="webhook-a",path="/classes",outcome="allowed""#, "0+1x1500"),
    ("nsclass_admission_failures_total", "pod=\"webhook-a\",category=\"panicked\"", "0x1500"),
    // Invalid requests from clients are not a fault of the operator.
    ("nsclass_admission_failures_total", "pod=\"webhook-a\",category=\"malformed\"", "0+9x1500"),
    ("nsclass_scope_age_seconds", "pod=\"controller-a\"", "20 55 3x1500"),
    ("nsclass_certificate_failures_total", "pod=\"controller-a\",reason=\"request\"", "0 1x1500"),
    ("nsclass_certificate_not_after_seconds", "pod=\"webhook-a\",role=\"serving\"", "2592000x1500"),
    ("nsclass_bindings", "pod=\"controller-a\",reason=\"BindingRecorded\"", "120x1500"),
    ("nsclass_queue_depth", "pod=\"controller-a\",queue=\"namespaces\"", "0 400 90 0x1500"),
    ("nsclass_scope_backlog", "pod=\"controller-a\",subscriber=\"namespaces\"", "0x1500"),
    ("nsclass_reconcile_panics_total", "pod=\"controller-a\"", "0x1500"),
    ("nsclass_configuration_refused", "pod=\"controller-a\"", "0x1500"),
    ("nsclass_licence_expiry_seconds", "pod=\"controller-a\"", "0x1500"),
    ("nsclass_writeback_targets_not_ready", r#"pod="controller-a",reason="Pending""#, "0 1 0x1500"),
    // A home can use all that it has.
    ("nsclass_home_budget", r#"pod="controller-a",home="blue",resource="pods",type="limit""#, "8x1500"),
    ("nsclass_home_budget", r#"pod="controller-a",home="blue",resource="pods",type="used""#, "8x1500"),
    ("nsclass_home_namespaces", r#"pod="controller-a",home="blue",class="std",type="limit""#, "2x1500"),
    ("nsclass_home_namespaces", r#"pod="controller-a",home="blue",class="std",type="used""#, "2x1500"),
];

/// Every series of both installations while they are healthy. Each installation has its own digest, equal on its replicas.
pub(crate) fn healthy() -> Vec<(String, String)> {
    let of = |installation: &str, digest: &str| -> Vec<(String, String)> {
        let digests = ["controller-a", "controller-b", "webhook-a"].map(|pod| {
            (key("nsclass_scope_digest", installation, &format!("pod=\"{pod}\"")), format!("{digest}x1500"))
        });
        let always =
            ALWAYS.iter().map(|(name, labels, values)| (key(name, installation, labels), (*values).to_owned()));
        always.chain(digests).collect()
    };
    [of(OURS, "281474976710655"), of(OTHER, "7")].concat()
}

fn key(name: &str, installation: &str, labels: &str) -> String {
    format!("{name}{{{installation},{labels}}}")
}

impl Scenario {
    /// The series that Prometheus scrapes.
    pub(crate) fn series(&self) -> Vec<(String, String)> {
        let mut all = healthy();
        for wrong in self.wrong {
            match wrong {
                Gone(name) => all.retain(|(series, _)| series.split('{').next() != Some(name)),
                Is(name, labels, values) => {
                    let key = key(name, OURS, labels);
                    all.retain(|(series, _)| *series != key);
                    all.push((key, (*values).to_owned()));
                }
            }
        }
        all
    }
}

/// No fault, and no alert.
pub(crate) const HEALTHY: Scenario =
    Scenario { alert: "", about: "no fault", wrong: &[], at: &[("30m", false), ("2h", false)] };

/// At least one for each alert.
pub(crate) const SCENARIOS: &[Scenario] = &[
    Scenario {
        alert: "NsclassWatchFailing",
        about: "the controller may not watch a kind from minute 10 to minute 30",
        wrong: &[Is("nsclass_watch_errors_total", "pod=\"controller-a\",kind=\"drift\"", "0x10 4+4x20 84x100")],
        at: &[("12m", false), ("20m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassDefinitionsMissing",
        about: "a CRD is deleted in minute 10",
        wrong: &[Is("nsclass_definitions_missing", "pod=\"controller-a\"", "0x9 1x100")],
        at: &[("9m", false), ("12m", true)],
    },
    Scenario {
        alert: "NsclassNoLeader",
        about: "the leader stops after ten minutes and the standby does not take over",
        wrong: &[Is("nsclass_leader", "pod=\"controller-a\"", "1x9 0x1490")],
        at: &[("9m", false), ("11m", false), ("13m", true)],
    },
    Scenario {
        alert: "NsclassNoLeader",
        about: "a takeover within a minute",
        wrong: &[
            Is("nsclass_leader", "pod=\"controller-a\"", "1x9 0x1490"),
            Is("nsclass_leader", "pod=\"controller-b\"", "0x10 1x1489"),
            Is("nsclass_ca_bundle_in_step", "pod=\"controller-b\"", "0x10 1x1489"),
        ],
        at: &[("11m", false), ("20m", false)],
    },
    Scenario {
        alert: "NsclassNoLeader",
        about: "no controller is scraped",
        wrong: &[Gone("nsclass_leader")],
        at: &[("1m", false), ("3m", true)],
    },
    Scenario {
        alert: "NsclassWebhookDown",
        about: "no webhook is scraped",
        wrong: &[Gone("nsclass_admission_in_flight")],
        at: &[("4m", false), ("6m", true)],
    },
    Scenario {
        alert: "NsclassWebhookDown",
        about: "the last replica is scraped, and not ready for twenty minutes",
        wrong: &[Is("nsclass_admission_ready", r#"pod="webhook-a""#, "1x9 0x20 1x1470")],
        at: &[("14m", false), ("16m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassWebhookDown",
        about: "from minute 10 to minute 27, the replicas are unready and not scraped, in turns",
        wrong: &[
            Is("nsclass_admission_ready", r#"pod="webhook-a""#, "1x9 0 stale _ 0 stale _x3 0 stale _x4 0 stale 1x1470"),
            Is("nsclass_admission_ready", r#"pod="webhook-b""#, "0x9 0 stale _ 0 stale _x3 0 stale _x4 0 stale 0x1470"),
        ],
        at: &[("14m", false), ("16m", true), ("19m", true), ("23m", true), ("27m", false)],
    },
    Scenario {
        alert: "NsclassCertificateRefused",
        about: "one replica is refused from minute 10, and answers its first review in minute 15",
        wrong: &[
            Is("nsclass_admission_connections_total", r#"pod="webhook-b",event="certificate_refused""#, "0x9 30x1490"),
            Is("nsclass_admission_answers_total", r#"pod="webhook-b",path="/classes",outcome="denied""#, "0x14 1x1485"),
        ],
        at: &[("9m", false), ("11m", true), ("16m", false)],
    },
    Scenario {
        alert: "NsclassCertificateRefused",
        about: "a new replica is refused before its first scrape in minute 20",
        wrong: &[Is(
            "nsclass_admission_connections_total",
            r#"pod="webhook-c",event="certificate_refused""#,
            "_x20 3x1480",
        )],
        at: &[("19m", false), ("21m", true), ("32m", false)],
    },
    Scenario {
        alert: "NsclassCertificateRefused",
        about: "a new replica answers a review before its first scrape in minute 20, and is refused from minute 22",
        wrong: &[
            Is(
                "nsclass_admission_connections_total",
                r#"pod="webhook-c",event="certificate_refused""#,
                "_x20 0 0 1+1x1478",
            ),
            Is(
                "nsclass_admission_answers_total",
                r#"pod="webhook-c",path="/classes",outcome="allowed""#,
                "_x20 1x1480",
            ),
        ],
        at: &[("25m", false), ("32m", true)],
    },
    Scenario {
        alert: "NsclassWebhookErrors",
        about: "a burst of panics after ten minutes",
        wrong: &[Is("nsclass_admission_failures_total", "pod=\"webhook-a\",category=\"panicked\"", "0x9 5x1490")],
        at: &[("9m", false), ("12m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassWebhookErrors",
        about: "one review was not answered in time",
        wrong: &[Is("nsclass_admission_failures_total", "pod=\"webhook-a\",category=\"deadline\"", "0x9 1x1490")],
        at: &[("12m", false), ("20m", false)],
    },
    Scenario {
        alert: "NsclassDigestsDiffer",
        about: "one webhook has another scope from minute ten on",
        wrong: &[Is("nsclass_scope_digest", "pod=\"webhook-a\"", "281474976710655x9 281474976710654x1490")],
        at: &[("9m", false), ("18m", false), ("21m", true)],
    },
    Scenario {
        alert: "NsclassDigestsDiffer",
        about: "a namespace changes its scope, and one replica sees it a minute later",
        wrong: &[Is("nsclass_scope_digest", "pod=\"webhook-a\"", "281474976710655x9 3 281474976710655x1489")],
        at: &[("10m", false), ("11m", false), ("30m", false)],
    },
    Scenario {
        alert: "NsclassSnapshotOld",
        about: "a replica receives no data from minute ten on",
        wrong: &[Is("nsclass_scope_age_seconds", "pod=\"controller-a\"", "3x9 3+60x100")],
        at: &[("12m", false), ("16m", true)],
    },
    Scenario {
        alert: "NsclassCaBundleOutOfStep",
        about: "another client keeps writing the configuration",
        wrong: &[Is("nsclass_ca_bundle_in_step", "pod=\"controller-a\"", "1x9 0x1490")],
        at: &[("9m", false), ("19m", false), ("21m", true)],
    },
    Scenario {
        alert: "NsclassCaBundleOutOfStep",
        about: "a rotation",
        wrong: &[Is("nsclass_ca_bundle_in_step", "pod=\"controller-a\"", "1x9 0x3 1x1485")],
        at: &[("13m", false), ("25m", false)],
    },
    Scenario {
        alert: "NsclassCertificatesNotInOrder",
        about: "every reconcile fails",
        wrong: &[Is("nsclass_certificate_failures_total", "pod=\"controller-a\",reason=\"template\"", "0x9 0+12x1490")],
        at: &[("9m", false), ("15m", true)],
    },
    Scenario {
        alert: "NsclassCertificatesNotInOrder",
        about: "the API server was away for a minute",
        wrong: &[Is("nsclass_certificate_failures_total", "pod=\"controller-a\",reason=\"request\"", "0x9 12x1490")],
        at: &[("11m", false), ("20m", false)],
    },
    Scenario {
        alert: "NsclassCertificateNearEnd",
        about: "three days are left from minute ten on",
        wrong: &[Is("nsclass_certificate_not_after_seconds", "pod=\"webhook-a\",role=\"serving\"", "259800x1500")],
        at: &[("9m", false), ("14m", false), ("17m", true)],
    },
    Scenario {
        alert: "NsclassCertificateNearEnd",
        about: "replaced in time",
        wrong: &[Is(
            "nsclass_certificate_not_after_seconds",
            "pod=\"webhook-a\",role=\"serving\"",
            "259800x11 2592000x1488",
        )],
        at: &[("13m", false), ("20m", false)],
    },
    Scenario {
        alert: "NsclassNamespacesFailing",
        about: "two namespaces have an object that is not owned by the operator",
        wrong: &[Is("nsclass_bindings", "pod=\"controller-a\",reason=\"NotOwned\"", "0x9 2x1490")],
        at: &[("9m", false), ("24m", false), ("26m", true)],
    },
    Scenario {
        alert: "NsclassNamespacesFailing",
        about: "namespaces are in progress, opting out, out of scope and suspended",
        wrong: &[
            Is("nsclass_bindings", "pod=\"controller-a\",reason=\"OutOfScope\"", "3x1500"),
            Is("nsclass_bindings", "pod=\"controller-a\",reason=\"Applying\"", "9x1500"),
            Is("nsclass_bindings", "pod=\"controller-a\",reason=\"OptingOut\"", "3x1500"),
            Is("nsclass_bindings", "pod=\"controller-a\",reason=\"Suspended\"", "3x1500"),
        ],
        at: &[("30m", false)],
    },
    Scenario {
        alert: "NsclassRemovalsWaiting",
        about: "a class of forty namespaces is deleted",
        wrong: &[Is("nsclass_removals_waiting", "pod=\"controller-a\"", "0x9 37-1x36 0x1450")],
        at: &[("9m", false), ("11m", true), ("25m", true), ("60m", false)],
    },
    Scenario {
        alert: "NsclassWritesFailing",
        about: "a policy refuses the bindings of three namespaces for twenty minutes",
        wrong: &[Is("nsclass_writes_failing", r#"pod="controller-a",write="binding""#, "0x9 3x20 0x1470")],
        at: &[("11m", false), ("13m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassAccessRemains",
        about: "a webhook keeps a group in its role binding for twenty minutes",
        wrong: &[Is("nsclass_access_remains", "pod=\"controller-a\"", "0x9 1x20 0x1470")],
        at: &[("12m", false), ("17m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassScopeLost",
        about: "a typo takes most namespaces out of the scope for twenty minutes",
        wrong: &[
            Is("nsclass_scope_bindings", r#"pod="controller-a",state="left""#, "0x9 3x20 0x1470"),
            Is("nsclass_scope_bindings", r#"pod="controller-a",state="managed""#, "5x9 2x20 5x1470"),
        ],
        at: &[("8m", false), ("12m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassWritebackDown",
        about: "the pod of write-back is gone for twenty minutes",
        wrong: &[Is("nsclass_writeback_leader", "pod=\"writeback-a\"", "1x9 stale _x19 1x1470")],
        at: &[("12m", false), ("17m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassRolloutHalted",
        about: "a canary fails until the edit is taken back",
        wrong: &[Is("nsclass_rollouts_halted", "pod=\"controller-a\"", "0x9 1x20 0x1470")],
        at: &[("9m", false), ("11m", true), ("40m", false)],
    },
    Scenario {
        alert: "NsclassBacklog",
        about: "the queue grows",
        wrong: &[Is("nsclass_queue_depth", "pod=\"controller-a\",queue=\"namespaces\"", "0x9 100+50x1490")],
        at: &[("24m", false), ("26m", true)],
    },
    Scenario {
        alert: "NsclassBacklog",
        about: "scope changes are not processed",
        wrong: &[Is("nsclass_scope_backlog", "pod=\"controller-a\",subscriber=\"namespaces\"", "51x1500")],
        at: &[("14m", false), ("16m", true)],
    },
    Scenario {
        alert: "NsclassBacklog",
        about: "a class edit over many namespaces, done in ten minutes",
        wrong: &[Is(
            "nsclass_queue_depth",
            "pod=\"controller-a\",queue=\"namespaces\"",
            "0x9 10000 9000-1000x8 0x1480",
        )],
        at: &[("19m", false), ("30m", false)],
    },
    Scenario {
        alert: "NsclassReconcilePanics",
        about: "one panic",
        wrong: &[Is("nsclass_reconcile_panics_total", "pod=\"controller-a\"", "0x9 1x1490")],
        at: &[("9m", false), ("12m", true), ("80m", false)],
    },
    Scenario {
        alert: "NsclassConfigurationRefused",
        about: "an invalid file, corrected an hour later",
        wrong: &[Is("nsclass_configuration_refused", "pod=\"controller-a\"", "0x9 1x59 0x1430")],
        at: &[("9m", false), ("14m", false), ("16m", true), ("71m", false)],
    },
    Scenario {
        alert: "NsclassHomeOverLimit",
        about: "a class gets a larger quota for an hour",
        wrong: &[Is(
            "nsclass_home_budget",
            r#"pod="controller-a",home="blue",resource="pods",type="used""#,
            "8x9 9x59 8x1430",
        )],
        at: &[("24m", false), ("26m", true), ("71m", false)],
    },
    Scenario {
        alert: "NsclassWritebackNotReady",
        about: "pushes are refused for an hour",
        wrong: &[Is(
            "nsclass_writeback_targets_not_ready",
            "pod=\"controller-a\",reason=\"PushRefused\"",
            "0x9 1x59 0x1430",
        )],
        at: &[("24m", false), ("26m", true), ("71m", false)],
    },
    Scenario {
        alert: "NsclassLicenceNearEnd",
        about: "two weeks are left from minute ten on",
        wrong: &[Is("nsclass_licence_expiry_seconds", "pod=\"controller-a\"", "1210200x1500")],
        at: &[("9m", false), ("11m", true)],
    },
    Scenario {
        alert: "NsclassLicenceNearEnd",
        about: "a year is left",
        wrong: &[Is("nsclass_licence_expiry_seconds", "pod=\"controller-a\"", "31536000x1500")],
        at: &[("11m", false)],
    },
    Scenario {
        alert: "NsclassLicenceRequired",
        about: "five namespaces wait for a licence",
        wrong: &[Is("nsclass_bindings", "pod=\"controller-a\",reason=\"LicenceRequired\"", "0x9 5x1490")],
        at: &[("19m", false), ("21m", true)],
    },
];
