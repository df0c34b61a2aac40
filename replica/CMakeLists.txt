# One member of a cluster over its disk, transport and loop. The simulator links this much of a node.
ticketd_library(replica
  SOURCES agenda.cpp applier.cpp backups.cpp decisions.cpp leader_calls.cpp local_member.cpp
          replica.cpp replica_host.cpp replica_watch.cpp services.cpp verifier.cpp waits.cpp
          health/clocks.cpp health/disk_watch.cpp health/link_trial.cpp health/links.cpp
          health/health.cpp health/ranking.cpp health/space.cpp
          members/fence.cpp members/fence_text.cpp members/format_upgrades.cpp members/founding.cpp
          members/lineage.cpp members/member_book.cpp members/membership.cpp
          members/peers.cpp members/probes.cpp members/search.cpp members/standing.cpp
          status/cluster_traffic.cpp status/entry_latency.cpp status/report.cpp
          status/space_advice.cpp
          forwarding/duplicate_filter.cpp forwarding/forwarder.cpp forwarding/reply_conversion.cpp
          forwarding/tickets.cpp
  LINKS net store ${service_libraries} services raft metrics base)

# What brings a member into a cluster, or a cluster back after a disaster. No request needs it.
ticketd_library(recovery WARM GROUP server
  SOURCES awaited_numbers.cpp contents.cpp keep.cpp recovery.cpp restoration.cpp members/callers.cpp
          members/joining.cpp
  LINKS replica)
