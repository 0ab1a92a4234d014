# Values of the Holdfast chart. Those without a default must be given; `helm install` names them. See examples/ too.

# How many replicas run: 1, 3 or 5.
replicas: 3
# How many of them begin the cluster. The others wait for `holdfast cluster members add`; raise this only after they have joined.
# Lower it together with replicas, after `holdfast cluster members remove`.
initialReplicas: 3

image:
  repository: holdfast
  # By default the chart's appVersion. A digest follows the tag, and then selects the image: v1.2.3@sha256:…
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Where payloads and checkpoints go, which all replicas reach: either the URL of a bucket, such as s3://name?region=eu-west-1,
# or a claim for a volume that many pods may write to.
archive:
  url: ""
  claim: ""

# Anchoring. Without endpoints the cluster runs and anchors nothing. Every chain but 1337 and 31337 is a real one.
# There the replicas take production's values, and need TLS, proofs, and keystores or external signers: see
# examples/real-chain.yaml.
l1:
  # A majority of them must agree, so list three of different providers, or one.
  endpoints: []
  chainId: 1
  contract: ""
  # For development chains: a secret with the keys "submitter" and "prover", 64 hexadecimal digits each.
  # Keystores and external signers go into `config` instead.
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
  # Kubernetes refuses a change of these. deploy/manual/operate/deploy.md says how to grow the volumes.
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
# "preferred" spreads the replicas evenly over the zones where it can. With "required" a replica waits for a machine in
# the right zone, and never runs on one without the label topology.kubernetes.io/zone.
zoneSpread: preferred
priorityClassName: ""

# Admission policies keep the quorum through rollouts and a smaller `replicas`. They belong to no namespace. If you
# may not create them, set this, and have an administrator apply them: see deploy/manual/operate/deploy.md.
externalAdmissionPolicies: false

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
