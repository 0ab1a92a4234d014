# As prometheus.yml, for replicas with http.tls. Copy clients/reader of `holdfast init --tls` next to this file.
# Each target must be a host that its certificate names: `init --host`, or `holdfast cluster tls issue --host`.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files:
  - rules/*.yml
scrape_configs:
  - job_name: holdfast
    scheme: https
    tls_config:
      ca_file: reader/ca.crt
      cert_file: reader/tls.crt
      key_file: reader/tls.key
    static_configs:
      - targets: ["127.0.0.1:7201", "127.0.0.1:7202", "127.0.0.1:7203"]
