# Scrapes a dister cluster. Use addresses, or add host names to Api.hosts of the nodes. Other machines need TLS and a token:
# docs/guides/securing.md has the three lines to add.
global:
  scrape_interval: 15s

rule_files:
  - prometheus-alerts.yml

scrape_configs:
  - job_name: dister
    static_configs:
      - targets: ["10.0.0.1:4168", "10.0.0.2:4168", "10.0.0.3:4168"]
        labels:
          cluster: example

  # Registered services, from the node on this machine, which can be a client node.
  - job_name: services
    http_sd_configs:
      - url: http://127.0.0.1:4168/api/v1/prometheus/targets
        refresh_interval: 15s
    relabel_configs:
      # Scrape only HTTP services. Keep critical instances, so that `up == 0` raises an alert.
      - source_labels: [__meta_dister_type]
        regex: http
        action: keep
      - source_labels: [__meta_dister_scheme]
        target_label: __scheme__
      - source_labels: [__meta_dister_service]
        target_label: service

  # Prometheus itself, which counts its failures to update the list of services.
  - job_name: prometheus
    static_configs:
      - targets: ["127.0.0.1:9090"]
