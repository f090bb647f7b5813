{{- $name := include "quorate.name" . }}
{{- $labels := include "quorate.labels" . }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge (fromJson $labels) .Values.monitoring.labels | toJson }}
spec:
  selector:
    matchLabels: {{ $labels }}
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
  labels: {{ merge (fromJson $labels) .Values.monitoring.labels | toJson }}
spec: {{- .Files.Get "rules.yaml" | nindent 2 }}
{{- end }}
