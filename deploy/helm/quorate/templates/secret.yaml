{{- /*
The Secret is made only if Kubernetes says that there is none. Where the chart is only rendered, every lookup is empty, even that
of a list. It is a hook, so that no later upgrade, rollback or uninstall touches it.
*/ -}}
{{- $name := include "quorate.secret" . }}
{{- if not .Values.clusterSecret.existingSecret }}
{{- if and (not (lookup "v1" "Secret" .Release.Namespace $name)) (lookup "v1" "ServiceAccount" .Release.Namespace "") }}
{{- /* Only an upgrade looks for claims. The role of an installer may lack that right, and a forbidden lookup fails the release. */}}
{{- range .Release.IsUpgrade | ternary 9 0 | until }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" (include "quorate.name" $) .) }}
{{- if $claim }}
{{- fail (printf "the Secret %s is missing, but the volume claim %s exists, and a new secret would lock out the clients of its cluster. Bring the Secret back, or name yours in clusterSecret.existingSecret. If it is lost, or there never was one, run: quorate secret create cluster.secret && kubectl create secret generic %s --namespace %s --from-file=cluster.secret" $name $claim.metadata.name $name $.Release.Namespace) }}
{{- end }}
{{- end }}
{{- $body := printf "quorate-secret-%s000-%s" (now | unixEpoch) (randBytes 32 | sha256sum) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ include "quorate.labels" . }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/resource-policy: keep
data:
  cluster.secret: {{ printf "%s-%s\n" $body (sha256sum $body | trunc 8) | b64enc }}
{{- end }}
{{- end }}
