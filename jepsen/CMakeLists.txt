# The fault-injection harness. All but main() is a library, so that tests can link it.
ticketd_library(jepsen
  SOURCES check.cpp choose.cpp clients.cpp cluster.cpp command.cpp connection.cpp cross_check.cpp edn_writer.cpp event.cpp event_parser.cpp
          fast_checker.cpp fault_window.cpp general_checker.cpp history.cpp history_file.cpp host_namespace.cpp
          http_answer.cpp link.cpp log_nemesis.cpp machine_nemeses.cpp names.cpp nemesis.cpp network.cpp node_client.cpp node_shim.cpp
          node_status.cpp peer_frames.cpp power_cut.cpp process.cpp recorder.cpp redis_answer.cpp
          report_charts.cpp report_data.cpp report_page.cpp requests.cpp router.cpp run.cpp run_facts.cpp security.cpp snapshot_nemesis.cpp state_set.cpp stream.cpp
          voter_nemesis.cpp workload.cpp
          lock/check.cpp lock/http_client.cpp lock/workload.cpp
          tree/check.cpp tree/clients.cpp tree/copy_client.cpp tree/data_checker.cpp tree/fault_times.cpp tree/history.cpp
          tree/lock_checker.cpp tree/lock_client.cpp tree/message.cpp
          tree/order_checker.cpp tree/order_client.cpp tree/presence_checker.cpp
          tree/recorder.cpp tree/session.cpp tree/session_checker.cpp
          tree/step.cpp
          tree/watch_checker.cpp tree/workload.cpp
  LINKS base client jute tls Asio::Asio CLI11::CLI11 nlohmann_json::nlohmann_json Threads::Threads)

# GCC 12 reports a mismatched new and delete if it inlines only one of the two functions that allocate
# and free an Asio coroutine. In a unity build, it also warns about local types in a coroutine.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(jepsen PUBLIC -Wno-mismatched-new-delete -Wno-subobject-linkage)
endif()

ticketd_executable(ticketd-jepsen SOURCES main.cpp LINKS jepsen)
add_dependencies(ticketd-jepsen ticketd-shim)

# The library that nodes preload. It is loaded before the sanitizers, so it must not use any of them.
add_library(ticketd-shim MODULE shim/clock_calls.cpp shim/disk.cpp shim/disk_calls.cpp
                                shim/undo_log.cpp)
target_compile_options(ticketd-shim PRIVATE -fno-sanitize=all -fno-exceptions -fno-rtti)
target_link_options(ticketd-shim PRIVATE -fno-sanitize=all)
target_link_libraries(ticketd-shim PRIVATE ticketd_options ${CMAKE_DL_LIBS})
set_target_properties(ticketd-shim PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
