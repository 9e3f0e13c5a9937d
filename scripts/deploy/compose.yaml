# Three nodes in containers of one machine. docs/services.md says what to make before.
name: mokka-cluster

x-node: &node
  image: mokka-cluster
  pull_policy: never
  # With on-failure, no node would come back after a reboot.
  restart: unless-stopped
  stop_grace_period: 10s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  ulimits: { nofile: 65536 }
  # Docker's own logs have no limit, and share a disk with the volumes.
  logging: { driver: json-file, options: { max-size: 10m, max-file: '5' } }
  healthcheck:
    test: ['CMD', 'mokka-cluster', 'health']
    interval: 10s
    timeout: 5s
    retries: 3
    start_period: 30s

# cluster.json and tokens.json. It is a folder, because a container keeps a single file also after it was replaced.
x-shared: &shared
  type: bind
  source: ./cluster/shared
  target: /etc/mokka-cluster
  read_only: true
  bind: { create_host_path: false }

services:
  node-0:
    <<: *node
    environment:
      INDEX: '0'
      CLUSTER_CONFIG: /etc/mokka-cluster/cluster.json
      NODE_KEY_FILE: /run/secrets/node-0.key
    secrets: [node-0.key]
    volumes: ['node-0:/var/lib/mokka-cluster', *shared]
    ports: ['127.0.0.1:2100:2100']
  node-1:
    <<: *node
    environment:
      INDEX: '1'
      CLUSTER_CONFIG: /etc/mokka-cluster/cluster.json
      NODE_KEY_FILE: /run/secrets/node-1.key
    secrets: [node-1.key]
    volumes: ['node-1:/var/lib/mokka-cluster', *shared]
    ports: ['127.0.0.1:2101:2100']
  node-2:
    <<: *node
    environment:
      INDEX: '2'
      CLUSTER_CONFIG: /etc/mokka-cluster/cluster.json
      NODE_KEY_FILE: /run/secrets/node-2.key
    secrets: [node-2.key]
    volumes: ['node-2:/var/lib/mokka-cluster', *shared]
    ports: ['127.0.0.1:2102:2100']

secrets:
  node-0.key: { file: ./cluster/node-0.key }
  node-1.key: { file: ./cluster/node-1.key }
  node-2.key: { file: ./cluster/node-2.key }

volumes:
  node-0:
  node-1:
  node-2:
