# A cluster for trial: three replicas, a development L1, Prometheus and Alertmanager. `docker compose up -d` in this
# directory starts it, `docker compose down --volumes` removes it with all its state. The containers share one volume with
# all certificates and keys; nothing here is for money.
name: holdfast

x-replica: &replica
  image: ${HOLDFAST_IMAGE:-holdfast:latest}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 60s
  tmpfs: [/tmp]
  volumes: ["cluster:/var/lib/holdfast"]
  environment: &environment
    HOLDFAST_CONTEXT: /var/lib/holdfast/cluster # the replicas' addresses, and the operator's certificate
    # Well-known keys of every anvil: anybody can spend from them.
    SUBMITTER_KEY: ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80
    PROVER_KEY: 59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d
  depends_on:
    init: {condition: service_completed_successfully}

services:
  l1:
    image: ${L1_IMAGE:-ghcr.io/foundry-rs/foundry:v1.7.1}
    restart: unless-stopped
    # anvil saves its chain once a minute and when it stops. If it is killed, it loses final blocks, and anchoring halts.
    stop_grace_period: 60s
    entrypoint: [anvil]
    command: [--host, 0.0.0.0, --block-time, "1", --slots-in-an-epoch, "3", --state, /state/l1.json]
    user: "0"
    volumes: ["l1:/state"]

  init: # writes the configurations and certificates, and deploys the contract, once
    <<: *replica
    restart: "no"
    depends_on: [l1]
    command:
      - init
      - --once
      - --dir=/var/lib/holdfast/cluster
      - --host=node1,node2,node3
      - --archive=/var/lib/holdfast/cluster/archive
      - --l1=http://l1:8545
      - --wait=2m
      - --chain-id=31337
      - --submitter-key=env:SUBMITTER_KEY
      - --prover-key=env:PROVER_KEY
      - --owner=0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc

  node1:
    <<: *replica
    command: [node, --config, /var/lib/holdfast/cluster/node1/holdfast.yaml]
  node2:
    <<: *replica
    command: [node, --config, /var/lib/holdfast/cluster/node2/holdfast.yaml]
  node3:
    <<: *replica
    command: [node, --config, /var/lib/holdfast/cluster/node3/holdfast.yaml]

  prometheus:
    image: ${PROMETHEUS_IMAGE:-docker.io/prom/prometheus:v3.5.0}
    restart: unless-stopped
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
    ports: ["127.0.0.1:9090:9090"]
    user: "0" # its certificate's key belongs to the replicas' user
    depends_on:
      init: {condition: service_completed_successfully}
    volumes:
      - cluster:/var/lib/holdfast:ro
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/rules:/etc/prometheus/rules:ro
      - prometheus:/prometheus

  alertmanager:
    image: ${ALERTMANAGER_IMAGE:-docker.io/prom/alertmanager:v0.28.1}
    restart: unless-stopped
    command: [--config.file=/etc/alertmanager/alertmanager.yml, --storage.path=/alertmanager, --cluster.listen-address=]
    ports: ["127.0.0.1:9093:9093"]
    volumes:
      - ./alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro
      - alertmanager:/alertmanager

  grafana: # with `docker compose --profile grafana up -d`
    profiles: [grafana]
    image: ${GRAFANA_IMAGE:-docker.io/grafana/grafana:12.1.1}
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana/datasource.yml:/etc/grafana/provisioning/datasources/holdfast.yml:ro
      - ./grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/holdfast.yml:ro
      - ../dashboards:/var/lib/holdfast/dashboards:ro

volumes:
  cluster:
  l1:
  prometheus:
  alertmanager:
