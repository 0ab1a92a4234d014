# Values of the Holdfast chart. Those without a default must be given; `helm install` names them. See examples/ too.

# How many replicas run: 1, 3 or 5.
replicas: 3
# How many of them begin the cluster. The others wait for `holdfast cluster members add`; raise this only after they have joined.
initialReplicas: 3

image:
  repository: holdfast
  tag: ""          # the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Where payloads and checkpoints go, which all replicas reach: either the URL of a bucket, such as s3://name?region=eu-west-1,
# or a claim for a volume that many pods may write to.
archive:
  url: ""
  claim: ""

# Anchoring. Without endpoints the cluster runs and anchors nothing. Every chain but 1337 and 31337 is a real one.
# There the replicas take production's values, and need TLS, proofs and external signers: see examples/real-chain.yaml.
l1:
  # A majority of them must agree, so list three of different providers, or one.
  endpoints: []
  chainId: 1
  contract: ""
  # For development chains: a secret with the keys "submitter" and "prover", 64 hexadecimal digits each.
  # External signers go into `config` instead.
  keysSecret: ""

# Mutual TLS. Replica N reads the secret FULLNAME-N-tls, with tls.crt, tls.key and ca.crt; its certificate names the
# replica: holdfast://CLUSTER/node/FULLNAME-N. Without TLS everybody who reaches the pods may do everything.
# A replica sees only its own key, and reads a renewed certificate when its pod restarts.
tls:
  enabled: true
  # A volume that gives each pod its own tls.crt, tls.key and ca.crt, in place of the secrets: see
  # examples/cert-manager.yaml. Renewals then need no restart.
  volume: {}

# More keys of the replicas' configuration (deploy/manual/reference/configuration.md), over those that the chart sets.
config: {}
# Secrets or config maps whose variables the replicas get, such as a bucket's credentials.
envFrom: []
# More volumes of the pods, and where the replica sees them: for files that `config` names.
extraVolumes: []
extraVolumeMounts: []
# More containers of the pods, such as an alt-DA server or a proxy.
sidecars: []
# An existing service account, for a bucket's workload identity (IRSA on EKS).
serviceAccountName: ""

storage:
  size: 100Gi
  className: ""

resources:
  requests: {cpu: "2", memory: 4Gi}
  limits: {memory: 16Gi}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
# "required" never puts two replicas on one machine, "preferred" does where there is no other.
antiAffinity: required
priorityClassName: ""

networkPolicy:
  enabled: true
  # Who may call the API, and who may read the metrics: lists of NetworkPolicyPeer. Without TLS whoever reaches the
  # metrics can call the API too, so a peer that selects every namespace then admits only pods labelled as Prometheus.
  clients:
    - podSelector: {matchLabels: {holdfast-client: "true"}}
  monitoring:
    - namespaceSelector: {}

# For the Prometheus operator. With TLS it needs a secret with a certificate of the role reader.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # The metrics' label job; empty for the release's name. The alert rules take one job for one cluster, so set it if
  # releases in different namespaces have the same name.
  job: ""
  credentialsSecret: holdfast-reader-tls
