{{- $name := include "quorate.name" . }}
{{- $labels := include "quorate.labels" . }}
{{- $selector := include "quorate.selector" . }}
{{- $service := .Values.service | default dict }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  selector: {{ $selector }}
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - name: client
      port: 2379
    - name: peer
      port: 2380
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-client
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge dict ($service.labels | default dict) (fromJson $labels) | toJson }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $service.type }}
  type: {{ . }}
  {{- end }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{ $selector }}
  ports:
    - name: client
      port: 2379
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
