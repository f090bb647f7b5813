{{/* The alerts need "quorate" in the name. Kubernetes makes no pod for a StatefulSet whose name has over 52 characters. */}}
{{- define "quorate.name" -}}
{{- $name := contains "quorate" .Release.Name | ternary .Release.Name (print .Release.Name "-quorate") | replace "." "-" -}}
{{- if gt (len $name) 52 }}{{ fail (printf "the name %s has more than 52 characters: give the release a shorter one" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "quorate.labels" -}}
{{ dict "app.kubernetes.io/name" "quorate" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{- define "quorate.secret" -}}
{{ .Values.clusterSecret.existingSecret | default (print (include "quorate.name" .) "-secret") }}
{{- end }}
