{{/* The defaults are here, because "helm upgrade --reuse-values" does not read the values.yaml of a newer chart. */}}
{{- define "quorate.podSecurity" -}}
runAsNonRoot: true
runAsUser: 1000
runAsGroup: 1000
fsGroup: 1000
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "quorate.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* Takes a list of the defaults, as YAML, and the user's fields. A field that is null or "" is left out. */}}
{{- define "quorate.securityContext" -}}
{{- $given := last . | default dict -}}
{{- $context := mergeOverwrite (first . | fromYaml) (omit $given "enabled") -}}
{{- range $field, $value := $given -}}
{{- if has $value (list nil "") }}{{ $_ := unset $context $field }}{{ end -}}
{{- end -}}
{{- dig "enabled" true $given | ternary $context dict | toJson -}}
{{- end }}
