# Six nodes in three zones. Each zone has its own network, and all nodes share an inter-zone network. Nodes advertise
# host names, so they still reach each other after an address change, and within a zone if the shared network fails.
#
#   docker/compose up                 builds the image if there is none, starts the nodes and waits until they are ready
#   docker/compose client             runs an example client that writes and reads a value
#   docker/compose scale zone-a 2     runs two extra nodes in zone-a; 0 removes them
#   docker/compose down               removes all containers; --volumes also deletes the data
#
# Without the script: docker compose -f docker/compose.yaml up -d
x-node: &node
  image: ${MURMUR_IMAGE:-murmur:local}
  build:
    context: ..
    dockerfile: docker/Dockerfile
    args:
      BASE: ${MURMUR_BASE:-eclipse-temurin:25.0.3_9-jre-noble}
  mem_limit: ${NODE_MEMORY_LIMIT:-768m}
  # Allows time to finish requests in flight (timeouts.drain) and to close files.
  stop_grace_period: 30s
  restart: unless-stopped
  healthcheck:
    test: [CMD, murmur-health, cluster]
    interval: 3s
    timeout: 5s
    retries: 60

x-environment: &environment
  MURMUR_SEEDS: a1:7101,b1:7101,c1:7101
  MURMUR_INITIAL_NODES: "6"
  MURMUR_JAVA_OPTIONS: ${MURMUR_JAVA_OPTIONS:-}

x-zone-a: &zone-a
  <<: *environment
  MURMUR_ZONE: zone-a

x-zone-b: &zone-b
  <<: *environment
  MURMUR_ZONE: zone-b

x-zone-c: &zone-c
  <<: *environment
  MURMUR_ZONE: zone-c

services:
  a1:
    <<: *node
    hostname: a1
    networks: [zone-a, interzone]
    environment: *zone-a
    volumes: ["a1:/var/lib/murmur"]
    ports: ["127.0.0.1:8101:8101", "127.0.0.1:6379:6379"]
  a2:
    <<: *node
    hostname: a2
    networks: [zone-a, interzone]
    environment: *zone-a
    volumes: ["a2:/var/lib/murmur"]
    ports: ["127.0.0.1:8102:8101", "127.0.0.1:6380:6379"]
  b1:
    <<: *node
    hostname: b1
    networks: [zone-b, interzone]
    environment: *zone-b
    volumes: ["b1:/var/lib/murmur"]
    ports: ["127.0.0.1:8103:8101", "127.0.0.1:6381:6379"]
  b2:
    <<: *node
    hostname: b2
    networks: [zone-b, interzone]
    environment: *zone-b
    volumes: ["b2:/var/lib/murmur"]
    ports: ["127.0.0.1:8104:8101", "127.0.0.1:6382:6379"]
  c1:
    <<: *node
    hostname: c1
    networks: [zone-c, interzone]
    environment: *zone-c
    volumes: ["c1:/var/lib/murmur"]
    ports: ["127.0.0.1:8105:8101", "127.0.0.1:6383:6379"]
  c2:
    <<: *node
    hostname: c2
    networks: [zone-c, interzone]
    environment: *zone-c
    volumes: ["c2:/var/lib/murmur"]
    ports: ["127.0.0.1:8106:8101", "127.0.0.1:6384:6379"]

  # Extra nodes for docker/compose scale. They are named after their containers, and their data is deleted with them.
  more-a:
    <<: *node
    profiles: [more]
    networks: [zone-a, interzone]
    environment: *zone-a
  more-b:
    <<: *node
    profiles: [more]
    networks: [zone-b, interzone]
    environment: *zone-b
  more-c:
    <<: *node
    profiles: [more]
    networks: [zone-c, interzone]
    environment: *zone-c

  client:
    image: ${MURMUR_IMAGE:-murmur:local}
    profiles: [client]
    networks: [zone-a, interzone]
    healthcheck:
      disable: true
    entrypoint: [bash, -euxc]
    command:
      - |
        murmur put greeting hello --level QUORUM --node a1:7101
        murmur get greeting --level QUORUM --node b1:7101

  # Prometheus at http://127.0.0.1:9090, and Grafana with the dashboard at http://127.0.0.1:3000.
  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    networks: [interzone, outside]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    image: grafana/grafana:12.1.1
    profiles: [monitoring]
    networks: [outside]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/murmur.json
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/murmur.json:/etc/grafana/dashboards/murmur.json:ro
    ports: ["127.0.0.1:3000:3000"]

networks:
  zone-a:
  zone-b:
  zone-c:
  interzone:
  outside:

volumes:
  a1:
  a2:
  b1:
  b2:
  c1:
  c2:
  prometheus:
