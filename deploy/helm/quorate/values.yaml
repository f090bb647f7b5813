image:
  # The image in a registry that your nodes reach.
  repository: quorate
  # Quote a tag that looks like a number.
  tag: ""
  # Always, IfNotPresent or Never. Kubernetes chooses if it is empty.
  pullPolicy: ""
  # Such as [{ name: registry }].
  pullSecrets: []

# Three or five are best. A cluster that begins with one member cannot grow.
replicas: 3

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
  # A Secret of yours with the key cluster.secret. Without it, "helm install" creates one.
  existingSecret: ""

backup:
  # Such as s3://BUCKET/PREFIX.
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

podAnnotations: {}
serviceAccount:
  # Such as those that give the pods a role for the bucket.
  annotations: {}

# The certificates of the members name the Service for clients in this domain.
clusterDomain: cluster.local

# Any further option of the member by the name of its flag, such as { log-level: warn }.
options: {}
