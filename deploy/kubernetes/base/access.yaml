# A stopping member asks Kubernetes whether its pod comes back, and which other pods stop before it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quorate
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [quorate]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      - quorate-0
      - quorate-1
      - quorate-2
      - quorate-3
      - quorate-4
      - quorate-5
      - quorate-6
      - quorate-7
      - quorate-8
    verbs: [get]
  # A Role grants this only for its own namespace.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorate
subjects:
  - kind: ServiceAccount
    name: quorate
