# The three nodes of `npm start`, in containers. Clients find them on the same ports of 127.0.0.1.
#   docker compose -f runtime-node/deploy/compose.yaml up --build --wait
# Restart one node only when the others can do without it:
#   docker compose exec node-1 wavetank may-stop http://127.0.0.1:2070 --wait 60000 && docker compose restart node-1
# There is no TLS and no authentication, so the nodes warn. Other containers on their network can read and write everything.
name: wavetank

x-node: &node
  image: wavetank:0.8.0
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  stop_grace_period: 15s
  environment:
    # Dead keys and free locks are removed after two hours.
    WAVETANK_SET: removeDeadEntriesAfterMs=7200000

x-health: &health
  interval: 5s
  timeout: 5s
  start_period: 60s

services:
  node-1:
    <<: *node
    build:
      context: ../..
      dockerfile: runtime-node/deploy/Dockerfile
    command:
      - serve
      - --id=1
      - --client=0.0.0.0:2070
      - --advertise-client=http://127.0.0.1:2070
      - --listen=0.0.0.0:2075
      - --peers=1=node-1:2075,2=node-2:2085,3=node-3:2095
      - --data=/data/node-1
    ports: ['127.0.0.1:2070:2070']
    volumes: ['node-1:/data']
    healthcheck:
      <<: *health
      test: [CMD, node, -e, "fetch('http://127.0.0.1:2070/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]

  node-2:
    <<: *node
    command:
      - serve
      - --id=2
      - --client=0.0.0.0:2080
      - --advertise-client=http://127.0.0.1:2080
      - --listen=0.0.0.0:2085
      - --peers=1=node-1:2075,2=node-2:2085,3=node-3:2095
      - --data=/data/node-2
    ports: ['127.0.0.1:2080:2080']
    volumes: ['node-2:/data']
    healthcheck:
      <<: *health
      test: [CMD, node, -e, "fetch('http://127.0.0.1:2080/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]

  node-3:
    <<: *node
    command:
      - serve
      - --id=3
      - --client=0.0.0.0:2090
      - --advertise-client=http://127.0.0.1:2090
      - --listen=0.0.0.0:2095
      - --peers=1=node-1:2075,2=node-2:2085,3=node-3:2095
      - --data=/data/node-3
    ports: ['127.0.0.1:2090:2090']
    volumes: ['node-3:/data']
    healthcheck:
      <<: *health
      test: [CMD, node, -e, "fetch('http://127.0.0.1:2090/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]

volumes:
  node-1:
  node-2:
  node-3:
