{{- $name := include "quorate.name" . }}
{{- $labels := include "quorate.labels" . }}
{{- $selector := include "quorate.selector" . }}
{{- $budget := .Values.podDisruptionBudget | default dict }}
{{- $policy := .Values.networkPolicy | default dict }}
{{- if dig "enabled" true $budget }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  {{- with $budget.minAvailable }}
  minAvailable: {{ toJson . }}
  {{- else }}
  maxUnavailable: {{ dig "maxUnavailable" 1 $budget | toJson }}
  {{- end }}
  selector:
    matchLabels: {{ $selector }}
{{- end }}
{{- if dig "enabled" true $policy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  podSelector:
    matchLabels: {{ $selector }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: client
        - port: metrics
      {{- if not (dig "allowExternal" true $policy) }}
      from:
        {{- /* Members ask each other's client port when they join or stop. */}}
        - podSelector:
            matchLabels: {{ $selector }}
        - podSelector:
            matchLabels: { {{ $name }}-client: "true" }
      {{- end }}
    - ports:
        - port: peer
      from:
        - podSelector:
            matchLabels: {{ $selector }}
    {{- range $policy.extraIngress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
