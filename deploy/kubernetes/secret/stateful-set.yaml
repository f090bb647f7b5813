apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  template:
    spec:
      containers:
        - name: quorate
          env:
            # Kubernetes replaces $(POD_NAME) only behind its definition.
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: QUORATE_LISTEN_CLIENT_URLS
              value: https://[::]:2379
            # The certificate of a member names these hosts.
            - name: QUORATE_ADVERTISE_CLIENT_URLS
              value: https://$(POD_NAME).quorate:2379,https://quorate-client:2379,https://quorate-client.$(POD_NAMESPACE):2379,https://quorate-client.$(POD_NAMESPACE).svc:2379,https://quorate-client.$(POD_NAMESPACE).svc.cluster.local:2379
            - name: QUORATE_LISTEN_PEER_URLS
              value: https://[::]:2380
            - name: QUORATE_INITIAL_ADVERTISE_PEER_URLS
              value: https://$(POD_NAME).quorate:2380
            # The port of metrics and probes needs no TLS: they tell nothing of keys and users.
            - name: QUORATE_ALLOW_PLAINTEXT
              value: "false"
            - name: QUORATE_INITIAL_CLUSTER
              value: quorate-0=https://quorate-0.quorate:2380,quorate-1=https://quorate-1.quorate:2380,quorate-2=https://quorate-2.quorate:2380
            - name: QUORATE_ENDPOINTS
              value: https://quorate-0.quorate:2379,https://quorate-1.quorate:2379,https://quorate-2.quorate:2379
            - name: QUORATE_CLUSTER_SECRET_FILE
              value: /secret/cluster.secret
          volumeMounts:
            - name: secret
              mountPath: /secret
              readOnly: true
      volumes:
        - name: secret
          secret:
            secretName: quorate-secret
            defaultMode: 0440
