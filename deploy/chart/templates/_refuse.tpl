{{- /*
Refuses values that contradict each other or the state of the cluster. values.schema.json checks single values. In `helm template`,
`lookup` finds nothing, so the checks that need the cluster run only if it finds the namespace kube-system.
*/ -}}
{{- define "nsclass.refuse" -}}
{{- include "nsclass.refuse.name" . -}}
{{- include "nsclass.refuse.values" . -}}
{{- include "nsclass.refuse.certificates" . -}}
{{- include "nsclass.refuse.policies" . -}}
{{- if lookup "v1" "Namespace" "" "kube-system" -}}
{{- include "nsclass.refuse.cluster" . -}}
{{- end -}}
{{- end -}}

{{- /* A release that is installed already has a name that its cluster accepts. From Kubernetes 1.36, a Service can begin with a digit. */ -}}
{{- define "nsclass.refuse.name" -}}
{{- $service := include "nsclass.webhookName" . -}}
{{- $first := ternary "a-z0-9" "a-z" (semverCompare ">=1.36.0-0" .Capabilities.KubeVersion.Version) -}}
{{- if and .Release.IsInstall (not (regexMatch (printf "^[%s][-a-z0-9]*$" $first) $service)) -}}
{{- fail (printf "fullnameOverride: the Service would be named %q, which is not valid; set fullnameOverride to a name that begins with a letter, and has only lower-case letters, digits and dashes" $service) -}}
{{- end -}}
{{- end -}}

