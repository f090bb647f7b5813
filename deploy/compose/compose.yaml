# Three members with mutual TLS, or five with `--profile five`: see docs/operating/containers.md.
name: quorate-cluster

x-member: &member
  build: ../..
  image: quorate
  restart: unless-stopped
  depends_on:
    secret: { condition: service_completed_successfully }

x-environment: &environment
  QUORATE_CLUSTER_SECRET_FILE: /secret/cluster.secret
  QUORATE_INITIAL_CLUSTER: n1=https://n1:2380,n2=https://n2:2380,n3=https://n3:2380
  # The URLs of the image have no TLS, so this file sets all four.
  QUORATE_LISTEN_CLIENT_URLS: https://[::]:2379
  QUORATE_LISTEN_PEER_URLS: https://[::]:2380
  # For commands in a container, such as `docker compose exec n1 quorate status`.
  QUORATE_ENDPOINTS: https://n1:2379,https://n2:2379,https://n3:2379

services:
  # Creates the secret once. A volume that is first mounted at /data belongs to the user of the image.
  secret:
    build: ../..
    image: quorate
    volumes: ["secret:/data"]
    entrypoint: [sh, -ec]
    command: ["test -e /data/cluster.secret || quorate secret create /data/cluster.secret"]

  n1:
    <<: *member
    ports: ["127.0.0.1:${N1_PORT:-2379}:2379"]
    volumes: ["n1:/data", "secret:/secret:ro"]
    environment:
      <<: *environment
      QUORATE_NAME: n1
      QUORATE_ADVERTISE_CLIENT_URLS: https://n1:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: https://n1:2380

  n2:
    <<: *member
    ports: ["127.0.0.1:${N2_PORT:-22379}:2379"]
    volumes: ["n2:/data", "secret:/secret:ro"]
    environment:
      <<: *environment
      QUORATE_NAME: n2
      QUORATE_ADVERTISE_CLIENT_URLS: https://n2:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: https://n2:2380

  n3:
    <<: *member
    ports: ["127.0.0.1:${N3_PORT:-32379}:2379"]
    volumes: ["n3:/data", "secret:/secret:ro"]
    environment:
      <<: *environment
      QUORATE_NAME: n3
      QUORATE_ADVERTISE_CLIENT_URLS: https://n3:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: https://n3:2380

  n4:
    <<: *member
    profiles: [five]
    depends_on:
      n1: { condition: service_healthy }
      n2: { condition: service_healthy }
      n3: { condition: service_healthy }
    ports: ["127.0.0.1:${N4_PORT:-42379}:2379"]
    volumes: ["n4:/data", "secret:/secret:ro"]
    environment:
      <<: *environment
      QUORATE_NAME: n4
      QUORATE_ADVERTISE_CLIENT_URLS: https://n4:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: https://n4:2380
      QUORATE_INITIAL_CLUSTER: n1=https://n1:2380,n2=https://n2:2380,n3=https://n3:2380,n4=https://n4:2380

  n5:
    <<: *member
    profiles: [five]
    depends_on:
      n1: { condition: service_healthy }
      n2: { condition: service_healthy }
      n3: { condition: service_healthy }
    ports: ["127.0.0.1:${N5_PORT:-52379}:2379"]
    volumes: ["n5:/data", "secret:/secret:ro"]
    environment:
      <<: *environment
      QUORATE_NAME: n5
      QUORATE_ADVERTISE_CLIENT_URLS: https://n5:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: https://n5:2380
      QUORATE_INITIAL_CLUSTER: n1=https://n1:2380,n2=https://n2:2380,n3=https://n3:2380,n5=https://n5:2380

volumes:
  secret:
  n1:
  n2:
  n3:
  n4:
  n5:
