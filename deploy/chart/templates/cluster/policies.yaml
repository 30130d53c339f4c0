{{- include "nsclass.deprecated" . -}}
{{- /* `cargo generate` copies the files from deploy/policies. This template inserts the values. */ -}}
{{- if .Values.policies.enabled -}}
{{- $files := list "bindings" "git-secrets" "marks" "namespace-class" "namespace-keys" "rule-authors" -}}
{{- if ne .Values.policies.lock "None" }}{{ $files = append $files "lock" }}{{ end -}}
{{- if kindIs "map" .Values.policies.requireClass }}{{ $files = append $files "optional/require-class" }}{{ end -}}
{{- if eq .Values.policies.protectFirst "Enforce" }}{{ $files = append $files "optional/protect-first" }}{{ end -}}
{{- /* A controller before 0.3 takes an object for its own by the annotations alone. While one runs, the policy must see all objects. */ -}}
{{- $hasOldController := false -}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- if and (eq (get $labels "app.kubernetes.io/name") "nsclass") (eq (get $labels "app.kubernetes.io/component") "controller") -}}
{{- if not (hasKey (.metadata.annotations | default dict) "nsclass.io/requires-managed-label") }}{{ $hasOldController = true }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $file := $files }}
{{- range (include "nsclass.documents" (list $ (printf "files/policies/%s.yaml" $file)) | fromYaml).documents }}
---
{{ $_ := set .metadata "labels" (include "nsclass.labels" $ | fromYaml) }}
{{- if eq .kind "ValidatingAdmissionPolicy" }}{{ include "nsclass.policy.fill" (list $ $file .) }}{{ end }}
{{- if and $hasOldController (eq $file "marks") (eq .kind "ValidatingAdmissionPolicy") }}{{ $_ := unset .spec.matchConstraints "objectSelector" }}{{ end }}
{{- /* The binding of the lock lists guardrails and grants. Without the list, it applies to all kinds. */ -}}
{{- if and (eq $file "lock") (eq $.Values.policies.lock "All") }}{{ $_ := unset .spec "matchResources" }}{{ end }}
{{- toYaml . }}
{{- end }}
{{- end }}
{{- end }}
