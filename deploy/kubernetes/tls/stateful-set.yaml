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
            - name: QUORATE_LISTEN_CLIENT_URLS
              value: https://[::]:2379
            - name: QUORATE_ADVERTISE_CLIENT_URLS
              value: https://$(POD_NAME).quorate:2379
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
            - name: QUORATE_CERT_FILE
              value: /certificates/$(POD_NAME).crt
            - name: QUORATE_KEY_FILE
              value: /certificates/$(POD_NAME).key
            - name: QUORATE_TRUSTED_CA_FILE
              value: /certificates/ca.crt
            # The name in the certificate of a client is that of its user.
            - name: QUORATE_CLIENT_CERT_AUTH
              value: "true"
            - name: QUORATE_PEER_CERT_FILE
              value: /certificates/$(POD_NAME).crt
            - name: QUORATE_PEER_KEY_FILE
              value: /certificates/$(POD_NAME).key
            - name: QUORATE_PEER_TRUSTED_CA_FILE
              value: /certificates/ca.crt
            # With these, members may add and remove themselves when users must log in.
            - name: QUORATE_CACERT
              value: /certificates/ca.crt
            - name: QUORATE_CERT
              value: /certificates/root.crt
            - name: QUORATE_KEY
              value: /certificates/root.key
          volumeMounts:
            - name: certificates
              mountPath: /certificates
              readOnly: true
      volumes:
        - name: certificates
          secret:
            secretName: quorate-certificates
            defaultMode: 0440
