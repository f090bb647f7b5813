{{- $name := include "quorate.name" . }}
{{- $selector := include "quorate.selector" . }}
{{- $labels := merge (fromJson $selector) (.Values.monitoring.labels | default dict) (.Values.commonLabels | default dict) | toJson }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- /* The job is named after this object, and the alerts select jobs with "quorate" in their name. */}}
  name: {{ contains "quorate" $name | ternary $name (print "quorate-" $name) }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  selector:
    matchLabels: {{ $selector }}
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
{{- end }}
{{- if .Values.monitoring.prometheusRule }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec: {{- .Files.Get "rules.yaml" | nindent 2 }}
{{- end }}
