# Three nodes on one machine, at 127.0.0.1:7000, 7001 and 7002, with metrics at 7100, 7101 and 7102.
# Only the first variable is required. See docs/operate/containers.md.
#
#   KVORUM_SECRETS       a TOML file with the password and the cluster's secret
#   KVORUM_IMAGE         the image, if it is not kvorum:local
#   KVORUM_MEMORY        each node's memory limit, such as 512mb; maxmemory follows from it
#   KVORUM_OPTIONS       a directory with one file for each option, such as requirepass,
#                        cluster-secret or peers; running nodes apply new secrets
#   KVORUM_FIVE          1 also starts nodes 4 and 5, which the file peers must list
#   KVORUM_ARCHIVE       the archive: /archive, or a remote of rclone
#   KVORUM_RESTORE_FROM  the archive to start from if no node has data
#   KVORUM_ARCHIVE_DIR   the directory behind /archive, writable for user 999; without it that is
#                        a volume, which `down --volumes` deletes with the data
#   KVORUM_RCLONE_ENV    a file with rclone's environment
name: kvorum

x-node: &node
  image: ${KVORUM_IMAGE:-kvorum:local}
  pull_policy: never
  entrypoint:
    - sh
    - -c
    # An unset variable gives no flag, because an empty flag would override the TOML file.
    - >-
      exec kvorum-server "$$@"
      $${KVORUM_ARCHIVE:+"--archive=$$KVORUM_ARCHIVE"}
      $${KVORUM_RESTORE_FROM:+"--restore-from=$$KVORUM_RESTORE_FROM"}
    - sh
    - --config=/run/secrets/kvorum.toml
    - --option-dir=/run/kvorum/options
    - --bind=*
    - --data-dir=/data/data
    - --cluster-id=main
    - --peers=1=kvorum-1:6379,2=kvorum-2:6379,3=kvorum-3:6379
    - --metrics-port=9121
    - --metrics-bind=*
    - --memory-limit=${KVORUM_MEMORY:-0}
  mem_limit: ${KVORUM_MEMORY:-0}
  environment: [KVORUM_ARCHIVE, KVORUM_RESTORE_FROM]
  env_file: ${KVORUM_RCLONE_ENV:-/dev/null}
  secrets:
    - source: secrets
      target: kvorum.toml
  healthcheck:
    # podman-compose 1.0.3 misquotes the form CMD.
    test: [CMD-SHELL, kvorum-ctl ready 9121]
    interval: 5s
    start_period: 1m
  restart: unless-stopped
  stop_grace_period: 2m
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-shared-volumes:
  - &options ${KVORUM_OPTIONS:-no-options}:/run/kvorum/options:ro
  - &archive ${KVORUM_ARCHIVE_DIR:-archive}:/archive

services:
  kvorum-1:
    <<: *node
    command: [--id=1]
    ports: ["127.0.0.1:7000:6379", "127.0.0.1:7100:9121"]
    volumes: ["data-1:/data", *options, *archive]
  kvorum-2:
    <<: *node
    command: [--id=2]
    ports: ["127.0.0.1:7001:6379", "127.0.0.1:7101:9121"]
    volumes: ["data-2:/data", *options, *archive]
  kvorum-3:
    <<: *node
    command: [--id=3]
    ports: ["127.0.0.1:7002:6379", "127.0.0.1:7102:9121"]
    volumes: ["data-3:/data", *options, *archive]
  # Not a profile: podman-compose 1.0.3 ignores profiles, and would always start these two.
  kvorum-4:
    <<: *node
    deploy: {replicas: "${KVORUM_FIVE:-0}"}
    command: [--id=4]
    ports: ["127.0.0.1:7003:6379", "127.0.0.1:7103:9121"]
    volumes: ["data-4:/data", *options, *archive]
  kvorum-5:
    <<: *node
    deploy: {replicas: "${KVORUM_FIVE:-0}"}
    command: [--id=5]
    ports: ["127.0.0.1:7004:6379", "127.0.0.1:7104:9121"]
    volumes: ["data-5:/data", *options, *archive]

volumes:
  data-1:
  data-2:
  data-3:
  data-4:
  data-5:
  archive:
  no-options:

secrets:
  secrets:
    file: ${KVORUM_SECRETS:?name the file with the password and the secret}
