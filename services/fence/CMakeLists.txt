ticketd_library(fence GROUP services
  SOURCES state_machine.cpp
  LINKS services raft base)
