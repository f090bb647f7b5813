apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  serviceName: quorate
  replicas: 3
  # The first member is ready only when a second one runs.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
    spec:
      serviceAccountName: quorate
      # Other services named quorate would set variables that look like options.
      enableServiceLinks: false
      # A week, because a stopping pod may have to wait until another one is back.
      terminationGracePeriodSeconds: 604800
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        # No more members than necessary on one node, and in one zone.
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          # A node that takes no member because of a taint would count as empty, and keep pods pending.
          nodeTaintsPolicy: Honor
          labelSelector: &members
            matchLabels:
              app.kubernetes.io/name: quorate
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector: *members
      containers:
        - name: quorate
          image: quorate
          args: [serve, --stateful-set=quorate]
          # Kubernetes deletes a pod for an update although another one is down. The member then serves on until it is not needed.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - quorate member safe-to-stop $POD_NAME --stateful-set=quorate --wait=7d && rm -rf /data/.tmp/*
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: QUORATE_NAME
              value: $(POD_NAME)
            - name: QUORATE_DATA_DIR
              value: /data
            - name: QUORATE_LISTEN_CLIENT_URLS
              value: http://[::]:2379
            - name: QUORATE_ADVERTISE_CLIENT_URLS
              value: http://$(POD_NAME).quorate:2379
            - name: QUORATE_LISTEN_PEER_URLS
              value: http://[::]:2380
            - name: QUORATE_INITIAL_ADVERTISE_PEER_URLS
              value: http://$(POD_NAME).quorate:2380
            - name: QUORATE_LISTEN_METRICS_URLS
              value: http://[::]:2381
            # Whoever reaches the ports may do everything. The overlay tls changes that.
            - name: QUORATE_ALLOW_PLAINTEXT
              value: "true"
            # The members that bootstrap the cluster. Do not change them when it grows or shrinks.
            - name: QUORATE_INITIAL_CLUSTER
              value: quorate-0=http://quorate-0.quorate:2380,quorate-1=http://quorate-1.quorate:2380,quorate-2=http://quorate-2.quorate:2380
            - name: QUORATE_INITIAL_CLUSTER_STATE
              value: auto
            # New members ask here to be added. Commands in the container use it as well.
            - name: QUORATE_ENDPOINTS
              value: http://quorate-0.quorate:2379,http://quorate-1.quorate:2379,http://quorate-2.quorate:2379
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          # A member serves its probes when it has read its data, which may take long, or while it waits for the others.
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 720
            terminationGracePeriodSeconds: 30
          # It does not ask for a majority: a restart would not bring that back.
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # A member that hangs ignores SIGTERM.
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            # No limit for the CPU: a leader that is held up loses its leadership.
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            # Commands such as "backup verify" build a copy of the data here. An emptyDir would make "kubectl drain" refuse the pod.
            - name: data
              mountPath: /tmp
              subPath: .tmp
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
