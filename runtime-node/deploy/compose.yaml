# Three nodes with TLS and access rules, on the ports of `npm start`. runtime-node/docs/deployment.md says how to reach them.
#   docker compose -f runtime-node/deploy/compose.yaml up --build --wait
# Restart one node only when the others can do without it:
#   docker compose exec node-1 wavetank may-stop https://127.0.0.1:2070 --wait 60000 && docker compose restart node-1
name: wavetank

x-container: &container
  image: wavetank:0.9.0
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-node: &node
  <<: *container
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on:
    setup: { condition: service_completed_successfully }
  environment:
    WAVETANK_CERTS: /etc/wavetank/certs
    WAVETANK_ACCESS_FILE: /etc/wavetank/access/access.json
    # Dead keys and free locks are removed after two hours.
    WAVETANK_SET: removeDeadEntriesAfterMs=7200000
    # For the health check, and for commands in the container.
    NODE_EXTRA_CA_CERTS: /etc/wavetank/certs/ca.crt

x-health: &health
  interval: 5s
  timeout: 5s
  start_period: 60s

services:
  # Makes the certificates, the access file and a token once, and gives each node its own key.
  setup:
    <<: *container
    build:
      context: ../..
      dockerfile: runtime-node/deploy/Dockerfile
    # New volumes belong to root. The nodes read the files through their group.
    user: '0:10001'
    network_mode: none
    working_dir: /secrets/authority
    environment:
      WAVETANK_ACCESS_FILE: /secrets/access/access.json
    entrypoint: []
    command:
      - sh
      - -ec
      - |
        wavetank certs --nodes 3 --hosts node-1,node-2,node-3
        for id in 1 2 3; do
          install -m 440 certs/ca.crt certs/node-$$id.crt certs/node-$$id.key ../certs-$$id
        done
        [ -f "$$WAVETANK_ACCESS_FILE" ] || wavetank access init
        [ -s admin.token ] || wavetank access token admin > admin.token
    volumes:
      - authority:/secrets/authority
      - access:/secrets/access
      - certs-1:/secrets/certs-1
      - certs-2:/secrets/certs-2
      - certs-3:/secrets/certs-3

  node-1:
    <<: *node
    command:
      - serve
      - --id=1
      - --client=0.0.0.0:2070
      - --advertise-client=https://127.0.0.1:2070
      - --listen=0.0.0.0:2075
      - --peers=1=node-1:2075,2=node-2:2085,3=node-3:2095
      - --data=/data/node-1
    ports: ['127.0.0.1:2070:2070']
    volumes: ['node-1:/data', 'certs-1:/etc/wavetank/certs:ro', 'access:/etc/wavetank/access:ro']
    healthcheck:
      <<: *health
      test: [CMD, node, -e, "fetch('https://127.0.0.1:2070/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]

  node-2:
    <<: *node
    command:
      - serve
      - --id=2
      - --client=0.0.0.0:2080
      - --advertise-client=https://127.0.0.1:2080
      - --listen=0.0.0.0:2085
      - --peers=1=node-1:2075,2=node-2:2085,3=node-3:2095
      - --data=/data/node-2
    ports: ['127.0.0.1:2080:2080']
    volumes: ['node-2:/data', 'certs-2:/etc/wavetank/certs:ro', 'access:/etc/wavetank/access:ro']
    healthcheck:
      <<: *health
      test: [CMD, node, -e, "fetch('https://127.0.0.1:2080/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]

  node-3:
    <<: *node
    command:
      - serve
      - --id=3
      - --client=0.0.0.0:2090
      - --advertise-client=https://127.0.0.1:2090
      - --listen=0.0.0.0:2095
      - --peers=1=node-1:2075,2=node-2:2085,3=node-3:2095
      - --data=/data/node-3
    ports: ['127.0.0.1:2090:2090']
    volumes: ['node-3:/data', 'certs-3:/etc/wavetank/certs:ro', 'access:/etc/wavetank/access:ro']
    healthcheck:
      <<: *health
      test: [CMD, node, -e, "fetch('https://127.0.0.1:2090/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]

volumes:
  authority:
  access:
  certs-1:
  certs-2:
  certs-3:
  node-1:
  node-2:
  node-3:
