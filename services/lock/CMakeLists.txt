ticketd_library(lock GROUP services
  SOURCES draft.cpp encoding.cpp locks.cpp locks_leader.cpp state_machine.cpp table.cpp waits.cpp
  LINKS services raft metrics base)
