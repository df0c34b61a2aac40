# The fault-injection harness. All but main() is a library, so that tests can link it.
ticketd_library(jepsen COLD PARTS 2
  SOURCES availability.cpp blocking_client.cpp clients.cpp command.cpp plugin.cpp run.cpp
          run_result.cpp stream.cpp
          cluster/cluster.cpp cluster/host_namespace.cpp cluster/link.cpp cluster/network.cpp
          cluster/node_shim.cpp cluster/node_status.cpp cluster/power_cut.cpp cluster/process.cpp
          cluster/router.cpp cluster/security.cpp
          history/edn_writer.cpp history/event.cpp history/event_parser.cpp history/fault_times.cpp
          history/fault_window.cpp history/history.cpp history/history_file.cpp history/names.cpp
          history/outage.cpp history/recorder.cpp history/step.cpp history/step_history.cpp
          history/step_recorder.cpp
          lock/check.cpp lock/plugin.cpp lock/protocol.cpp lock/workload.cpp
          nemesis/choose.cpp nemesis/damage_nemesis.cpp nemesis/log_nemesis.cpp
          nemesis/machine_nemeses.cpp nemesis/nemesis.cpp nemesis/peer_frames.cpp
          nemesis/snapshot_nemesis.cpp nemesis/voter_nemesis.cpp
          report/headline.cpp report/report_charts.cpp report/report_data.cpp
          report/report_page.cpp report/run_facts.cpp
          series/batch_check.cpp series/check.cpp series/evidence.cpp series/history.cpp
          series/operations.cpp series/plugin.cpp series/protocols.cpp series/site_check.cpp
          series/site_clients.cpp series/workload.cpp
          ticket/check.cpp ticket/clients.cpp ticket/commands.cpp ticket/connection.cpp
          ticket/cross_check.cpp ticket/fast_checker.cpp ticket/general_checker.cpp
          ticket/http_answer.cpp ticket/node_client.cpp ticket/plugin.cpp ticket/redis_answer.cpp
          ticket/requests.cpp ticket/state_set.cpp ticket/workload.cpp
          timestamp/check.cpp timestamp/plugin.cpp timestamp/protocols.cpp timestamp/workload.cpp
          tree/check.cpp tree/clients.cpp tree/copy_client.cpp tree/data_checker.cpp
          tree/lock_checker.cpp tree/lock_client.cpp tree/message.cpp tree/order_checker.cpp
          tree/order_client.cpp tree/plugin.cpp tree/presence_checker.cpp tree/session.cpp
          tree/session_checker.cpp tree/watch_checker.cpp tree/workload.cpp
  LINKS base protocol_clients jute tls Asio::Asio CLI11::CLI11 nlohmann_json::nlohmann_json Threads::Threads)

# GCC reports a mismatched new and delete if it inlines only one of the two functions that allocate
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
# With _FORTIFY_SOURCE, the headers define open() and pread() themselves.
target_compile_options(ticketd-shim PRIVATE "SHELL:-U _FORTIFY_SOURCE")
target_link_options(ticketd-shim PRIVATE -fno-sanitize=all)
target_link_libraries(ticketd-shim PRIVATE ticketd_options ${CMAKE_DL_LIBS})
set_target_properties(ticketd-shim PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
