# Three nodes on one machine, at 127.0.0.1:7000, 7001 and 7002. KVORUM_SECRETS names a TOML file with
# the password and the cluster's secret: see docs/operate/installation.md.
name: kvorum

x-node: &node
  image: kvorum:local
  pull_policy: never
  entrypoint:
    - kvorum-server
    - --config=/run/secrets/kvorum.toml
    - --bind=*
    - --data-dir=/data/data
    - --cluster-id=main
    - --peers=1=kvorum-1:6379,2=kvorum-2:6379,3=kvorum-3:6379
    - --metrics-port=9121
  secrets:
    - source: secrets
      target: kvorum.toml
  healthcheck:
    # The image has no HTTP client.
    test:
      - CMD
      - bash
      - -c
      - >-
        exec 3<>/dev/tcp/127.0.0.1/9121
        && printf 'GET /ready HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3
        && head -n 1 <&3 | grep -q ' 200 '
    interval: 5s
    start_period: 1m
  restart: unless-stopped
  stop_grace_period: 2m
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  kvorum-1:
    <<: *node
    command: [--id=1]
    ports: ["127.0.0.1:7000:6379"]
    volumes: ["data-1:/data"]
  kvorum-2:
    <<: *node
    command: [--id=2]
    ports: ["127.0.0.1:7001:6379"]
    volumes: ["data-2:/data"]
  kvorum-3:
    <<: *node
    command: [--id=3]
    ports: ["127.0.0.1:7002:6379"]
    volumes: ["data-3:/data"]

volumes:
  data-1:
  data-2:
  data-3:

secrets:
  secrets:
    file: ${KVORUM_SECRETS:?name the file with the password and the secret}
