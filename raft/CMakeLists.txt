ticketd_library(raft GROUP base
  SOURCES
    append.cpp
    clock.cpp
    configuration.cpp
    election.cpp
    heartbeat.cpp
    invariants.cpp
    log.cpp
    membership.cpp
    message.cpp
    node.cpp
    outbox.cpp
    progress.cpp
    reads.cpp
    ready.cpp
    replication.cpp
    roles.cpp
    save_gate.cpp
    snapshot_receive.cpp
    snapshot_send.cpp
    snapshot_window.cpp
    state.cpp
    step.cpp
    transfer.cpp
  LINKS base)
