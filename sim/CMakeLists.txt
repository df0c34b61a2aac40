# The simulator. Everything except main() is a library, so that tests can link it.
ticketd_library(sim
  SOURCES audit.cpp clients.cpp clients_requests.cpp command.cpp convergence_checks.cpp disk.cpp
          drills.cpp drills_clients.cpp drills_leader.cpp drills_operators.cpp
          durable_state.cpp election_checks.cpp engine.cpp events.cpp executor.cpp faults.cpp
          file.cpp founding.cpp founding_world.cpp liveness_checks.cpp lock_audit.cpp
          lock_calls.cpp lock_checks.cpp lock_clients.cpp lock_model.cpp minority.cpp network.cpp
          operators.cpp oracle.cpp oracle_disk.cpp parallel.cpp partition.cpp plan.cpp probes.cpp
          process.cpp recovery_check.cpp reference_log.cpp run.cpp scenario.cpp scenario_expect.cpp
          scenario_messages.cpp scenario_nodes.cpp scenario_requests.cpp scenario_run.cpp
          scenario_script.cpp scenario_text.cpp shrink.cpp simulation.cpp snapshots.cpp
          statistics.cpp ticket_model.cpp transport.cpp tree_audit.cpp tree_clients.cpp
  LINKS replica net store ticket tree lock services raft base CLI11::CLI11 spdlog::spdlog)

ticketd_executable(ticketd-sim SOURCES main.cpp LINKS sim)
# The simulator allocates constantly, so it uses jemalloc like ticketd. The sanitizers have their own
# allocator.
if(NOT TICKETD_SANITIZE)
  target_link_libraries(ticketd-sim PRIVATE jemalloc::jemalloc)
endif()
