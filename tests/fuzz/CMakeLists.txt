# Fuzz targets. Normal builds replay their corpora as tests; scripts/fuzz builds them for libFuzzer.
#
#   ticketd_fuzz_target(<name> SOURCES <file>... [LINKS <target>...])
#
# The corpus is in <name>/corpus. The gate replays it only with the address sanitizer.
option(TICKETD_FUZZ "Build the fuzz targets for libFuzzer: needs clang" OFF)

add_library(replay_main OBJECT EXCLUDE_FROM_ALL replay.cpp)
target_compile_options(replay_main PRIVATE ${ticketd_cold_options})
target_link_libraries(replay_main PRIVATE ticketd_options)

function(ticketd_fuzz_target name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  if(TICKETD_FUZZ)
    add_executable(fuzz_${name} ${arg_SOURCES})
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(fuzz_${name} PRIVATE ticketd_options ${arg_LINKS})
    return()
  endif()
  add_executable(replay_${name} ${arg_SOURCES})
  ticketd_compile_as(cold replay_${name})
  target_link_libraries(replay_${name} PRIVATE ticketd_options replay_main ${arg_LINKS})
  ticketd_add_test(fuzz_${name} COMMAND replay_${name} ${CMAKE_CURRENT_SOURCE_DIR}/${name}/corpus
    BUILD_DEPENDS replay_${name} LABELS unit long)
endfunction()

ticketd_fuzz_target(access SOURCES access/access.cpp LINKS access)
ticketd_fuzz_target(batch SOURCES batch/batch.cpp LINKS http series base)
ticketd_fuzz_target(codec SOURCES codec/codec.cpp LINKS net ticket raft base)
ticketd_fuzz_target(config SOURCES config/config.cpp LINKS cli_options)
ticketd_fuzz_target(handshake SOURCES handshake/handshake.cpp LINKS net ticket raft base)
ticketd_fuzz_target(http SOURCES http/request_path.cpp LINKS http ticket base)
ticketd_fuzz_target(journal SOURCES journal/journal.cpp LINKS store ticket raft base)
ticketd_fuzz_target(redis SOURCES redis/requests.cpp LINKS redis lock ticket base)
ticketd_fuzz_target(snapshot SOURCES snapshot/snapshot.cpp LINKS store ticket raft base)
ticketd_fuzz_target(tls SOURCES tls/channel.cpp LINKS tls base)
ticketd_fuzz_target(zookeeper SOURCES zookeeper/requests.cpp LINKS zookeeper tree services base)

# The replay must fail without files, so that a missing corpus is noticed.
if(NOT TICKETD_FUZZ)
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/nothing)
  ticketd_add_test(fuzz_needs_files COMMAND replay_http ${CMAKE_CURRENT_BINARY_DIR}/nothing
    BUILD_DEPENDS replay_http LABELS unit long PROPERTIES WILL_FAIL TRUE)
endif()
