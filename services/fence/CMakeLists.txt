ticketd_library(fence GROUP base
  SOURCES state_machine.cpp
  LINKS services raft base)
