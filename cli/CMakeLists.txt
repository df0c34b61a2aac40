# The command line, the environment and the configuration file as values; a fuzz target links no more.
ticketd_library(cli_options COLD
  SOURCES options/command_table.cpp options/completions.cpp options/config_file.cpp
          options/given.cpp options/go_start_line.cpp
          options/help.cpp options/man_pages.cpp options/option_sources.cpp
          options/option_table.cpp options/option_values.cpp options/options.cpp
          options/options_bench.cpp options/options_copy.cpp options/options_lock.cpp
          options/options_node.cpp options/options_series.cpp options/package_files.cpp
          options/protection.cpp options/suggested_commands.cpp options/values.cpp
  LINKS hosts socket_file access ticket lock series base)

ticketd_library(cli_console COLD GROUP cli_options
  SOURCES console.cpp log_format.cpp progress.cpp secrets.cpp
  LINKS cli_options access tls base spdlog::spdlog)

add_subdirectory(lists)

# Calls nodes, and compares lists with registers, which may have millions of lines.
ticketd_library(cli_calls WARM GROUP lists
  SOURCES rpc/credentials.cpp rpc/local_node.cpp rpc/member_snapshot.cpp rpc/membership.cpp
          rpc/rpc_client.cpp series/commands_check.cpp series/commands_close.cpp
          series/commands_continue.cpp series/commands_resume.cpp series/commands_series.cpp
          series/commands_take.cpp series/comparison.cpp series/doubts.cpp series/execution.cpp
          series/json_report.cpp series/line_sender.cpp series/list_doubts.cpp
          series/number_ranges.cpp series/pipeline.cpp series/plan.cpp series/plan_text.cpp
          series/recovery_advice.cpp series/register_reader.cpp series/replacement.cpp
          series/series_client.cpp series/skipped_lines.cpp series/survey.cpp
  LINKS cli_options cli_console lists server net tls series base)
# All but main() is a library, so that tests can link it.
ticketd_library(cli COLD
  SOURCES commands/backup_file.cpp commands/bench_view.cpp commands/commands.cpp
          commands/commands_backup.cpp commands/commands_bench.cpp commands/commands_client.cpp
          commands/commands_copy.cpp commands/commands_drop_verify.cpp
          commands/commands_export_import.cpp commands/commands_found.cpp commands/commands_keep.cpp
          commands/commands_leave.cpp commands/commands_recover.cpp commands/commands_restore.cpp
          commands/second_cluster.cpp
          commands/commands_run.cpp commands/commands_sequences.cpp commands/foreign_data.cpp
          commands/keep_preview.cpp commands/newer_data.cpp commands/recovery_preview.cpp commands/redis_contact.cpp
          daemon/daemon.cpp daemon/node_log.cpp daemon/pid_file.cpp daemon/reload.cpp
          lock/commands_lock.cpp lock/commands_unlock.cpp lock/job.cpp lock/job_processes.cpp
          lock/lock_client.cpp options/installed_service.cpp
  LINKS cli_calls cli_options cli_console lists copy load protocol_clients server status net tls store raft services
        ticket timestamp lock series base spdlog::spdlog)

# Each build asks git for the version. The program's own version() goes before that of base, so that a new
# commit compiles one file and links one program; tests see the project's version.
set(described ${CMAKE_CURRENT_BINARY_DIR}/described_version.cpp)
add_custom_target(described_version
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${described}
          -P ${PROJECT_SOURCE_DIR}/cmake/DescribeVersion.cmake
  BYPRODUCTS ${described} COMMENT "" VERBATIM)
# Libraries share inline functions and templates, and the linker takes the first copy of each. So the
# most optimized objects go first.
get_property(hot GLOBAL PROPERTY ticketd_hot_objects)
get_property(warm GLOBAL PROPERTY ticketd_warm_objects)
foreach(program ticketd ticketd-portable)
  ticketd_executable(${program} SOURCES ${hot} ${warm} main.cpp ${described} LINKS cli)
  add_dependencies(${program} described_version)
  # A node makes and frees many short strings for each entry, which takes a quarter less processor time
  # with it. The sanitizers bring their own.
  if(NOT TICKETD_SANITIZE)
    target_link_libraries(${program} PRIVATE jemalloc::jemalloc)
  endif()
  # CPack names the debug symbols by the build ID, which only some builds of GCC add by default.
  target_link_options(${program} PRIVATE LINKER:--build-id)
endforeach()
# For package/tarball.cmake, which puts its libraries there. They find each other in the same way, which takes
# the older kind of entry.
set_target_properties(ticketd-portable PROPERTIES
  EXCLUDE_FROM_ALL TRUE
  BUILD_WITH_INSTALL_RPATH TRUE
  INSTALL_RPATH "$ORIGIN/../lib/ticketd")
target_link_options(ticketd-portable PRIVATE LINKER:--disable-new-dtags)
