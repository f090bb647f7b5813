# Set these two only before the cluster has data. Another name means other volumes, and so a new, empty cluster.
# Replaces "quorate" in the names and the selectors. Each further alias of the chart in a release needs its own.
nameOverride: ""
# Replaces the whole name, RELEASE-quorate.
fullnameOverride: ""

image:
  # The image in a registry that your nodes reach.
  repository: quorate
  # Always set it. Without it the image is "latest", and a pod that restarts can get another release.
  # Quote a tag that looks like a number.
  tag: ""
  # Always, IfNotPresent or Never. Kubernetes chooses if it is empty.
  pullPolicy: ""
  # Such as [{ name: registry }].
  pullSecrets: []

# Three or five are best. A cluster that begins with one member cannot grow.
replicas: 3
# How long an updated pod must be ready before the next one is updated.
minReadySeconds: 0

# Kubernetes does not let an upgrade change these two.
storage:
  size: 10Gi
  # The default class if it is empty.
  className: ""

resources:
  requests:
    cpu: 500m
    memory: 1Gi
  # No limit for the CPU: a leader that is held up loses its leadership.
  limits:
    memory: 2Gi

clusterSecret:
  # A Secret of yours with the key cluster.secret. Without it, Helm creates one.
  existingSecret: ""

backup:
  # Such as s3://BUCKET/PREFIX. Each release, and each alias in it, needs a URL of its own.
  url: ""
  # A Secret whose keys are variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ""
  # A Secret with the key backup.key, which encrypts the backup.
  keySecret: ""

# Both need the Prometheus Operator.
monitoring:
  podMonitor: false
  # The rules cover all clusters that a Prometheus scrapes, so one release with them is enough.
  prometheusRule: false
  # The labels by which your Prometheus selects the two.
  labels: {}

nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# Unless you give a list, the members spread over the nodes, and over the zones as far as possible.
topologySpreadConstraints: null

# For all objects but the volume claims.
commonLabels: {}
podLabels: {}
podAnnotations: {}

# Lists as in a pod, such as [{ name: TZ, value: UTC }].
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Your fields are merged into the defaults. A field that is "" is left out, and "enabled: false" leaves out all.
# Do not use null for that: Helm 4 drops it from the values of a dependency, so the default would stay.
# The defaults are runAsNonRoot, 1000 as runAsUser, runAsGroup and fsGroup, and the runtime's seccomp profile.
podSecurityContext: {}
# The defaults are a read-only root, no capabilities and no privilege escalation.
containerSecurityContext: {}

# The Service for clients.
service:
  # ClusterIP, NodePort or LoadBalancer. It is ClusterIP if it is empty.
  type: ""
  # Kubernetes chooses if it is 0.
  nodePort: 0
  loadBalancerSourceRanges: []
  annotations: {}
  labels: {}

networkPolicy:
  enabled: true
  # Admits everybody to the ports "client" and "metrics". If it is false, the policy admits the members,
  # and the pods of the namespace that have the label NAME-client: "true".
  allowExternal: true
  # Further ingress rules.
  extraIngress: []

podDisruptionBudget:
  enabled: true
  # Keep it below half of the replicas.
  maxUnavailable: 1
  # Replaces maxUnavailable if you set it.
  minAvailable: ""

# Change the account only while all members are up. The old pods lose their rights, and then do not wait for a missing member.
serviceAccount:
  # Set it to false for an account of yours. The chart gives that account the rights that the members need.
  create: true
  # If it is empty, a created account has the name of the other objects, and yours is "default".
  name: ""
  # Such as those that give the pods a role for the bucket.
  annotations: {}

# The certificates of the members name the Service for clients in this domain.
clusterDomain: cluster.local

# Any further option of the member by the name of its flag, such as { log-level: warn }.
options: {}
