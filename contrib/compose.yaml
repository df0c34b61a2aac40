# A cluster of three nodes on one machine. See docs/operating/installing.md, "Containers".
# In a clone:
#
#   docker compose -f contrib/compose.yaml up -d
#   docker compose -f contrib/compose.yaml exec tickets-1 ticketd found    # only the first time
#   token=$(docker compose -f contrib/compose.yaml exec -T tickets-1 head -n 1 /key/app.token)
#   curl -u "app:$token" -X POST http://127.0.0.1:8000/seq/events
#
# The nodes have the ports 8000 to 8002. Add --build to `up` to compile a newer version. Do not use
# --scale, because its containers share one name.
#
# The user `app` may take ids and locks, read, and see the status. To add a user, append its line
# (see "Permissions" in docs/operating/security.md) to the access file:
#
#   docker compose -f contrib/compose.yaml run --rm --entrypoint sh key \
#       -c 'echo "LINE" >> /var/lib/ticketd/access'
name: ticketd

x-node: &node
  image: ticketd
  pull_policy: never
  depends_on:
    key: {condition: service_completed_successfully}
  environment:
    TICKETD_CLUSTER: tickets-1:9000,tickets-2:9000,tickets-3:9000
    TICKETD_CLUSTER_KEY: /key/cluster.key
    TICKETD_ACCESS: /key/access
    # Clients outside of Compose's network could not follow a redirect to the leader.
    TICKETD_REDIRECT: proxy
    TICKETD_FOUND: "no"
  read_only: true
  restart: unless-stopped

services:
  # Builds the image, and creates the cluster key and the user `app` at the first start.
  key:
    image: ticketd
    pull_policy: never
    build: {context: .., dockerfile: package/Dockerfile}
    entrypoint:
      - sh
      - -ec
      - |
        umask 077
        cd /var/lib/ticketd
        test -s cluster.key || ticketd key > cluster.key
        test -s app.token || ticketd token app > app.token
        test -s access || sed -n '2s/take read.*/take read lock observe/p' app.token > access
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
