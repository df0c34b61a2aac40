# Functions to define the targets of a folder. Headers are included from the root: "raft/node.h".
#
#   ticketd_library(<name> [WARM|COLD] [GROUP <group>] [PARTS <n>] [SLOW_HEADER <file>]
#                   SOURCES <file>... [LINKS <target>...])
#   ticketd_executable(<name> SOURCES <file>... [LINKS <target>...])
#
# Generating code takes most of the compiler's time, so the release build has three levels:
#
#   hot    -O2   the default: the path of a node's requests
#   WARM   -O1   other code that may run for long
#   COLD   -Og   the rest, and the tests
#
# The sources of a library are compiled together, as one file, because they share headers and
# templates. For the same reason, a small library joins a GROUP, which is named after one of its
# libraries. A large one is compiled in PARTS, so that no file takes much more than a minute. Local
# names must be unique within a library or a group. A function with [[gnu::flatten]] inlines all that
# its file defines, so never group its library with a large one that it calls.
#
# A SLOW_HEADER takes longer to compile than the sources that include it. In the preset `dev`, it is
# precompiled, and the sources are compiled one by one.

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

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC inlines the most useful calls first, until a file has grown by this percentage. Its default
  # of 40 mostly goes into paths that seldom run, except in the event loop.
  set(is_asio $<STREQUAL:$<TARGET_PROPERTY:NAME>,third_party_asio>)
  target_compile_options(ticketd_options INTERFACE --param=inline-unit-growth=$<IF:${is_asio},40,5>)
  # GCC collects its garbage at twice this size, in KiB. The default would cost time, and more would
  # cost memory.
  target_compile_options(ticketd_options INTERFACE --param=ggc-min-heapsize=500000)
endif()

# The compiler needs up to 1.5 GB. Without this limit, a machine with many cores and little memory,
# such as Docker's on a laptop, would kill it.
cmake_host_system_information(RESULT memory_mb QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR compilers "${memory_mb} / 1500")
if(compilers EQUAL 0)
  set(compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

set(ticketd_hot_options "")
set(ticketd_warm_options $<$<CONFIG:RelWithDebInfo>:-O1>)
set(ticketd_cold_options $<$<CONFIG:RelWithDebInfo>:-Og>)

# Each level gets precompiled headers, except with ccache, because clones could not share them.
# A build without unity files has none either, so that it shows missing includes.
set(precompiled <algorithm> <charconv> <chrono> <deque> <expected> <filesystem> <format> <functional>
                <map> <memory> <optional> <ranges> <set> <span> <sstream> <string> <unordered_map>
                <variant> <vector>)
if(TICKETD_SANITIZE AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # Without optimization, reading the headers of other libraries is much of the compiler's work.
  list(APPEND precompiled <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/post.hpp>
                          <asio/steady_timer.hpp> <nlohmann/json.hpp>)
  set(precompiled_libraries Asio::Asio)
  # Asio's headers define variables that need its library.
  target_link_libraries(ticketd_options INTERFACE $<LINK_ONLY:Asio::Asio>)
endif()
if(ticketd_is_unity_build AND NOT TICKETD_CCACHE)
  foreach(level hot warm cold)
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
  cmake_parse_arguments(PARSE_ARGV 1 arg "WARM;COLD" "GROUP;PARTS;SLOW_HEADER" "SOURCES;LINKS")
  set(level hot)
  if(arg_WARM)
    set(level warm)
  elseif(arg_COLD)
    set(level cold)
  endif()
  set(library ${name})
  if(arg_GROUP AND TICKETD_SOURCES_PER_FILE EQUAL 0)
    set(library ${arg_GROUP})
  endif()
  if(NOT TARGET ${library})
    add_library(${library} STATIC)
    set_property(GLOBAL APPEND PROPERTY ticketd_${level}_objects $<TARGET_OBJECTS:${library}>)
    if(arg_SLOW_HEADER AND TICKETD_SOURCES_PER_FILE GREATER 1)
      target_precompile_headers(${library} PRIVATE ${arg_SLOW_HEADER})
    else()
      ticketd_compile_as(${level} ${library})
    endif()
  endif()
  if(NOT TARGET ${name})
    add_library(${name} ALIAS ${library})
  endif()
  if(arg_PARTS AND TICKETD_SOURCES_PER_FILE EQUAL 0)
    list(LENGTH arg_SOURCES count)
    math(EXPR per_part "(${count} + ${arg_PARTS} - 1) / ${arg_PARTS}")
    set_target_properties(${library} PROPERTIES UNITY_BUILD_BATCH_SIZE ${per_part})
  endif()
  target_sources(${library} PRIVATE ${arg_SOURCES})
  get_property(members GLOBAL PROPERTY ticketd_members_of_${library})
  set_property(GLOBAL APPEND PROPERTY ticketd_members_of_${library} ${name})
  list(REMOVE_ITEM arg_LINKS ${members})
  target_link_libraries(${library} PRIVATE ticketd_options PUBLIC ${arg_LINKS})
endfunction()

function(ticketd_executable name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ticketd_options ${arg_LINKS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endfunction()
