# Three Honua nodes, PostgreSQL with PostGIS, Prometheus and Grafana, for docker-compose 1.29 and Docker Compose 2.
#
#   go run ./deploy/docker/mksecrets deploy/docker/secrets      (certificates and keys; once, as root)
#   export HONUA_REPOSITORY=https://github.com/your-org/honua-config.git
#   docker-compose -f deploy/docker/docker-compose.gitops.yml up -d --build
#
# Passwords come from files in secrets/; see docs/operations/install-manual.md. A layer of this database names it in datasources.json
# as "connectionString": "${file:/run/secrets/db_connection_string}".

x-honua: &honua
  image: ${HONUA_IMAGE:-honua-gitops:local}
  build:
    context: ../..
    dockerfile: deploy/docker/Dockerfile
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:mode=1777,size=64m"]
  mem_limit: 2g
  mem_reservation: 512m
  cpus: 1.0
  pids_limit: 512
  ulimits:
    core: 0
  stop_grace_period: 15s
  healthcheck:
    test: ["CMD", "/usr/local/bin/honua", "health", "ready"]
    interval: 10s
    timeout: 5s
    retries: 3
    start_period: 30s
  logging:
    driver: json-file
    options: { max-size: "10m", max-file: "5" }

x-environment: &environment
  GitOps__RepositoryUrl: ${HONUA_REPOSITORY:?name the Git repository of the configuration}
  GitOps__Watcher__Branch: ${HONUA_BRANCH:-main}
  GitOps__Watcher__Environment: ${HONUA_ENVIRONMENT:-production}
  GitOps__Watcher__PollIntervalSeconds: ${HONUA_POLL_SECONDS:-30}

services:
  node1:
    <<: *honua
    hostname: node1
    environment:
      <<: *environment
      Cluster__NodeId: node1
      Cluster__AdvertiseHost: node1.cluster
    networks:
      cluster: { aliases: [node1.cluster] }
      data:
      monitoring:
      edge:
    ports: ["127.0.0.1:${NODE1_HTTP:-5001}:5000", "127.0.0.1:${NODE1_GRPC:-7701}:7700"]
    volumes:
      - node1:/var/honua
      - ./config:/etc/honua:ro
      - ${HONUA_DATA:-./data}:/srv/honua/data:ro
    secrets:
      - gossip_key
      - ca.pem
      - db_connection_string
      - { source: node1.pem, target: node.pem }
      - { source: node1.key, target: node.key }

  node2:
    <<: *honua
    hostname: node2
    environment:
      <<: *environment
      Cluster__NodeId: node2
      Cluster__AdvertiseHost: node2.cluster
    networks:
      cluster: { aliases: [node2.cluster] }
      data:
      monitoring:
      edge:
    ports: ["127.0.0.1:${NODE2_HTTP:-5002}:5000", "127.0.0.1:${NODE2_GRPC:-7702}:7700"]
    volumes:
      - node2:/var/honua
      - ./config:/etc/honua:ro
      - ${HONUA_DATA:-./data}:/srv/honua/data:ro
    secrets:
      - gossip_key
      - ca.pem
      - db_connection_string
      - { source: node2.pem, target: node.pem }
      - { source: node2.key, target: node.key }

  node3:
    <<: *honua
    hostname: node3
    environment:
      <<: *environment
      Cluster__NodeId: node3
      Cluster__AdvertiseHost: node3.cluster
    networks:
      cluster: { aliases: [node3.cluster] }
      data:
      monitoring:
      edge:
    ports: ["127.0.0.1:${NODE3_HTTP:-5003}:5000", "127.0.0.1:${NODE3_GRPC:-7703}:7700"]
    volumes:
      - node3:/var/honua
      - ./config:/etc/honua:ro
      - ${HONUA_DATA:-./data}:/srv/honua/data:ro
    secrets:
      - gossip_key
      - ca.pem
      - db_connection_string
      - { source: node3.pem, target: node.pem }
      - { source: node3.key, target: node.key }

  postgres:
    image: postgis/postgis:16-3.4
    restart: unless-stopped
    read_only: true
    tmpfs: ["/tmp", "/run/postgresql"]
    cap_drop: [ALL]
    # The image starts as root, makes postgres the owner of the volume, and continues as postgres.
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 2g
    cpus: 1.0
    pids_limit: 512
    environment:
      POSTGRES_DB: gis
      POSTGRES_USER: honua
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres_password
    secrets:
      - postgres_password
      - { source: postgres_reader.sql, target: /docker-entrypoint-initdb.d/20_reader.sql }
    volumes: ["postgres:/var/lib/postgresql/data"]
    networks: [data]
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -U honua -d gis"]
      interval: 10s
      timeout: 5s
      retries: 5
      start_period: 30s

  prometheus:
    image: prom/prometheus:v2.53.2
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 1g
    cpus: 0.5
    pids_limit: 256
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus", "--storage.tsdb.retention.time=30d"]
    volumes:
      - ../prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    networks: [monitoring, edge]
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    healthcheck:
      test: ["CMD", "wget", "-q", "--spider", "http://127.0.0.1:9090/-/healthy"]
      interval: 10s
      timeout: 5s
      retries: 3

  grafana:
    image: grafana/grafana:11.2.0
    restart: unless-stopped
    read_only: true
    tmpfs: ["/tmp"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 512m
    cpus: 0.5
    pids_limit: 256
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana_password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    secrets: [grafana_password]
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    networks: [monitoring, edge]
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    depends_on:
      prometheus: { condition: service_healthy }
    healthcheck:
      test: ["CMD", "wget", "-q", "--spider", "http://127.0.0.1:3000/api/health"]
      interval: 10s
      timeout: 5s
      retries: 5

networks:
  # For traffic between nodes. It has no route to other networks.
  cluster: { internal: true }
  data: { internal: true }
  monitoring: { internal: true }
  # For connections to Git, and for requests from outside.
  edge:

volumes:
  node1:
  node2:
  node3:
  postgres:
  prometheus:
  grafana:

secrets:
  gossip_key: { file: "${HONUA_SECRETS:-./secrets}/gossip.key" }
  ca.pem: { file: "${HONUA_SECRETS:-./secrets}/ca.pem" }
  node1.pem: { file: "${HONUA_SECRETS:-./secrets}/node1.pem" }
  node1.key: { file: "${HONUA_SECRETS:-./secrets}/node1.key" }
  node2.pem: { file: "${HONUA_SECRETS:-./secrets}/node2.pem" }
  node2.key: { file: "${HONUA_SECRETS:-./secrets}/node2.key" }
  node3.pem: { file: "${HONUA_SECRETS:-./secrets}/node3.pem" }
  node3.key: { file: "${HONUA_SECRETS:-./secrets}/node3.key" }
  db_connection_string: { file: "${HONUA_SECRETS:-./secrets}/db_connection_string" }
  postgres_password: { file: "${HONUA_SECRETS:-./secrets}/postgres_password" }
  postgres_reader.sql: { file: "${HONUA_SECRETS:-./secrets}/postgres_reader.sql" }
  grafana_password: { file: "${HONUA_SECRETS:-./secrets}/grafana_password" }
