# Keeps the pods, with their variables and volumes, but runs no member in them.
# Only a restore with an image of release 0.5.0 or earlier needs this. docs/operating/upgrades.md names the archive that has the steps.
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
