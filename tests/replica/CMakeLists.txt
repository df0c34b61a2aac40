ticketd_library(replica_fixture COLD SOURCES cluster.cpp fake_transport.cpp fakes.cpp
  LINKS replica recovery spdlog::spdlog)
ticketd_library(sites_fixture COLD SOURCES keep_run.cpp sites.cpp LINKS replica_fixture)

ticketd_test(replica_recovery GROUP recovery
  SOURCES recovery_history_test.cpp recovery_test.cpp restoration_test.cpp
  LINKS recovery store_fixture store)

ticketd_test(replica SLOW_CASES
  SOURCES backups_test.cpp callers_test.cpp cluster_traffic_test.cpp entry_latency_test.cpp duplicate_filter_test.cpp
          forwarder_test.cpp founding_test.cpp member_book_test.cpp replica_await_test.cpp replica_formats_test.cpp replica_founding_test.cpp
          replica_leader_calls_test.cpp replica_locks_test.cpp replica_members_test.cpp replica_operations_test.cpp replica_sequences_test.cpp
          replica_disk_reads_test.cpp replica_test.cpp replica_groups_test.cpp round_trips_test.cpp space_advice_test.cpp
          applier_test.cpp distance_test.cpp handover_test.cpp link_trial_test.cpp
          replica_batches_test.cpp search_test.cpp
          debug_log_test.cpp preconditions_test.cpp
          health_test.cpp reply_conversion_test.cpp slots_test.cpp standing_test.cpp verifier_test.cpp
          replica_timestamps_test.cpp agenda_test.cpp
  LINKS replica_fixture)

ticketd_test(replica_models GROUP recovery COSTLY
  SOURCES conditions_model_test.cpp limits_model_test.cpp waiting_model_test.cpp
  LINKS replica_fixture)

ticketd_test(replica_fence GROUP fence SOURCES fence_test.cpp fenced_clients_test.cpp keep_test.cpp
  LINKS sites_fixture)

ticketd_test(replica_two_clusters GROUP fence COSTLY
  SOURCES two_clusters_ledger.cpp two_clusters_race.cpp two_clusters_test.cpp
  LINKS sites_fixture)
if(NOT TICKETD_SANITIZE)  # with a sanitizer, these seeds would take hours
  ticketd_add_test(replica_two_clusters_long LABELS long TIMEOUT 7200
    BUILD_DEPENDS test_replica_two_clusters ENVIRONMENT TICKETD_RACES=5000
    COMMAND ${CMAKE_CURRENT_BINARY_DIR}/test_replica_two_clusters)
endif()
