# Three servers on one machine, to try them out, in plain text. docs/kubernetes.md has the commands.
x-server: &server
  image: ratis-kv
  command: [server]
  restart: on-failure
  stop_grace_period: 30s

x-settings: &settings
  KV_SERVERS: kv-1=kv-1:7001/kv-1:7101,kv-2=kv-2:7001/kv-2:7101,kv-3=kv-3:7001/kv-3:7101
  KV_ENDPOINTS: kv-1:7001,kv-2:7001,kv-3:7001
  KV_DATA: /data/kv
  KV_HTTP: 0.0.0.0:7201
  # All containers in this network can read and change everything.
  KV_INSECURE_PLAIN_TEXT: "true"
  KV_SERVER_JAVA_OPTS: -Xmx512m
  # For data larger than memory; see docs/storage.md.
  # KV_ENGINE: rocksdb
  # KV_MAX_DATA: 20GiB

services:
  kv-1:
    <<: *server
    environment: {<<: *settings, KV_ID: kv-1}
    volumes: ["kv-1:/data"]
    # The status page.
    ports: ["127.0.0.1:7201:7201"]
  kv-2:
    <<: *server
    environment: {<<: *settings, KV_ID: kv-2}
    volumes: ["kv-2:/data"]
  kv-3:
    <<: *server
    environment: {<<: *settings, KV_ID: kv-3}
    volumes: ["kv-3:/data"]

volumes: {kv-1: , kv-2: , kv-3: }
