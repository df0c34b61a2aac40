cmake_minimum_required(VERSION 4.4)
project(ticketd VERSION 3.0.0 LANGUAGES C CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "GCC ${CMAKE_CXX_COMPILER_VERSION} is too old: ticketd needs GCC 16. "
                      "See \"Build tools\" in docs/operating/installing.md")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and scanned sources cannot be compiled together
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_TEST_BUILD_DEPENDS ON)  # the target test_prep/NAME builds what the test NAME runs
list(PREPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)

include(CompilerCache)

include(Sanitizers)
include(Hardening)
include(Runtime)
include(Dependencies)
include(Targets)
enable_testing()

# Each subfolder of services/ builds a library of the same name.
file(GLOB service_folders RELATIVE ${PROJECT_SOURCE_DIR} services/*/CMakeLists.txt)
list(TRANSFORM service_folders REPLACE "/CMakeLists.txt" "")
list(TRANSFORM service_folders REPLACE "services/" "" OUTPUT_VARIABLE service_libraries)

# From bottom to top: a folder links only folders that are listed before it. tests/lint has the
# exact rules.
foreach(folder base base/metrics net/access net/tls net/io raft services ${service_folders} store net http redis zookeeper/jute cli/protocol_clients zookeeper replica server/status server/register server cli/load cli/copy cli package bench)
  if(EXISTS ${PROJECT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
if(CLI11_FOUND)
  add_subdirectory(jepsen)
else()
  message(STATUS "No ticketd-jepsen: it needs CLI11 (run scripts/setup)")
endif()
if(CLI11_FOUND AND doctest_FOUND AND rapidcheck_FOUND AND LUA_FOUND AND TICKETD_PYTHON3)
  add_subdirectory(tests)
else()
  set(why "No tests: they need CLI11, doctest, RapidCheck, Lua and Python 3 (run scripts/setup)")
  message(STATUS ${why})
  add_test(NAME packages_are_missing COMMAND sh -c "echo '${why}'; false")
endif()
