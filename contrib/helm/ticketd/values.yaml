# See docs/operating/kubernetes.md.

# 3, 5 or 7. Change it with `helm upgrade`, never with `kubectl scale`.
replicas: 3

image:
  # Built with package/Dockerfile.
  repository: ticketd
  # Default: the version of this chart.
  tag: ""
  pullSecrets: []

# An installation without volumes needs this value. true starts a new cluster, whose numbers start
# over, and an upgrade refuses it. With false, the nodes wait for a restore.
newCluster: null
# If true, the nodes stop, and each volume gets a pod for `ticketd recover` and `ticketd restore`.
maintenance: false

# The users and their permissions. Each gets a token in the Secret. Set a user to "" to remove it.
# These users exist unless you set them: {app: take read lock, auditor: read, monitoring: observe}
users: {}
# The name of your own Secret with the files `cluster.key` and `access`. It replaces `users`.
existingSecret: ""
# The name of a Secret of the type kubernetes.io/tls. Clients must then use TLS. If some still use
# plain text, also set `options: {client-tls: accept}` until they have changed.
tlsSecret: ""

# Serve the Redis protocol at port 6379, and ZooKeeper's at 2181.
redis: false
zookeeper: false
# Further node options, such as `log-format: json`.
options: {}

# The option --db-size, and the size of each node's volume.
dbSize: 1G
storage:
  size: 4Gi
  # Default: that of the Kubernetes cluster.
  className: ""

backup:
  # A backup replaces the one from the same hour of an earlier day. "" makes none.
  # A backup that still runs when the next one is due is stopped.
  schedule: "17 * * * *"
  size: 20Gi
  # Best a class whose volumes do not fail together with those of the nodes.
  className: ""

resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 2Gi}
nodeSelector: {}
tolerations: []
# For the pods of the nodes.
podAnnotations: {}
# For all other pods, such as `linkerd.io/inject: disabled`.
jobAnnotations: {}
# If true, the pods name no user and no group, because OpenShift assigns them.
openShift: false
