# Every third-party library. scripts/setup installs them.
include(FindPackageHandleStandardArgs)

# A GCC that was configured for an old glibc, as conda-forge's is, lets condition variables wait by
# the wall clock. A clock that is set back would then delay flushes, checkpoints and lock renewals.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)

find_package(Threads REQUIRED)
find_package(Asio REQUIRED)
find_package(LMDB 0.9 EXACT REQUIRED)  # store/lmdb/pages.cpp knows only this layout of pages
find_package(jemalloc REQUIRED)
find_package(llhttp REQUIRED)
find_package(utf8proc REQUIRED)
find_package(xxHash REQUIRED)
find_package(OpenSSL 3.0 REQUIRED COMPONENTS Crypto SSL)

# Packages with their own CMake configuration, and the names of their Debian packages.
function(ticketd_find_config package debian_package)
  find_package(${package} CONFIG QUIET)
  if(NOT ${package}_FOUND)
    message(FATAL_ERROR "${package} not found: install the Debian package ${debian_package}"
                        " (or run scripts/setup)")
  endif()
  message(STATUS "Found ${package}: ${${package}_DIR} (${${package}_VERSION})")
endfunction()

# Makes imported targets visible outside of this directory.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)
ticketd_find_config(simdjson libsimdjson-dev)
ticketd_find_config(spdlog libspdlog-dev)
ticketd_find_config(nlohmann_json nlohmann-json3-dev)

# Newer versions of clang reject the compile-time format checks of fmt 9 and 10. GCC still does them.
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND fmt_VERSION VERSION_LESS 11)
  target_compile_definitions(spdlog::spdlog INTERFACE FMT_CONSTEVAL=)
endif()

# The program builds without the rest.
find_package(Lua 5.1 EXACT QUIET)
if(NOT LUA_FOUND)
  message(NOTICE "Lua 5.1 not found: building without scripts, which many Redis lock libraries need")
endif()
# Tested scripts use the system's interpreter and only its standard library.
find_program(TICKETD_PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
find_package(CLI11 CONFIG QUIET)  # for the harness and the simulator
find_package(doctest MODULE QUIET)
find_package(rapidcheck MODULE QUIET)
find_package(benchmark CONFIG QUIET)  # for the micro-benchmarks
