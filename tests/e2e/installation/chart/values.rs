//! Every documented combination of values.

/// A name, and the values that are set.
pub(crate) type Combination = (&'static str, &'static [&'static str]);

/// A certificate from an external issuer. Its key no longer exists.
pub(crate) const FILES: &str = concat!(
    "certificates.files={\"secret\":\"pair\",\"caBundle\":\"-----BEGIN CERTIFICATE-----\\n",
    "MIIBdjCCARugAwIBAgIUbssJoyCEQTQhEbwouAmhZdGuK9owCgYIKoZIzj0EAwIwDzENMAsGA1UEAwwEdGVzdDAgFw0yNjEyMTcw",
    "ODE2MjlaGA8yMTI2MTEyMzA4MTYyOVowDzENMAsGA1UEAwwEdGVzdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABOOz1Y4RdUWv",
    "3zfokFBgBI1aaOAZfbWl8r0vFHmMwkBHMfq1xSinrz0s5ArTq7rrGmY9ZiS/RQJi9cxt+XCfXdyjUzBRMB0GA1UdDgQWBBRkZQaD",
    "boUY9ftG21Lz0pkch8JhJzAfBgNVHSMEGDAWgBRkZQaDboUY9ftG21Lz0pkch8JhJzAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49",
    "BAMCA0kAMEYCIQCMINEbWRnu7YTuN3+4qVOgI1sI3dACULMEiJzffmJo5AIhAOtDluWfBWePhmJZ0bmFCC8W84oPWCgFN2OEBiTY",
    "z9gA",
    "\\n-----END CERTIFICATE-----\\n\"}"
);

/// Additions to all pods and objects.
pub(crate) const EXTRAS: &[&str] = &[
    r#"controller={ "securityContext": { "runAsUser": 1000680000 }, "extraArgs": ["--log-format=text"],
        "extraEnv": [{ "name": "extra", "value": "1" }], "extraEnvFrom": [{ "secretRef": { "name": "extra" } }],
        "volumes": [{ "name": "extra", "emptyDir": {} }], "volumeMounts": [{ "name": "extra", "mountPath": "/extra" }],
        "deploymentAnnotations": { "a": "b" }, "serviceAccount": { "annotations": { "a": "b" } } }"#,
    r#"webhook={ "securityContext": { "runAsUser": 1000680000 }, "extraArgs": ["--log-format=text"],
        "extraEnv": [{ "name": "extra", "value": "1" }], "extraEnvFrom": [{ "secretRef": { "name": "extra" } }],
        "volumes": [{ "name": "extra", "emptyDir": {} }], "volumeMounts": [{ "name": "extra", "mountPath": "/extra" }],
        "deploymentAnnotations": { "a": "b" }, "serviceAccount": { "annotations": { "a": "b" } } }"#,
    r#"commonLabels={ "team": "platform" }"#,
    r#"extraObjects=["apiVersion: v1\nkind: ConfigMap\nmetadata: { name: {{ .Release.Name }}-extra }"]"#,
];

