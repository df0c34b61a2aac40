ticketd_library(tree
  SOURCES acl.cpp command.cpp draft.cpp execution.cpp expiry.cpp listings.cpp state_machine.cpp needs.cpp
          outbox.cpp path.cpp reader.cpp records.cpp recount.cpp tree.cpp tree_leader.cpp watches.cpp
  LINKS services raft metrics base)
