# A cluster of three nodes on one machine. See docs/installing.md, "Containers". In a clone:
#
#   docker compose -f contrib/compose.yaml up -d
#   curl -sf --retry 9 --retry-all-errors http://127.0.0.1:8000/readyz
#   curl -X PUT -d 'format=INV-{number:5}' http://127.0.0.1:8000/series/invoices
#   curl -X PUT "http://127.0.0.1:8000/series/invoices/refs/$(cat /proc/sys/kernel/random/uuid)"
name: ticketd

x-node: &node
  image: ticketd
  pull_policy: never
  depends_on:
    key: {condition: service_completed_successfully}
  environment:
    TICKETD_CLUSTER: tickets-1:9000,tickets-2:9000,tickets-3:9000
    TICKETD_CLUSTER_KEY: /key/cluster.key
    # Clients outside of Compose's network could not follow a redirect to the leader.
    TICKETD_REDIRECT: proxy
    # Add this once the cluster is running, so that empty volumes can never start over at 1.
    # TICKETD_FOUND: "no"
  read_only: true
  restart: unless-stopped

services:
  # Builds the image, and creates the cluster key at the first start.
  key:
    image: ticketd
    pull_policy: never
    build: {context: .., dockerfile: package/Dockerfile}
    entrypoint:
      - sh
      - -ec
      - cd /var/lib/ticketd; test -s cluster.key || ticketd key > cluster.key
    healthcheck: {disable: true}
    volumes: ["key:/var/lib/ticketd"]
  tickets-1:
    <<: *node
    ports: ["127.0.0.1:8000:8000"]
    volumes: ["tickets-1:/var/lib/ticketd", "key:/key:ro"]
  tickets-2:
    <<: *node
    ports: ["127.0.0.1:8001:8000"]
    volumes: ["tickets-2:/var/lib/ticketd", "key:/key:ro"]
  tickets-3:
    <<: *node
    ports: ["127.0.0.1:8002:8000"]
    volumes: ["tickets-3:/var/lib/ticketd", "key:/key:ro"]

volumes: {key: {}, tickets-1: {}, tickets-2: {}, tickets-3: {}}