/// The webhook on the network of its node.
pub(crate) const HOST_NETWORK: &[&str] = &[r#"webhook={ "hostNetwork": true, "port": 10260, "adminPort": 10261 }"#];

/// Write-back in its own Deployment.
pub(crate) const WRITER: &[&str] = &[
    r#"writeback={ "enabled": true, "audit": { "enabled": true }, "deployment": { "enabled": true, "image": "nsclass:writeback" } }"#,
];

/// Each of them renders.
pub(crate) const COMBINATIONS: &[Combination] = &[
    ("defaults", &[]),
    ("extras", EXTRAS),
    ("claims", &["claims.enabled=true", "policies.enabled=false"]),
    ("a writer", WRITER),
    ("host network", HOST_NETWORK),
    ("another instance", &["instance=\"blue\"", "crds.enabled=false", "policies.enabled=false"]),
    (
        "a digest",
        &[
            "image={\"repository\":\"registry.example/nsclass\",\"digest\":\"sha256:0123456789012345678901234567890123456789012345678901234567890123\",\"pullSecrets\":[\"registry\"]}",
        ],
    ),
    ("scope by list", &["scope.namespaces=[\"a\",\"b\"]", "scope.allowReserved=[\"default\"]"]),
    (
        "scope by selector",
        &[
            "scope.namespaceSelector={\"matchLabels\":{\"team\":\"x\"},\"matchExpressions\":[{\"key\":\"k\",\"operator\":\"In\",\"values\":[\"v\"]},{\"key\":\"l\",\"operator\":\"Exists\"}]}",
        ],
    ),
    ("scope by the empty selector", &["scope.namespaceSelector={}"]),
    (
        "policy",
        &[
            "policy={\"allow\":[\"v1/ConfigMap\"],\"deny\":[\"apps/v1/*\"],\"permit\":[\"v1/Namespace\"],\"guardedKeys\":[\"example.com/owner\",\"cost-centre\"]}",
        ],
    ),
    (
        "a licence is needed, and no usage report",
        &[
            "gate={\"mode\":\"Hybrid\",\"publicKeys\":[\"11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\"]}",
            "usage.enabled=false",
        ],
    ),
    (
        "write-back",
        &[
            "writeback={\"enabled\":true,\"deployment\":{\"enabled\":true},\"pollSeconds\":30,\"repositoryMegabytes\":64,\"encryptTo\":[\"age1s7g28ufnu94sx8ds5fsvzhl538aw45q6fygdw883k42rpm5dfs9sdp4qa2\"]}",
        ],
    ),
    (
        "cert-manager",
        &["certificates.source=\"CertManager\"", "certificates.extraNames=[\"hook.example\",\"192.0.2.1\"]"],
    ),
    (
        "cert-manager with an issuer",
        &[
            "certificates.source=\"CertManager\"",
            "certificates.certManager.issuerRef={\"kind\":\"ClusterIssuer\",\"name\":\"internal\"}",
        ],
    ),
    (
        "audit events",
        &[
            "writeback.enabled=true",
            "writeback.deployment.enabled=true",
            "writeback.allowLocal=true",
            "writeback.audit.enabled=true",
        ],
    ),
    ("files", &["certificates.source=\"Files\"", FILES]),
    ("a webhook by URL", &["webhook.url=\"https://hook.example:8443\""]),
    ("no webhook replica", &["webhook.replicas=0", "webhook.failurePolicy=\"Ignore\""]),
    ("client certificates", &["webhook.clientCAConfigMap=\"api-server-ca\""]),
    ("authors are not checked", &["webhook.authorChecks=false"]),
    (
        "kinds",
        &[
            "rbac.kinds=[{\"apiGroups\":[\"\"],\"resources\":[\"configmaps\"]},{\"apiGroups\":[\"networking.k8s.io\"],\"resources\":[\"networkpolicies\"]}]",
        ],
    ),
    ("grants", &["rbac.grants=true"]),
    (
        "all policies",
        &[
            "policies.lock=\"All\"",
            "policies.requireClass={\"matchLabels\":{\"tenant\":\"true\"},\"matchExpressions\":[{\"key\":\"k\",\"operator\":\"Exists\"}]}",
            "policies.operatorNamespaces=[\"blue-system\"]",
        ],
    ),
    ("no lock", &["policies.lock=\"None\""]),
    (
        "Prometheus operator and Grafana",
        &[
            "metrics.serviceMonitor={\"enabled\":true,\"labels\":{\"release\":\"prometheus\"}}",
            "metrics.prometheusRule={\"enabled\":true,\"labels\":{\"release\":\"prometheus\"}}",
            "metrics.dashboard={\"enabled\":true,\"labels\":{\"grafana_dashboard\":\"1\"}}",
        ],
    ),
    ("asked by few", &["networkPolicy.admissionFrom=[{\"ipBlock\":{\"cidr\":\"10.0.0.0/28\"}}]"]),
    (
        "scraped by few",
        &["networkPolicy.metricsFrom=[{\"namespaceSelector\":{\"matchLabels\":{\"monitoring\":\"true\"}}}]"],
    ),
    ("nothing optional", &["networkPolicy.enabled=false", "podDisruptionBudget.enabled=false", "hooks.enabled=false"]),
    (
        "pods",
        &[
            "controller={\"replicas\":3,\"log\":\"debug\",\"podAnnotations\":{\"a\":\"b\"},\"podLabels\":{\"c\":\"d\"},\"nodeSelector\":{\"e\":\"f\"},\"tolerations\":[{\"operator\":\"Exists\"}],\"affinity\":{\"nodeAffinity\":{}},\"priorityClassName\":\"high\"}",
            "webhook={\"log\":\"debug\",\"podAnnotations\":{\"a\":\"b\"},\"podLabels\":{\"c\":\"d\"},\"nodeSelector\":{\"e\":\"f\"},\"tolerations\":[{\"operator\":\"Exists\"}],\"affinity\":{\"nodeAffinity\":{}},\"priorityClassName\":\"high\"}",
        ],
    ),
    (
        "times",
        &[
            "leaderElection={\"leaseDurationSeconds\":30,\"renewDeadlineSeconds\":20}",
            "certificates.authoritySeconds=100000",
            "certificates.servingSeconds=1000",
            "certificates.settleSeconds=10",
            "controller={\"workers\":4,\"periodicPassSeconds\":60,\"namespaceFinalizer\":\"Never\"}",
            "webhook={\"maxInFlight\":10,\"shutdownDelaySeconds\":10,\"timeoutSeconds\":2}",
        ],
    ),
];
