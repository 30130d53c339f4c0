{{- /* Puts values into a policy: (list . FILE POLICY). It prints nothing. */ -}}
{{- define "nsclass.policy.fill" -}}
{{- $values := (index . 0).Values -}}
{{- $file := index . 1 -}}
{{- $policy := index . 2 -}}
{{- $constraints := $policy.spec.matchConstraints -}}
{{- $operators := concat (list (index . 0).Release.Namespace) $values.policies.operatorNamespaces | uniq -}}
{{- /* Replaces our own namespace in the file by the namespaces of all operators. */ -}}
{{- range ($constraints.namespaceSelector | default dict).matchExpressions -}}
{{- if has "nsclass-system" .values -}}
{{- $_ := set . "values" (concat (without .values "nsclass-system") $operators | uniq) -}}
{{- end -}}
{{- end -}}
{{- $more := dict -}}
{{- if eq $file "optional/require-class" }}{{ $more = $values.policies.requireClass }}{{ end -}}
{{- if hasPrefix "optional/protect-" $file }}{{ $more = include "nsclass.webhookSelector" (index . 0) | fromYaml }}{{ end -}}
{{- with $more.matchExpressions -}}
{{- $_ := set $constraints.namespaceSelector "matchExpressions" (concat $constraints.namespaceSelector.matchExpressions .) -}}
{{- end -}}
{{- with $more.matchLabels }}{{ $_ := set $constraints.namespaceSelector "matchLabels" . }}{{ end -}}
{{- $scope := $values.scope.namespaceSelector | default dict -}}
{{- $scopeLabels := concat (keys ($scope.matchLabels | default dict)) ($values.policies.scopeLabels | default list) | default list -}}
{{- range $scope.matchExpressions }}{{ $scopeLabels = append $scopeLabels .key }}{{ end -}}
{{- $lists := dict "guardedKeys" $values.policy.guardedKeys "scopeLabels" ($scopeLabels | uniq | sortAlpha) -}}
{{- if eq $values.policies.protectFirst "New" }}{{ $_ := set $lists "removableLabels" (list "nsclass.io/protected") }}{{ end -}}
{{- range $variable := $policy.spec.variables -}}
{{- with get $lists $variable.name -}}
{{- /* Adds to a CEL list of strings. JSON strings are valid CEL strings. */ -}}
{{- $_ := set $variable "expression" (printf "%s + %s" $variable.expression (toJson .)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
