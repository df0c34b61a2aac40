# The command line, the environment and the configuration file as values; a fuzz target links no more.
ticketd_library(cli_options
  SOURCES command_table.cpp completions.cpp config_file.cpp generated.cpp given.cpp man_pages.cpp
          node_commands.cpp option_table.cpp option_values.cpp options.cpp options_bench.cpp
          options_copy.cpp options_lock.cpp options_node.cpp sources.cpp values.cpp
  LINKS hosts socket_file access ticket lock base)

# All but main() is a library, so that tests can link it.
ticketd_library(cli
  SOURCES backup_file.cpp bench_view.cpp rpc_client.cpp commands.cpp commands_backup.cpp commands_bench.cpp
          commands_client.cpp commands_copy.cpp commands_leave.cpp commands_numbers.cpp commands_recover.cpp
          commands_restore.cpp commands_run.cpp commands_sequences.cpp commands_stopped.cpp console.cpp daemon.cpp
          installed_service.cpp local_node.cpp log_format.cpp member_snapshot.cpp membership.cpp movements.cpp
          newer_data.cpp node_log.cpp number_list.cpp pid_file.cpp progress.cpp proof.cpp reload.cpp table_line.cpp
          commands_lock.cpp commands_unlock.cpp job.cpp job_processes.cpp lock_client.cpp
  LINKS cli_options copy load server status http net tls store raft services ticket lock base spdlog::spdlog nlohmann_json::nlohmann_json)

# Each build asks git for the version. The program's own version() goes before that of base, so that a new
# commit compiles one file and links one program; tests see the project's version.
set(described ${CMAKE_CURRENT_BINARY_DIR}/described_version.cpp)
add_custom_target(described_version
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${described}
          -P ${PROJECT_SOURCE_DIR}/cmake/DescribeVersion.cmake
  BYPRODUCTS ${described} COMMENT "" VERBATIM)
foreach(program ticketd ticketd-portable)
  ticketd_executable(${program} SOURCES main.cpp ${described} LINKS cli)
  add_dependencies(${program} described_version)
  # A node makes and frees many short strings for each entry, which takes a quarter less processor time
  # with it. The sanitizers bring their own.
  if(NOT TICKETD_SANITIZE)
    target_link_libraries(${program} PRIVATE jemalloc::jemalloc)
  endif()
endforeach()
# For package/tarball.cmake, which puts its libraries there. They find each other in the same way, which takes
# the older kind of entry.
set_target_properties(ticketd-portable PROPERTIES
  EXCLUDE_FROM_ALL TRUE
  BUILD_WITH_INSTALL_RPATH TRUE
  INSTALL_RPATH "$ORIGIN/../lib/ticketd"
  LINK_OPTIONS -Wl,--disable-new-dtags)
