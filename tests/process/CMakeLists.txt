# Tests with real processes, one per file. See README.md.

# With sanitizers, tests get more time and use less load.
if(TICKETD_SANITIZE)
  set(pace TICKETD_TEST_SCALE=0.1 TICKETD_TEST_TIMING=0)
else()
  set(pace TICKETD_TEST_SCALE=1 TICKETD_TEST_TIMING=1)
  ticketd_programs_fixture(harness gate ticketd-jepsen)
  ticketd_programs_fixture(benchmarks long ticketd-bare ticketd-allocations)
endif()
ticketd_programs_fixture(process usual ticketd ticketd-shim)

# A test stops itself before its timeout, and prints the logs of its nodes.
ticketd_discover_tests(process TIMEOUT 900 ENVIRONMENT TICKETD_TEST_LIMIT_S=880 ${pace})
