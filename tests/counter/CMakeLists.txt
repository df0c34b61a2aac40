ticketd_library(counter COLD SOURCES counter.cpp LINKS services metrics raft base)

ticketd_test(counter GROUP server
  SOURCES counter_test.cpp routes.cpp status_part.cpp
  LINKS counter replica_fixture http status)
