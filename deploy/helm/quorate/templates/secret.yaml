{{- /*
The Secret is made only if Kubernetes says that there is none. Where the chart is only rendered, every lookup is empty, even that
of a list. It is a hook, so that no upgrade, rollback or uninstall touches it.
*/ -}}
{{- $name := include "quorate.secret" . }}
{{- if and .Release.IsInstall (not .Values.clusterSecret.existingSecret) }}
{{- if and (lookup "v1" "ServiceAccount" .Release.Namespace "") (not (lookup "v1" "Secret" .Release.Namespace $name)) }}
{{- $body := printf "quorate-secret-%s000-%s" (now | unixEpoch) (randBytes 32 | sha256sum) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/resource-policy: keep
data:
  cluster.secret: {{ printf "%s-%s\n" $body (sha256sum $body | trunc 8) | b64enc }}
{{- end }}
{{- end }}
