{{- /* Scheduling of pods: (list . VALUES-OF-THE-COMPONENT). */ -}}
{{- define "nsclass.placement" -}}
{{- $context := index . 0 -}}
{{- with index . 1 -}}
{{- with .priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .dnsConfig }}
dnsConfig: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .tolerations }}
tolerations: {{- toYaml . | nindent 0 }}
{{- end }}
{{- with .affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- with $context.Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
- name: {{ quote . }}
{{- end }}
{{- end }}
{{- end -}}

{{- /* Defaults as YAML, with the keys of a map in place of their own: (list DEFAULTS MAP). */ -}}
{{- define "nsclass.override" -}}
{{- $result := index . 0 | fromYaml -}}
{{- range $key, $value := index . 1 }}{{ $_ := set $result $key $value }}{{ end -}}
{{- toYaml $result -}}
{{- end -}}

{{- /* Takes the values of a component. The user ID is that of the image, unless the platform assigns one. */ -}}
{{- define "nsclass.podSecurity" -}}
{{- include "nsclass.override" (list "{ runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }" .securityContext) -}}
{{- end -}}

{{- define "nsclass.containerSecurity" -}}
{{- $defaults := "{ allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }" -}}
{{- include "nsclass.override" (list $defaults .containerSecurityContext) -}}
{{- end -}}

{{- /* The labels of the pods of a component: (list . COMPONENT). Write-back has the values of the controller. */ -}}
{{- define "nsclass.podLabels" -}}
{{- $values := (index . 0).Values -}}
{{- $own := (get $values (index . 1 | replace "writeback" "controller")).podLabels | default dict -}}
{{- toYaml (merge (include "nsclass.selector" . | fromYaml) $own ($values.commonLabels | default dict)) -}}
{{- end -}}

{{- /* Topology spread constraints of a component: (list . COMPONENT). */ -}}
{{- define "nsclass.spread" -}}
{{- $selector := dict "matchLabels" (include "nsclass.selector" . | fromYaml) -}}
{{- $defaults := list -}}
{{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" -}}
{{- $defaults = append $defaults (dict "maxSkew" 1 "topologyKey" . "whenUnsatisfiable" "ScheduleAnyway" "labelSelector" $selector) -}}
{{- end -}}
{{- toYaml ((get (index . 0).Values (index . 1 | replace "writeback" "controller")).topologySpreadConstraints | default $defaults) -}}
{{- end -}}

{{- /* /livez: the process runs. /readyz: the process can do its work, also as a standby. */ -}}
{{- define "nsclass.probes" -}}
livenessProbe:
  httpGet: { path: /livez, port: admin }
  periodSeconds: 10
  failureThreshold: 3
readinessProbe:
  httpGet: { path: /readyz, port: admin }
  periodSeconds: 2
  failureThreshold: 2
{{- end -}}
