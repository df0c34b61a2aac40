ticketd_library(services
  SOURCES batch_delay.cpp behind_watch.cpp bulk_gate.cpp state_store.cpp state_machine.cpp
          marks.cpp new_records.cpp verdict.cpp
  LINKS raft base)
