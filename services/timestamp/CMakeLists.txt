ticketd_library(timestamp GROUP services
  SOURCES issuer.cpp state_machine.cpp timestamps.cpp
  LINKS services raft metrics base)
