# A scrape configuration for three replicas as `holdfast init` writes them. One job per cluster: the rules
# group by job. Begin its name with "holdfast", so that they also report replicas that have never answered.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files:
  - rules/*.yml
scrape_configs:
  - job_name: holdfast
    static_configs:
      - targets: ["127.0.0.1:7201", "127.0.0.1:7202", "127.0.0.1:7203"]
