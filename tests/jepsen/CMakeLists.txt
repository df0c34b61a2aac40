ticketd_test(jepsen
  SOURCES availability_test.cpp issued_ids_test.cpp outage_test.cpp run_result_test.cpp
          checker_test.cpp fault_window_test.cpp history_test.cpp http_answer_test.cpp link_test.cpp
          lock_check_test.cpp network_test.cpp node_client_test.cpp node_status_test.cpp
          peer_frames_test.cpp process_test.cpp redis_answer_test.cpp report_test.cpp
          series_batch_check_test.cpp series_check_test.cpp series_protocols_test.cpp
          site_check_test.cpp step_history_test.cpp tree_check_test.cpp tree_session_test.cpp
          workload_test.cpp timestamp_check_test.cpp
  LINKS jepsen base jute rapidcheck::rapidcheck
  LABELS long)

ticketd_python_test(jepsen_command command_test.py ARGUMENTS $<TARGET_FILE:ticketd-jepsen>
  BUILD_DEPENDS ticketd-jepsen LABELS usual)
ticketd_python_test(jepsen_rootless rootless_test.py ARGUMENTS $<TARGET_FILE:test_jepsen>
  BUILD_DEPENDS test_jepsen LABELS long)

ticketd_test(jepsen_cluster
  SOURCES cluster_test.cpp
  LINKS jepsen base
  LABELS long)
target_compile_definitions(test_jepsen_cluster PRIVATE TICKETD_PROGRAM="$<TARGET_FILE:ticketd>")
add_dependencies(test_jepsen_cluster ticketd)

function(jepsen_run_test name label)  # runs the given classes or tests of run_test.py
  ticketd_python_test(${name} run_test.py ARGUMENTS $<TARGET_FILE:ticketd-jepsen> ${ARGN}
    BUILD_DEPENDS ticketd-jepsen ticketd LABELS ${label})
endfunction()
if(TICKETD_SANITIZE)  # two runs are enough to show nodes under faults
  jepsen_run_test(jepsen_run long Run.test_a_run_on_virtual_hosts_with_tls_passes InTurn)
  set_tests_properties(jepsen_run PROPERTIES RUN_SERIAL TRUE)
else()  # these runs have few clients, so another test can run at the same time
  jepsen_run_test(jepsen_run long Run)
  jepsen_run_test(jepsen_run_in_turn long InTurn)
  jepsen_run_test(jepsen_run_short usual Short)
  ticketd_test_needs_a_core(jepsen_run_short)
  jepsen_run_test(jepsen_site_returns usual SiteReturns)
  jepsen_run_test(jepsen_site_returns_long long SiteReturnsInAllWays)
  jepsen_run_test(jepsen_disasters long Disasters)
endif()

add_executable(shim_program shim_program.cpp)
target_link_libraries(shim_program PRIVATE ticketd_options LMDB::LMDB)
ticketd_test(jepsen_shim
  SOURCES shim_test.cpp
  LINKS jepsen base
  LABELS long)
target_compile_definitions(test_jepsen_shim PRIVATE
  TICKETD_SHIM="$<TARGET_FILE:ticketd-shim>" TICKETD_SHIM_PROGRAM="$<TARGET_FILE:shim_program>")
add_dependencies(test_jepsen_shim ticketd-shim shim_program)
