{{- /*
Translates the values of earlier releases in place, and puts a warning for each into .Values.deprecations. It prints
nothing. Every template that reads one of the translated values includes it first. docs/reference/deprecated.md has the table.
*/ -}}
{{- define "nsclass.deprecated" -}}
{{- if not (hasKey .Values "deprecations") -}}
{{- $warnings := list -}}

{{- /* With `helm upgrade --reuse-values`, values that the installed chart did not have get no defaults. */ -}}
{{- $_ := merge .Values (dict "removals" (dict "pacePercent" 10) "policies" (dict "protectFirst" "Off")) -}}
{{- $_ := merge .Values (dict "writeback" (dict "audit" (dict "secret" "nsclass-audit" "port" 9444 "waitSeconds" 35))) -}}
{{- $_ := merge .Values (dict "webhook" (dict "port" 8443 "adminPort" 8080)) -}}
{{- /* `merge` would replace false. */ -}}
{{- $_ := set .Values.webhook "namespaceWarnings" (dig "namespaceWarnings" true .Values.webhook) -}}

{{- with .Values.git -}}
{{- $writeback := $.Values.writeback | default dict -}}
{{- range $key, $value := . }}{{ $_ := set $writeback $key $value }}{{ end -}}
{{- $_ := set $.Values "writeback" $writeback -}}
{{- $warnings = append $warnings "git is deprecated; rename it to writeback. Until you remove git, its keys override those of writeback." -}}
{{- end -}}

{{- $lock := .Values.policies.lock -}}
{{- if kindIs "map" $lock -}}
{{- $level := "Guardrails" -}}
{{- if hasKey $lock "enabled" }}{{ $level = ternary "All" "None" $lock.enabled }}{{ end -}}
{{- $_ := set .Values.policies "lock" $level -}}
{{- $warnings = append $warnings (printf "policies.lock.enabled is deprecated; set policies.lock to Guardrails, All or None. This release uses %s." $level) -}}
{{- /* The verb allows more than the exemption did, so the chart does not grant it. */ -}}
{{- range $key := list "exemptUsers" "exemptGroups" -}}
{{- with get $lock $key -}}
{{- $warnings = append $warnings (printf "policies.lock.%s is deprecated and ignored; to exempt %s, grant the verb manage on namespaceclassbindings (docs/rights.md)." $key (toJson .)) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $files := .Values.certificates.files -}}
{{- $_ := set $files "caBundle" ($files.caBundle | default "") -}}
{{- with $files.bundleConfigMap -}}
{{- $effect := "It is ignored, because caBundle is set." -}}
{{- if not $files.caBundle -}}
{{- $_ := set $files "caBundle" (dig "data" "ca.crt" "" (lookup "v1" "ConfigMap" $.Release.Namespace .)) -}}
{{- $effect = "The ConfigMap is read only during helm install and helm upgrade." -}}
{{- end -}}
{{- if not $files.caBundle -}}
{{- /* Without a cluster, `lookup` finds nothing. A webhook without a CA is safe only if its failures deny requests. */ -}}
{{- if or (lookup "v1" "Namespace" "" "kube-system") (ne $.Values.webhook.failurePolicy "Fail") -}}
{{- fail (printf "certificates: files.bundleConfigMap is deprecated, and ca.crt of ConfigMap %q cannot be read; set files.caBundle to the certificates as PEM" .) -}}
{{- end -}}
{{- $effect = "The ConfigMap cannot be read without a cluster. Unless the installed webhook configuration already has the CA, classes cannot be written." -}}
{{- end -}}
{{- $warnings = append $warnings (printf "certificates.files.bundleConfigMap is deprecated; set certificates.files.caBundle. %s" $effect) -}}
{{- end -}}

{{- $_ := set .Values "deprecations" $warnings -}}
{{- end -}}
{{- end -}}

{{- /* Refuses an upgrade while the installed release holds removals for confirmation, because this one would carry them out. */ -}}
{{- define "nsclass.refuse.heldRemovals" -}}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "namespaceclasses.nsclass.io" -}}
{{- range dig "spec" "versions" list $crd -}}
{{- if dig "schema" "openAPIV3Schema" "properties" "status" "properties" "guard" "" . -}}
{{- range (lookup (printf "nsclass.io/%s" .name) "NamespaceClass" "" "").items -}}
{{- if dig "status" "guard" "held" "" . -}}
{{- fail (printf "NamespaceClass %s has removals that wait for confirmation, and this version would carry them out; confirm or undo the change first, as its condition GuardEngaged describes" .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
