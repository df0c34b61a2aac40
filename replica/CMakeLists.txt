# One member of a cluster over its disk, transport and loop. The simulator links this much of a node.
ticketd_library(replica
  SOURCES applier.cpp backups.cpp contents.cpp keep.cpp leader_calls.cpp local_member.cpp recovery.cpp
          replica.cpp replica_host.cpp restoration.cpp services.cpp verifier.cpp waits.cpp
          machine/clocks.cpp machine/disk_watch.cpp machine/link_trial.cpp machine/links.cpp
          machine/machine.cpp machine/ranking.cpp machine/space.cpp
          members/callers.cpp
          members/fence.cpp members/fence_text.cpp members/format_upgrades.cpp members/founding.cpp
          members/joining.cpp members/lineage.cpp members/member_book.cpp members/membership.cpp
          members/peers.cpp members/probes.cpp members/search.cpp members/standing.cpp
          status/cluster_traffic.cpp status/entry_latency.cpp status/report.cpp
          status/space_advice.cpp
          tickets/duplicate_filter.cpp tickets/forwarder.cpp tickets/reply_conversion.cpp
          tickets/tickets.cpp
          awaited_numbers.cpp decisions.cpp
  LINKS net store ${service_libraries} services raft metrics base)
