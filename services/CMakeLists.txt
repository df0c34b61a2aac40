ticketd_library(services
  SOURCES batch_delay.cpp state_store.cpp state_machine.cpp service.cpp verdict.cpp
  LINKS raft base)
