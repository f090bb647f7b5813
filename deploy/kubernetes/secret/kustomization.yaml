# Mutual TLS from the cluster secret in the Secret quorate-secret: see ../README.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
patches:
  - path: stateful-set.yaml
