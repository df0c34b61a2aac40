# Functions to define the targets of a folder. Headers are included from the root: "raft/node.h".
#
#   ticketd_library(<folder> [COLD|TEST] [SLOW_HEADER <file>] SOURCES <file>... [LINKS <target>...])
#   ticketd_executable(<name> SOURCES <file>... [LINKS <target>...])
#
# A COLD library is not on the path of a node's requests. It is optimized less, to compile faster.
# A TEST library is no part of ticketd, and is optimized as little as the tests.
# A SLOW_HEADER takes longer to compile than the sources that include it. In the preset `dev`, it is
# precompiled, and the sources are compiled one by one.
#
# The sources of a target are compiled together, as one file, because most of the compiler's time
# goes into headers and their templates. So local names must be unique within a target.

# Profile-guided and link-time optimization are off. They gain about a tenth, but the program would
# have to be built twice.
add_library(ticketd_options INTERFACE)
target_compile_options(
  ticketd_options
  INTERFACE -Wall
            -Wextra
            -Wpedantic
            -Wshadow
            -Wconversion
            -Wsign-conversion
            -Wnon-virtual-dtor
            -Wold-style-cast
            -Wredundant-decls
            # Messages contain relative paths such as "raft/node.cpp".
            -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC wrongly warns about inactive alternatives of a std::variant, and about inlined strings.
  target_compile_options(ticketd_options INTERFACE -Wno-maybe-uninitialized -Wno-array-bounds
                                                   -Wno-stringop-overflow -Wno-stringop-overread)
  # The sanitizers do not check alignment.
  target_compile_options(ticketd_options INTERFACE -Wcast-align=strict)
else()
  # Clang warns about macros of doctest and templates of fmt. In a unity build, it also reports
  # names that shadow those of other files.
  target_compile_options(ticketd_options INTERFACE -Wno-unknown-warning-option -Wno-c2y-extensions
                                                   -Wno-deprecated-declarations -Wno-shadow)
endif()
target_include_directories(ticketd_options INTERFACE ${PROJECT_SOURCE_DIR})
target_link_libraries(ticketd_options INTERFACE Threads::Threads)

set(TICKETD_SOURCES_PER_FILE 0 CACHE STRING "How many sources are compiled as one file; 0 for all")
string(COMPARE NOTEQUAL ${TICKETD_SOURCES_PER_FILE} 1 ticketd_is_unity_build)

# A build in small parts is for quick rebuilds, of which the default linker would take 3 s.
if(TICKETD_SOURCES_PER_FILE GREATER 1)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=lld TICKETD_HAS_LLD)
  if(TICKETD_HAS_LLD)
    add_link_options(-fuse-ld=lld)
  endif()
endif()

# The compiler needs up to 1.4 GB for a library. Without this limit, a machine with many cores and
# little memory, such as Docker's on a laptop, would kill it.
cmake_host_system_information(RESULT memory_mb QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR compilers "${memory_mb} / 1500")
if(compilers EQUAL 0)
  set(compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

# GCC is faster if it rarely collects its garbage, but may then need 2 GiB per core.
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR plenty_mb "${cores} * 3000")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND memory_mb GREATER plenty_mb)
  target_compile_options(ticketd_options INTERFACE --param=ggc-min-heapsize=2000000)
endif()

# The release build has three levels of optimization. Optimizing the code of the tests themselves
# would take far longer than running it. Line numbers would take another tenth.
set(ticketd_hot_options "")
set(ticketd_cold_options $<$<CONFIG:RelWithDebInfo>:-O1>)
set(ticketd_test_options $<$<CONFIG:RelWithDebInfo>:-Og> $<$<CONFIG:RelWithDebInfo>:-g0>)

# Each level gets precompiled headers, except with ccache, because clones could not share them.
# A build without unity files has none either, so that it shows missing includes.
set(precompiled <algorithm> <charconv> <chrono> <deque> <filesystem> <functional> <map> <memory>
                <optional> <set> <span> <sstream> <string> <unordered_map> <variant> <vector>)
if(TICKETD_SANITIZE AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # Without optimization, reading the headers of other libraries is much of the compiler's work.
  list(APPEND precompiled <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/post.hpp>
                          <asio/steady_timer.hpp> <nlohmann/json.hpp> <spdlog/spdlog.h>)
  set(precompiled_libraries Asio::Asio spdlog::spdlog)
  # Asio's headers define variables that need its library.
  target_link_libraries(ticketd_options INTERFACE $<LINK_ONLY:Asio::Asio>)
endif()
if(ticketd_is_unity_build AND NOT TICKETD_CCACHE)
  foreach(level hot cold test)
    set(empty ${PROJECT_BINARY_DIR}/third_party/${level}_headers.cpp)
    file(CONFIGURE OUTPUT ${empty} CONTENT "")
    add_library(${level}_headers OBJECT EXCLUDE_FROM_ALL ${empty})
    target_compile_options(${level}_headers PRIVATE ${ticketd_${level}_options})
    target_link_libraries(${level}_headers PRIVATE ticketd_options ${precompiled_libraries})
    target_precompile_headers(${level}_headers PRIVATE ${precompiled})
  endforeach()
endif()

function(ticketd_compile_as level target)
  target_compile_options(${target} PRIVATE ${ticketd_${level}_options})
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${ticketd_is_unity_build}
                                             UNITY_BUILD_BATCH_SIZE ${TICKETD_SOURCES_PER_FILE})
  if(TARGET ${level}_headers)
    target_precompile_headers(${target} REUSE_FROM ${level}_headers)
  endif()
endfunction()

if(NOT Asio::Asio IN_LIST precompiled_libraries)  # it cannot depend on itself
  ticketd_compile_as(hot third_party_asio)
  target_link_libraries(third_party_asio PRIVATE ticketd_options)
endif()

function(ticketd_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "COLD;TEST" "SLOW_HEADER" "SOURCES;LINKS")
  add_library(${name} STATIC ${arg_SOURCES})
  if(arg_SLOW_HEADER AND TICKETD_SOURCES_PER_FILE GREATER 1)
    target_precompile_headers(${name} PRIVATE ${arg_SLOW_HEADER})
  elseif(arg_COLD)
    ticketd_compile_as(cold ${name})
  elseif(arg_TEST)
    ticketd_compile_as(test ${name})
  else()
    ticketd_compile_as(hot ${name})
  endif()
  target_link_libraries(${name} PRIVATE ticketd_options PUBLIC ${arg_LINKS})
endfunction()

function(ticketd_executable name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ticketd_options ${arg_LINKS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endfunction()
