ticketd_library(fence COLD
  SOURCES state_machine.cpp
  LINKS services raft base)
