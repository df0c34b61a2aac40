# The product's protocols from outside, for everything that acts as a client.
ticketd_library(protocol_clients
  SOURCES connection.cpp http.cpp redis.cpp zookeeper.cpp
  LINKS base jute tls llhttp::llhttp)
