# Keeps the pods, with their variables and volumes, but runs no member in them: see docs/archive/older-releases.md.
spec:
  template:
    spec:
      # With this, the present members do not wait for each other either.
      terminationGracePeriodSeconds: 1
      containers:
        - name: quorate
          command: [sleep]
          args: [infinity]
          lifecycle: null
          startupProbe: null
          livenessProbe: null
          # "backup verify" builds the state here. The StatefulSet of release 0.3.0 and earlier has no writable /tmp.
          volumeMounts:
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: temporary
          emptyDir: {}
