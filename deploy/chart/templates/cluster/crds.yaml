{{- /* The CRDs are templates, because Helm never upgrades files under crds/. `cargo generate` writes the files. */ -}}
{{- if .Values.crds.enabled -}}
{{- range $path, $_ := .Files.Glob "files/crds/*.yaml" }}
---
{{ $crd := $.Files.Get $path | fromYaml }}
{{- $_ := set $crd.metadata "annotations" (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Delete=false,Prune=false") }}
{{- $_ := set $crd.metadata "labels" (include "nsclass.labels" $ | fromYaml) }}
{{- toYaml $crd }}
{{- end }}
{{- end }}