{{- define "nsclass.refuse.values" -}}
{{- with .Values -}}
{{- if not (regexMatch "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" .instance) -}}
{{- fail (printf "instance: %q is not a DNS label: lower-case letters, digits and dashes, at most 63" .instance) -}}
{{- end -}}
{{- $selected := values ((.scope.namespaceSelector | default dict).matchLabels | default dict) | sortAlpha -}}
{{- range (.scope.namespaceSelector | default dict).matchExpressions -}}
{{- $selected = concat $selected (.values | default list) -}}
{{- if and (has .operator (list "In" "NotIn")) (not .values) -}}
{{- fail (printf "scope: namespaceSelector has operator %s for %q without values; list at least one" .operator .key) -}}
{{- else if and (has .operator (list "Exists" "DoesNotExist")) .values -}}
{{- fail (printf "scope: namespaceSelector has values for %q with operator %s; remove them, or use In or NotIn" .key .operator) -}}
{{- end -}}
{{- end -}}
{{- range $selected -}}
{{- if not (regexMatch "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$" .) -}}
{{- fail (printf "scope: namespaceSelector has %q, which no label can have as its value; a scope has no patterns, so list each value by itself, under the operator In" .) -}}
{{- end -}}
{{- end -}}
{{- if not (regexMatch "^(https://[^/?#@]+/?)?$" .webhook.url) -}}
{{- fail (printf "webhook: url is %q; write https://HOST or https://HOST:PORT, without a path" .webhook.url) -}}
{{- end -}}
{{- if eq (int .webhook.port) (int .webhook.adminPort) -}}
{{- fail (printf "webhook: port and adminPort are both %d; choose two different ports" (int .webhook.port)) -}}
{{- end -}}
{{- range $key, $_ := .commonLabels -}}
{{- if regexMatch "^(helm.sh/chart|app.kubernetes.io/(name|instance|version|managed-by|component))$" $key -}}
{{- fail (printf "commonLabels: the chart sets %s itself; remove it" $key) -}}
{{- end -}}
{{- end -}}
{{- range .rbac.kinds -}}
{{- if or (has "*" .apiGroups) (has "*" .resources) -}}
{{- fail "rbac: kinds has a *, which is not allowed; list the groups and resources that your classes use" -}}
{{- end -}}
{{- end -}}
{{- if and .scope.namespaces (kindIs "map" .scope.namespaceSelector) -}}
{{- fail "scope: both namespaces and namespaceSelector are set; keep one of the two, or none for every namespace" -}}
{{- end -}}
{{- if and (eq (int .webhook.replicas) 0) (eq .webhook.failurePolicy "Fail") -}}
{{- fail "webhook: replicas is 0 and failurePolicy is Fail, so classes could not be written; run at least one replica, or set failurePolicy to Ignore" -}}
{{- end -}}
{{- if and .writeback.enabled (not .writeback.deployment.enabled) -}}
{{- fail "writeback: enabled is true and deployment.enabled is false, but write-back runs only in its own Deployment; give the writer its rights, and then set writeback.deployment.enabled and writeback.deployment.image. The steps are in docs/reference/rare-changes.md#move-write-back-out-of-the-controller" -}}
{{- end -}}
{{- if and (ne .gate.mode "None") (not .gate.publicKeys) -}}
{{- fail (printf "gate: mode is %s and publicKeys is empty; add the public key that your licences are signed with" .gate.mode) -}}
{{- end -}}
{{- with .leaderElection -}}
{{- if ge (int .renewDeadlineSeconds) (int .leaseDurationSeconds) -}}
{{- fail (printf "leaderElection: renewDeadlineSeconds is %d and leaseDurationSeconds is %d; the deadline must be shorter, or two replicas could lead at once" (int .renewDeadlineSeconds) (int .leaseDurationSeconds)) -}}
{{- end -}}
{{- $attempt := add .retryPeriodSeconds .requestTimeoutSeconds -}}
{{- if le (int .renewDeadlineSeconds) (int $attempt) -}}
{{- fail (printf "leaderElection: renewDeadlineSeconds is %d; it must be more than retryPeriodSeconds and requestTimeoutSeconds together (%d), or one lost request ends leadership" (int .renewDeadlineSeconds) $attempt) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "nsclass.refuse.certificates" -}}
{{- $webhook := include "nsclass.webhookName" . -}}
{{- with .Values.certificates -}}
{{- if eq .source "Files" -}}
{{- if not (and .files.secret (contains "-----BEGIN CERTIFICATE-----" (.files.caBundle | default ""))) -}}
{{- fail "certificates: source is Files, which needs files.secret (the name of a Secret) and files.caBundle (certificates as PEM); set both" -}}
{{- end -}}
{{- if has .files.secret (list (printf "%s-tls" $webhook) (printf "%s-ca" $webhook)) -}}
{{- fail (printf "certificates: files.secret is %s, which the other sources overwrite with their own key; copy the Secret to another name first, and set files.secret to that name" .files.secret) -}}
{{- end -}}
{{- else if or .files.secret .files.caBundle -}}
{{- fail (printf "certificates: files is set and source is %s; set source to Files, or leave files empty" .source) -}}
{{- end -}}
{{- if and .certManager.issuerRef (ne .source "CertManager") -}}
{{- fail (printf "certificates: certManager.issuerRef is set and source is %s; set source to CertManager, or leave it empty" .source) -}}
{{- end -}}
{{- if gt (mul (int64 .servingSeconds) 2) (int64 .authoritySeconds) -}}
{{- fail (printf "certificates: servingSeconds is %d and authoritySeconds is %d; servingSeconds must be at most half of authoritySeconds" (int64 .servingSeconds) (int64 .authoritySeconds)) -}}
{{- end -}}
{{- if ge (mul (int64 .settleSeconds) 3) (int64 .servingSeconds) -}}
{{- fail (printf "certificates: settleSeconds is %d and servingSeconds is %d; settleSeconds must be less than a third of servingSeconds" (int64 .settleSeconds) (int64 .servingSeconds)) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "nsclass.refuse.policies" -}}
{{- with .Values.policies -}}
{{- if and (not .enabled) (or (eq .lock "All") (eq .protectFirst "Enforce") (kindIs "map" .requireClass)) -}}
{{- fail "policies: lock is All, protectFirst is Enforce, or requireClass is set, and enabled is false; set enabled to true, or set them in the release that installs the policies" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "nsclass.refuse.cluster" -}}
{{- /* Check for another installation of this instance. */ -}}
{{- $role := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" (printf "%s-controller" (include "nsclass.clusterName" .)) -}}
{{- if $role -}}
{{- $marks := $role.metadata.annotations | default dict -}}
{{- $release := get $marks "meta.helm.sh/release-name" -}}
{{- $namespace := get $marks "meta.helm.sh/release-namespace" -}}
{{- if and $release (or (ne $release .Release.Name) (ne $namespace .Release.Namespace)) -}}
{{- fail (printf "instance: %q is already installed as release %s in namespace %s; give this one another name in the value instance, or upgrade that release" .Values.instance $release $namespace) -}}
{{- end -}}
{{- end -}}
{{- /* Check for the parts that another installation must have. */ -}}
{{- if not .Values.crds.enabled -}}
{{- range $name := list "namespaceclasses.nsclass.io" "namespaceclassbindings.nsclass.io" "namespaceclassrevisions.nsclass.io" "gitproviders.nsclass.io" "gittargets.nsclass.io" "watchrules.nsclass.io" "clusterwatchrules.nsclass.io" -}}
{{- if not (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name) -}}
{{- fail (printf "crds: enabled is false and the cluster has no CustomResourceDefinition %s; set it to true, or apply deploy/crds first" $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if not .Values.policies.enabled -}}
{{- $policy := lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" "nsclass-namespace-keys" -}}
{{- if not $policy -}}
{{- fail "policies: enabled is false and the cluster has no ValidatingAdmissionPolicy nsclass-namespace-keys; set it to true, or apply deploy/policies first" -}}
{{- end -}}
{{- $guarded := "" -}}
{{- range $policy.spec.variables }}{{ if eq .name "guardedKeys" }}{{ $guarded = .expression }}{{ end }}{{ end -}}
{{- range .Values.policy.guardedKeys -}}
{{- if not (contains (quote .) ($guarded | replace "'" "\"")) -}}
{{- fail (printf "policy: guardedKeys lists %q, but the policy nsclass-namespace-keys does not protect it, so tenants could set it; add it in the release that installs the policies, too" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
