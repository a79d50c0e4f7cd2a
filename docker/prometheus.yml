# Discovers the nodes by DNS on the inter-zone network, including nodes added by docker/compose scale.
global:
  scrape_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: murmur
    # The nodes of compose.yaml run without security, so Prometheus has no credentials. With security on, use the token
    # of a user with rights: { "*": [monitor] }. Never use the nodes' HTTP token, which can download all data.
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/murmur-ca.pem }
    # authorization: { credentials_file: /etc/prometheus/murmur-token }
    dns_sd_configs:
      - names: [a1, a2, b1, b2, c1, c2, more-a, more-b, more-c]
        type: A
        port: 8101
        refresh_interval: 10s
    relabel_configs:
      # Labels each target with its DNS name. Scaled nodes share a name and differ in the "instance" label.
      - source_labels: [__meta_dns_name]
        target_label: node
