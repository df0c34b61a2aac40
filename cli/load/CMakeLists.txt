# The load generator's engine; `ticketd bench` (cli/) is its face.
ticketd_library(load GROUP redis
  SOURCES clients.cpp cycles.cpp generator.cpp histogram.cpp locker.cpp nodes.cpp reply.cpp
          request.cpp tally.cpp uuid_writer.cpp
  LINKS base protocol_clients tls)
