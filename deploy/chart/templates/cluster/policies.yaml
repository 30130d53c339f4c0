{{- /* `cargo generate` copies the files from deploy/policies. This template inserts the values. */ -}}
{{- if .Values.policies.enabled -}}
{{- $files := list "bindings" "git-secrets" "marks" "namespace-class" "namespace-keys" "rule-authors" -}}
{{- if ne .Values.policies.lock "None" }}{{ $files = append $files "lock" }}{{ end -}}
{{- if kindIs "map" .Values.policies.requireClass }}{{ $files = append $files "optional/require-class" }}{{ end -}}
{{- if eq .Values.policies.protectFirst "New" }}{{ $files = append $files "optional/protect-new" }}{{ end -}}
{{- if eq .Values.policies.protectFirst "Enforce" }}{{ $files = append $files "optional/protect-first" }}{{ end -}}
{{- range $file := $files }}
{{- range (include "nsclass.documents" (list $ (printf "files/policies/%s.yaml" $file)) | fromYaml).documents }}
---
{{ $_ := set .metadata "labels" (include "nsclass.labels" $ | fromYaml) }}
{{- if eq .kind "ValidatingAdmissionPolicy" }}{{ include "nsclass.policy.fill" (list $ $file .) }}{{ end }}
{{- /* The binding of the lock lists guardrails and grants. Without the list, it applies to all kinds. */ -}}
{{- if and (eq $file "lock") (eq $.Values.policies.lock "All") }}{{ $_ := unset .spec "matchResources" }}{{ end }}
{{- toYaml . }}
{{- end }}
{{- end }}
{{- end }}
