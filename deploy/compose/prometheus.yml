# Scrapes the three replicas of compose.yaml. One job per cluster, whose name begins with "holdfast": the rules want it.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files:
  - rules/*.yml
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]
scrape_configs:
  - job_name: holdfast
    scheme: https
    tls_config:
      ca_file: /var/lib/holdfast/cluster/clients/reader/ca.crt
      cert_file: /var/lib/holdfast/cluster/clients/reader/tls.crt
      key_file: /var/lib/holdfast/cluster/clients/reader/tls.key
    static_configs:
      - targets: ["node1:7201", "node2:7201", "node3:7201"]
