# See docs/operating/kubernetes.md.
#
# The chart refuses wrong types and likely misspellings, except in `options`, and lists other unknown
# values in its notes. Check your values with `helm template`, because `helm lint` succeeds despite a
# misspelling. Names that begin with `x-`, `_` or `.` are free for YAML anchors.
#
# Give each `helm upgrade` either all your values, or --reset-then-reuse-values. Otherwise Helm
# forgets the values that the command leaves out.

# 3, 5 or 7. Change it with `helm upgrade`, never with `kubectl scale`.
# With fewer replicas, a Job first removes the other members. If it fails, see
# `kubectl logs job/tickets-remove-unlisted`. Their volumes stay, and the chart refuses to grow again
# until you have deleted them.
replicas: 3

# The image of all pods.
image:
  # Built with package/Dockerfile.
  repository: ticketd
  # Default: the version of this chart.
  tag: ""
  pullSecrets: []

# An installation without volumes fails unless this value is set.
# true starts a new cluster, whose numbers start over, unless the namespace remembers an earlier one.
# An upgrade refuses true, so that it cannot stay in a pipeline.
# false runs empty nodes, which wait until you restore a backup.
newCluster: null
# If true, the nodes stop, and each volume gets a pod for `ticketd recover` and `ticketd restore`.
# No other value can change meanwhile.
maintenance: false

# The users and their permissions. Each gets a token in the Secret. Set a user to "" to remove it.
# These users exist unless you set them: {app: take read lock, auditor: read, monitoring: observe}
users: {}
# The name of your own Secret with the files `cluster.key` and `access`. It replaces `users`.
# The chart then makes no certificate, so TLS, and commands with a token, need `tlsSecret`.
existingSecret: ""
# The name of a Secret of the type kubernetes.io/tls. Clients must then use TLS. If some still use
# plain text, also set `options: {client-tls: accept}` until they have changed.
# The certificate needs the name that clients use, such as `tickets.billing`. Add
# `tickets-0.tickets-peers` and so on, or the nodes warn about it.
# Without this value, the nodes accept plain text, and TLS with a self-signed certificate that is valid
# for ten years. To renew that one, delete `tls.crt` in the chart's Secret, and upgrade.
# An upgrade that would lose this value fails. To give up your certificate, set it to "".
tlsSecret: null

# Serve the Redis protocol at port 6379.
redis: false
# Serve ZooKeeper's protocol at port 2181.
zookeeper: false
# Further node options, such as `log-format: json`.
options: {}

# The option --db-size. See "The data directory and its size" in docs/operating/running.md.
dbSize: 1G
# The volume of each node. To enlarge it later, edit its PersistentVolumeClaim, and leave `size` as it is.
storage:
  size: 4Gi
  # Default: that of the Kubernetes cluster.
  className: ""

# Hourly backups, and a volume for 24 of them.
backup:
  # A backup replaces the one from the same hour of an earlier day. "" makes none.
  # A backup that still runs when the next one is due is stopped.
  schedule: "17 * * * *"
  size: 20Gi
  # Best a class whose volumes do not fail together with those of the nodes.
  className: ""

# For all containers.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 2Gi}
# Limits all pods to machines with these labels.
nodeSelector: {}
# The taints that all pods tolerate.
tolerations: []
# For the pods of the nodes.
podAnnotations: {}
# For all other pods. The sidecar of a service mesh can keep a Job from ending, so opt out here, as
# with `linkerd.io/inject: disabled`.
jobAnnotations: {}
# If true, the pods name no user and no group, because OpenShift assigns them. Otherwise both are 990.
openShift: false
