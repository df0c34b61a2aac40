# Tests with real processes, one per file. See README.md.
set(PROCESS_TEST_TIMEOUT_S 300)
# tests stop themselves before that, and print the logs of their nodes
set(PROCESS_TEST_LIMIT_S 280)

# With sanitizers, tests use less load and do not assert durations.
if(TICKETD_SANITIZE)
  set(process_pace TICKETD_TEST_SCALE=0.1 TICKETD_TEST_TIMING=0)
else()
  set(process_pace TICKETD_TEST_SCALE=1 TICKETD_TEST_TIMING=1)
endif()

# ALONE: the test asserts durations or loads the machine, so no other test runs at the same time.
# This does not apply with the address sanitizer, where no durations are asserted. With the thread
# sanitizer, which slows nodes down tenfold, every test runs alone.
function(process_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ALONE" "" "")
  ticketd_script_test(process_${name}
    COMMAND ${TICKETD_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
    DEPENDS ticketd
    LABELS process ${arg_UNPARSED_ARGUMENTS}
    TIMEOUT ${PROCESS_TEST_TIMEOUT_S})
  set(alone ${arg_ALONE})
  if(TICKETD_SANITIZE MATCHES "address")
    set(alone FALSE)
  elseif(TICKETD_SANITIZE)
    set(alone TRUE)
  endif()
  set_tests_properties(process_${name} PROPERTIES RUN_SERIAL ${alone})
  set_property(TEST process_${name} APPEND PROPERTY ENVIRONMENT
    ${process_pace} TICKETD_TEST_LIMIT_S=${PROCESS_TEST_LIMIT_S})
endfunction()

# These are not run with sanitizers, because they test messages, examples, benchmarks, web pages or
# other releases, or limit memory and threads, which sanitizers need. durability and token would
# take minutes, and tests/store, tests/net and process_rights cover the same code.
if(NOT TICKETD_SANITIZE)
  process_test(advice long)
  process_test(environment)
  process_test(bench ALONE long)
  process_test(compare)
  process_test(durability long)
  process_test(examples long)
  process_test(invoices ALONE long)
  process_test(proxies long)
  process_test(token long)
  process_test(upgrade ALONE long)
  process_test(web_page long)
  # With sanitizers, operators would take minutes. The other two preload the shim.
  process_test(operators long)
  process_test(timeouts)
  process_test(writeback)
endif()
process_test(access)
process_test(backup)
process_test(bystanders)
process_test(checker)
process_test(client_renewal)
process_test(client_tls)
process_test(disaster)
process_test(client_tls_load ALONE long)
process_test(cluster)
process_test(command)
process_test(config)
process_test(copy_tree)
process_test(directory)
process_test(disks)
process_test(exactly_once)
process_test(forward)
process_test(http)
process_test(lock)
process_test(lock_command)
process_test(lock_job)
process_test(log)
process_test(mapped_ports)
process_test(membership)
process_test(metrics)
process_test(names)
process_test(openapi)
process_test(peer_tls threads long)
process_test(readme)
process_test(redis)
process_test(redis_locks)
process_test(rights)
process_test(sequences)
process_test(series)
process_test(service)
process_test(service_manager)
process_test(signals)
process_test(status_page long)
process_test(unix_socket)
process_test(zookeeper)
process_test(zookeeper_limits)
# These exercise the event loop, the disk threads and the transport together.
process_test(catchup ALONE threads long)
process_test(failover ALONE threads)
