{{- /* deploy/kubernetes/base has the reasons for these settings. A test holds the two equal. */ -}}
{{- $name := include "quorate.name" . }}
{{- $labels := include "quorate.labels" . }}
{{- $selector := include "quorate.selector" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
  annotations:
    quorate-initial-members: {{ include "quorate.initialMembers" . | quote }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  {{- with .Values.minReadySeconds }}
  minReadySeconds: {{ . }}
  {{- end }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels: {{ merge dict (.Values.podLabels | default dict) (fromJson $labels) | toJson }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "quorate.account" . | quote }}
      {{- if not (dig "create" true .Values.serviceAccount) }}
      {{- /* The members need the token, which an account of yours may withhold by default. */}}
      automountServiceAccountToken: true
      {{- end }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 604800
      securityContext: {{ list (include "quorate.podSecurity" .) .Values.podSecurityContext | include "quorate.securityContext" }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ toJson . }}
      {{- end }}
      {{- if kindIs "slice" .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
      {{- else }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: &members
            matchLabels: {{ $selector }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector: *members
      {{- end }}
      containers:
        - name: quorate
          image: {{ list .Values.image.repository .Values.image.tag | compact | join ":" | quote }}
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ toJson . }}
          {{- end }}
          args: [serve, --stateful-set={{ $name }}]
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - quorate member safe-to-stop $POD_NAME --stateful-set={{ $name }} --wait=7d && rm -rf /data/.tmp/*
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- $variables := list "POD_NAME" "POD_NAMESPACE" }}
            {{- range $flag, $value := mergeOverwrite (include "quorate.options" . | fromYaml) (.Values.options | default dict) }}
            {{- $variables = $flag | replace "-" "_" | upper | print "QUORATE_" | append $variables }}
            - name: {{ last $variables }}
              {{- /* Without toJson, a large number would get an exponent. */}}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
            {{- range .Values.extraEnv }}
            {{- if has .name $variables }}
            {{- fail (printf "extraEnv has %s, which the chart sets already: remove it, and change the member's options in the value options" .name) }}
            {{- end }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.backup.credentialsSecret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 720
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          securityContext: {{ list (include "quorate.containerSecurity" .) .Values.containerSecurityContext | include "quorate.securityContext" }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: data
              mountPath: /tmp
              subPath: .tmp
            - name: secret
              mountPath: /secret
              readOnly: true
            {{- if .Values.backup.keySecret }}
            - name: backup
              mountPath: /backup
              readOnly: true
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: secret
          secret:
            secretName: {{ include "quorate.secret" . | quote }}
            defaultMode: 0440
        {{- with .Values.backup.keySecret }}
        - name: backup
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ .Values.storage.size }}
        {{- with .Values.storage.className }}
        storageClassName: {{ toJson . }}
        {{- end }}
