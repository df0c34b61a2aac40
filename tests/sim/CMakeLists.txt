ticketd_test(sim
  SOURCES audit_test.cpp durable_state_test.cpp election_checks_test.cpp file_test.cpp
          lock_audit_test.cpp oracle_test.cpp parallel_test.cpp partition_test.cpp run_test.cpp
          scenario_test.cpp
  LINKS sim replica net store ticket lock raft base
  LABELS harness)

# Seeds derived from the commit, as many as fit into the time limit. One process only, because other
# tests run at the same time. .ci/run tries more seeds.
set(minutes 0.5)
ticketd_script_test(sim_fresh_seeds
  COMMAND ${TICKETD_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.py $<TARGET_FILE:ticketd-sim>
          fresh 5000 ${minutes} 0 --jobs 1
  DEPENDS ticketd-sim LABELS sim TIMEOUT 400)
ticketd_script_test(sim_founding
  COMMAND ticketd-sim --founding --seeds 1..20000 --minutes ${minutes} --jobs 1 --quiet
  DEPENDS ticketd-sim LABELS sim long TIMEOUT 400)
# Seeds that once found a bug.
if(NOT TICKETD_SANITIZE)
  ticketd_script_test(sim_regression_seeds
    COMMAND ${TICKETD_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.py
            $<TARGET_FILE:ticketd-sim> regression ${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds
    DEPENDS ticketd-sim LABELS sim long TIMEOUT 400)
endif()
ticketd_script_test(sim_usage
  COMMAND ${TICKETD_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.py $<TARGET_FILE:ticketd-sim>
          usage
  DEPENDS ticketd-sim LABELS sim)
ticketd_script_test(sim_planted_bugs_fit
  COMMAND ${TICKETD_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs.py check
  LABELS sim)

# Known bugs of Raft implementations, one scenario each.
ticketd_script_test(sim_scenarios
  COMMAND ${TICKETD_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/scenarios_test.py
          $<TARGET_FILE:ticketd-sim> ${CMAKE_CURRENT_SOURCE_DIR}/scenarios
          ${PROJECT_SOURCE_DIR}/docs/testing.md
  DEPENDS ticketd-sim LABELS sim)
