apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  replicas: 1
  template:
    spec:
      terminationGracePeriodSeconds: 30
      containers:
        - name: quorate
          env:
            - name: QUORATE_INITIAL_CLUSTER
              value: quorate-0=http://quorate-0.quorate:2380
            - name: QUORATE_ENDPOINTS
              value: http://quorate-0.quorate:2379
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
            limits:
              memory: 512Mi
