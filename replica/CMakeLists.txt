# One member of a cluster over its disk, transport and loop. The simulator links this much of a node.
ticketd_library(replica
  SOURCES applier.cpp backups.cpp cluster_traffic.cpp entry_clock.cpp forwarded_changes.cpp
          forwarder.cpp founding.cpp leader_calls.cpp local_member.cpp member_book.cpp
          membership.cpp old_members.cpp peers.cpp recovery.cpp replica.cpp replica_host.cpp
          report.cpp restoration.cpp services.cpp space_advice.cpp ticket_calls.cpp tickets.cpp waits.cpp
  LINKS net store ticket tree lock services raft metrics base spdlog::spdlog)
