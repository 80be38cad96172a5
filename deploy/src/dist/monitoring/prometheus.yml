# Scrapes the cluster of `balsa up`: prometheus --config.file=monitoring/prometheus.yml
# For your own cluster, list the http.listener of every node. Use one job per cluster, with "balsa" in its name.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: balsa
    static_configs:
      - targets: ["127.0.0.1:9292", "127.0.0.1:9293", "127.0.0.1:9294"]
