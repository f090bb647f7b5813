# A cluster of three members, or of five with `--profile five`: see docs/operating/containers.md.

x-member: &member
  build: .
  image: quorate
  restart: unless-stopped

x-environment: &environment
  # The members talk in the network of this project, and their ports are published on loopback. Anywhere else, use
  # deploy/compose/compose.yaml, which has mutual TLS.
  QUORATE_ALLOW_PLAINTEXT: "true"
  QUORATE_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
  # For commands in a container, such as `docker compose exec n1 quorate status`.
  QUORATE_ENDPOINTS: n1:2379,n2:2379,n3:2379

services:
  n1:
    <<: *member
    ports: ["127.0.0.1:${N1_PORT:-2379}:2379"]
    volumes: ["n1:/data"]
    environment:
      <<: *environment
      QUORATE_NAME: n1
      QUORATE_ADVERTISE_CLIENT_URLS: http://n1:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://n1:2380

  n2:
    <<: *member
    ports: ["127.0.0.1:${N2_PORT:-22379}:2379"]
    volumes: ["n2:/data"]
    environment:
      <<: *environment
      QUORATE_NAME: n2
      QUORATE_ADVERTISE_CLIENT_URLS: http://n2:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://n2:2380

  n3:
    <<: *member
    ports: ["127.0.0.1:${N3_PORT:-32379}:2379"]
    volumes: ["n3:/data"]
    environment:
      <<: *environment
      QUORATE_NAME: n3
      QUORATE_ADVERTISE_CLIENT_URLS: http://n3:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://n3:2380

  n4:
    <<: *member
    profiles: [five]
    depends_on:
      add-members: { condition: service_completed_successfully }
    ports: ["127.0.0.1:${N4_PORT:-42379}:2379"]
    volumes: ["n4:/data"]
    environment:
      <<: *environment
      QUORATE_NAME: n4
      QUORATE_ADVERTISE_CLIENT_URLS: http://n4:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://n4:2380
      QUORATE_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380,n4=http://n4:2380
      QUORATE_INITIAL_CLUSTER_STATE: existing

  n5:
    <<: *member
    profiles: [five]
    depends_on:
      add-members: { condition: service_completed_successfully }
    ports: ["127.0.0.1:${N5_PORT:-52379}:2379"]
    volumes: ["n5:/data"]
    environment:
      <<: *environment
      QUORATE_NAME: n5
      QUORATE_ADVERTISE_CLIENT_URLS: http://n5:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://n5:2380
      QUORATE_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380,n5=http://n5:2380
      QUORATE_INITIAL_CLUSTER_STATE: existing

  # Adds n4 and n5 to the running cluster, unless it has them.
  add-members:
    <<: *member
    profiles: [five]
    restart: "no"
    depends_on:
      n1: { condition: service_healthy }
      n2: { condition: service_healthy }
      n3: { condition: service_healthy }
    environment: *environment
    entrypoint: [sh, -ec]
    command:
      - |
        for name in n4 n5; do
          quorate --timeout=60s member list | grep -q "http://$$name:2380" ||
            quorate --timeout=60s member add $$name --peer-url=http://$$name:2380
        done

volumes:
  n1:
  n2:
  n3:
  n4:
  n5:
