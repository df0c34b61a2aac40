# Where a node listens, and what others are told of it. The options need it.
ticketd_library(hosts COLD GROUP cli_options
  SOURCES join/advertised.cpp join/host_advice.cpp
  LINKS raft base Asio::Asio)

ticketd_library(server WARM SLOW_HEADER front_ends.h
  SOURCES asio_loop.cpp front_ends.cpp join/admission.cpp join/founding_guard.cpp
          join/fence_io.cpp join/join_progress.cpp join/list_entry.cpp
          join/list_watch.cpp join/member_disk.cpp join/prober.cpp
          join/repair.cpp loop_writer.cpp member_options.cpp node_process.cpp
          redis_operations.cpp run.cpp security/certificate_expiry.cpp
          security/client_security.cpp security/peer_security.cpp security/permissions.cpp
          security/peer_permissions.cpp security/reloads.cpp security/security_check.cpp
          security/trusted_authorities.cpp service_manager.cpp signals.cpp status/monitor.cpp
          status/monitor_metrics.cpp status/monitor_status.cpp status/process_figures.cpp
          status/stall_watch.cpp
  LINKS replica recovery hosts access status register http redis zookeeper net store ticket tree raft
        io tls metrics base Asio::Asio)
