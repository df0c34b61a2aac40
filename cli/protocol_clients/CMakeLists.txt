# The product's protocols from outside, for everything that acts as a client.
ticketd_library(protocol_clients GROUP redis
  SOURCES blocking.cpp connection.cpp http.cpp redis.cpp zookeeper.cpp
  LINKS base jute tls llhttp::llhttp)
