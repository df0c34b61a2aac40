# The simulator. Everything except main() is a library, so that tests can link it.
ticketd_library(sim WARM PARTS 3
  SOURCES calls.cpp command.cpp events.cpp parallel.cpp plan.cpp run.cpp shrink.cpp simulation.cpp
          statistics.cpp workload.cpp
          checks/availability_checks.cpp checks/convergence_checks.cpp checks/election_checks.cpp
          checks/liveness_checks.cpp checks/oracle.cpp checks/oracle_disk.cpp checks/probes.cpp
          checks/recovery_check.cpp checks/reference_log.cpp checks/refusal_checks.cpp
          checks/totals_checks.cpp checks/upgrade_checks.cpp
          faults/drills.cpp faults/drills_conditions.cpp faults/drills_leader.cpp
          faults/drills_machines.cpp faults/drills_networks.cpp
          faults/drills_operators.cpp faults/faults.cpp faults/faults_data_rot.cpp
          faults/faults_networks.cpp faults/minority.cpp faults/operators.cpp faults/partition.cpp
          founding/founding.cpp founding/founding_world.cpp
          lock/lock_audit.cpp lock/lock_calls.cpp lock/lock_checks.cpp lock/lock_clients.cpp
          lock/lock_drills.cpp lock/lock_request_kinds.cpp lock/lock_workload.cpp
          node/disk.cpp node/durable_state.cpp node/engine.cpp node/executor.cpp node/file.cpp
          node/network.cpp node/network_delivery.cpp node/network_streams.cpp node/process.cpp
          node/snapshots.cpp node/transport.cpp
          script/scenario.cpp script/scenario_expect.cpp script/scenario_messages.cpp
          script/scenario_nodes.cpp script/scenario_requests.cpp script/scenario_run.cpp
          script/scenario_script.cpp script/scenario_text.cpp
          series/series_audit.cpp series/series_recovery.cpp series/series_requests.cpp
          series/series_workload.cpp
          ticket/audit.cpp ticket/clients.cpp ticket/clients_answers.cpp ticket/clients_requests.cpp
          ticket/ticket_request_kinds.cpp
          timestamp/timestamp_audit.cpp timestamp/timestamp_workload.cpp
          tree/tree_clients.cpp tree/tree_clients_reads.cpp tree/tree_clients_writes.cpp
          tree/tree_drills.cpp tree/tree_request_kinds.cpp tree/tree_workload.cpp
  LINKS models replica recovery net store ticket timestamp tree lock series services raft base
        CLI11::CLI11 spdlog::spdlog)
# One model for each service. tests/services uses them too.
ticketd_library(models WARM
  SOURCES lock/lock_model.cpp series/number_texts.cpp series/one_series_batches.cpp
          series/one_series_closings.cpp series/one_series_replacements.cpp
          series/one_series_definitions.cpp
          series/one_series_insertions.cpp series/one_series_model.cpp series/series_model.cpp
          ticket/ticket_model.cpp tree/tree_audit.cpp tree/tree_model.cpp tree/watch_model.cpp
          difference.cpp
  LINKS series tree)

ticketd_executable(ticketd-sim SOURCES main.cpp LINKS sim)
# The simulator allocates constantly, so it uses jemalloc like ticketd. The sanitizers have their own
# allocator.
if(NOT TICKETD_SANITIZE)
  target_link_libraries(ticketd-sim PRIVATE jemalloc::jemalloc)
endif()

# With the address sanitizer, this takes up to ten minutes.
ticketd_test(sim TIMEOUT 1500
  SOURCES unit/audit_test.cpp unit/calls_test.cpp unit/damaged_disk_test.cpp
          unit/durable_state_test.cpp unit/election_checks_test.cpp unit/file_test.cpp
          unit/lock_audit_test.cpp unit/oracle_test.cpp unit/parallel_test.cpp
          unit/partition_test.cpp unit/run_test.cpp unit/scenario_test.cpp
          unit/series_audit_test.cpp unit/timestamp_audit_test.cpp unit/tree_model_test.cpp
  LINKS sim replica net store ticket lock series raft base
  LABELS long)
ticketd_test_needs_a_core(sim)

function(seeds_test name)  # arguments of seeds_test.py, options
  ticketd_python_test(sim_${name} seeds_test.py BUILD_DEPENDS ticketd-sim
    ARGUMENTS $<TARGET_FILE:ticketd-sim> ${ARGN})
endfunction()

seeds_test(usage usage LABELS usual)
set(mixes ${CMAKE_CURRENT_SOURCE_DIR}/mixes)
if(TICKETD_SANITIZE)
  seeds_test(seeds seeds 2 0)
  seeds_test(mixes mixes ${mixes} 1 0)
  seeds_test(founding founding 500 LABELS long)
else()
  seeds_test(seeds seeds 8 0 LABELS usual seeded)
  seeds_test(mixes mixes ${mixes} 3 0 LABELS usual seeded)
  seeds_test(more_seeds seeds 20 8 LABELS long seeded)
  seeds_test(more_mixes mixes ${mixes} 15 3 LABELS long seeded)
  seeds_test(founding founding 20000 LABELS long seeded)
  # Seeds that once found a bug.
  seeds_test(regression_seeds regression ${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds LABELS long)
endif()
ticketd_python_test(sim_no_queue_escapes holds_nothing_test.py LABELS usual)
ticketd_python_test(sim_planted_bugs_fit planted_bugs.py ARGUMENTS check LABELS usual)
ticketd_python_test(sim_planted_bugs planted_bugs_test.py)

# Known bugs of Raft implementations, one scenario each.
ticketd_python_test(sim_scenarios scenarios_test.py
  ARGUMENTS $<TARGET_FILE:ticketd-sim> ${CMAKE_CURRENT_SOURCE_DIR}/scenarios
            ${PROJECT_SOURCE_DIR}/docs/internals/testing.md
  BUILD_DEPENDS ticketd-sim LABELS usual)
