{{/* How many members bootstrap the cluster. That stays when it grows or shrinks. */}}
{{- define "quorate.initialMembers" -}}
{{- $found := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.name" .) -}}
{{- $count := dig "metadata" "annotations" "quorate-initial-members" (min 3 (.Values.replicas | default 3)) $found | int -}}
{{- if and (eq $count 1) (gt (int .Values.replicas) 1) -}}
{{- fail "a cluster that began with one member cannot grow: install a release with three, and restore a backup there" -}}
{{- end -}}
{{- $count -}}
{{- end }}

{{/* The options of the members, by the names of their flags. */}}
{{- define "quorate.options" -}}
{{- $name := include "quorate.name" . }}
{{- $service := print "https://" $name "-client" }}
{{- $peers := list }}
{{- $endpoints := list }}
{{- range include "quorate.initialMembers" . | int | until }}
{{- $peers = printf "%s-%d=https://%s-%d.%s:2380" $name . $name . $name | append $peers }}
{{- $endpoints = printf "https://%s-%d.%s:2379" $name . $name | append $endpoints }}
{{- end }}
name: $(POD_NAME)
data-dir: /data
listen-client-urls: https://[::]:2379
advertise-client-urls: https://$(POD_NAME).{{ $name }}:2379,{{ $service }}:2379
{{- range list "" ".svc" (print ".svc." .Values.clusterDomain) }},{{ $service }}.$(POD_NAMESPACE){{ . }}:2379{{ end }}
listen-peer-urls: https://[::]:2380
initial-advertise-peer-urls: https://$(POD_NAME).{{ $name }}:2380
listen-metrics-urls: http://[::]:2381
allow-plaintext: false
initial-cluster: {{ join "," $peers }}
initial-cluster-state: auto
endpoints: {{ join "," $endpoints }}
cluster-secret-file: /secret/cluster.secret
{{- with .Values.backup.url }}
backup-url: {{ quote . }}
{{- end }}
{{- if .Values.backup.keySecret }}
backup-key-file: /backup/backup.key
{{- end }}
{{- end }}
