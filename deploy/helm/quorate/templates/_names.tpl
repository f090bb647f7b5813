{{/*
Kubernetes makes no pod for a StatefulSet whose name has over 52 characters. An alias is no part of the name, because installed
releases find their volumes by it.
*/}}
{{- define "quorate.name" -}}
{{- $app := .Values.nameOverride | default "quorate" -}}
{{- $name := contains $app .Release.Name | ternary .Release.Name (print .Release.Name "-" $app) | replace "." "-" -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if gt (len $name) 52 }}{{ fail (printf "the name %s has more than 52 characters: set a shorter fullnameOverride" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "quorate.selector" -}}
{{ dict "app.kubernetes.io/name" (.Values.nameOverride | default "quorate") "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{- define "quorate.labels" -}}
{{ merge (include "quorate.selector" . | fromJson) (.Values.commonLabels | default dict) | toJson }}
{{- end }}

{{- define "quorate.secret" -}}
{{ .Values.clusterSecret.existingSecret | default (print (include "quorate.name" .) "-secret") }}
{{- end }}

{{- define "quorate.account" -}}
{{ .Values.serviceAccount.name | default (dig "create" true .Values.serviceAccount | ternary (include "quorate.name" .) "default") }}
{{- end }}
