{{- /* Copies of the chart cannot see each other's values. They do share the map .Release, so each notes there what it has taken. */ -}}
{{- $selector := include "quorate.selector" . }}
{{- /* Two dependencies may bring the chart under one name and with equal values. They share a cluster, and no value is dropped. */}}
{{- $copy := toJson (list "quorate" .Chart.Name .Values) }}
{{- range list (print "name " (include "quorate.name" .)) (print "selector " $selector) }}
{{- $key := print "quorate " . }}
{{- if and (hasKey $.Release $key) (not (hasKey $.Release $copy)) }}
{{- fail (printf "the charts %s and %s both have the %s, and would become one cluster: give one of them a nameOverride of its own, and no fullnameOverride that the other has. Leave a chart that has data as it is" (get $.Release $key) (dir $.Template.BasePath) .) }}
{{- end }}
{{- $_ := set $.Release $key (dir $.Template.BasePath) }}
{{- end }}
{{- $_ := set .Release $copy true }}

{{- range $label, $value := fromJson $selector }}
{{- range list "commonLabels" "podLabels" }}
{{- if ne $value (get $.Values . | default dict | dig $label $value) }}
{{- fail (printf "%s cannot change %s, which selects the members: remove that label" . $label) }}
{{- end }}
{{- end }}
{{- end }}
