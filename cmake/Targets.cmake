# Functions to define the targets of a folder. Headers are included from the root: "raft/node.h".
#
#   ticketd_library(<folder> SOURCES <file>... [LINKS <target>...])
#   ticketd_executable(<name> SOURCES <file>... [LINKS <target>...])
#   ticketd_test(<folder> SOURCES <file>... [LINKS <target>...] [LABELS <label>...] [TIMEOUT <s>])
#   ticketd_script_test(<name> COMMAND <argument>... [DEPENDS <target>...] [LABELS <label>...]
#                       [TIMEOUT <s>])
#
# A test has its folder's name as a label. Give it more labels if they apply:
#
#   long      `scripts/test` runs it only with --all
#   harness   it needs the simulator or ticketd-jepsen, which take long to compile
#   threads   it also runs with the thread sanitizer
#   once      it is a script that --all runs only with the address sanitizer
#
# Tests that need no real nodes, simulator, disk or linters get the label "quick". Two more labels
# choose the builds for `scripts/test --all`, so that each test runs, but is compiled only once:
#
#   memory      with the address sanitizer: all tests except "long" and "harness"
#   optimized   in the release build: those two kinds, and all scripts except "once"
#
# With TICKETD_UNITY_BUILD, each library and each test program is compiled as one file, because most
# of the compiler's time goes into headers and their templates. So local names must be unique within
# a target.

set(TICKETD_TEST_TIMEOUT_S 180)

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
  # GCC 12 wrongly warns about overlapping copies in std::string (GCC bug 105651), and about
  # uninitialized variables in inactive alternatives of a std::variant.
  target_compile_options(ticketd_options INTERFACE -Wno-restrict -Wno-maybe-uninitialized)
  # The sanitizers do not check alignment.
  target_compile_options(ticketd_options INTERFACE -Wcast-align=strict)
else()
  # A current clang warns about macros of doctest and templates of GCC 12's library. In a unity
  # build, it also reports names that shadow those of other files.
  target_compile_options(ticketd_options INTERFACE -Wno-unknown-warning-option -Wno-c2y-extensions
                                                   -Wno-deprecated-declarations -Wno-shadow)
endif()
target_include_directories(ticketd_options INTERFACE ${PROJECT_SOURCE_DIR})
target_link_libraries(ticketd_options INTERFACE Threads::Threads)

# The target <label>_tests builds the tests with that label, and the programs that they start.
set(ticketd_selections quick threads memory optimized)
foreach(label IN LISTS ticketd_selections)
  add_custom_target(${label}_tests)
endforeach()

option(TICKETD_UNITY_BUILD "Compile the sources of each target as one file" ON)
set(ticketd_properties UNITY_BUILD ${TICKETD_UNITY_BUILD} UNITY_BUILD_BATCH_SIZE 0)

# Without optimization, reading the headers of other libraries is much of the compiler's work.
if(TICKETD_SANITIZE AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  file(CONFIGURE OUTPUT third_party/headers.cpp CONTENT "")
  add_library(third_party_headers OBJECT ${PROJECT_BINARY_DIR}/third_party/headers.cpp)
  target_link_libraries(third_party_headers PRIVATE ticketd_options Asio::Asio spdlog::spdlog)
  target_precompile_headers(third_party_headers PRIVATE
    <algorithm> <charconv> <deque> <filesystem> <fstream> <map> <set> <span> <variant>
    <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/post.hpp> <asio/steady_timer.hpp>
    <nlohmann/json.hpp> <spdlog/spdlog.h>)
  # Asio's headers define variables that need its library.
  target_link_libraries(ticketd_options INTERFACE $<LINK_ONLY:Asio::Asio>)
  list(APPEND ticketd_properties PRECOMPILE_HEADERS_REUSE_FROM third_party_headers)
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

function(ticketd_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_library(${name} STATIC ${arg_SOURCES})
  set_target_properties(${name} PROPERTIES ${ticketd_properties})
  target_link_libraries(${name} PRIVATE ticketd_options PUBLIC ${arg_LINKS})
endfunction()

function(ticketd_executable name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINKS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ticketd_options ${arg_LINKS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  add_dependencies(optimized_tests ${name})
endfunction()

function(ticketd_test folder)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "SOURCES;LINKS;LABELS")
  set(name test_${folder})
  add_executable(${name} ${arg_SOURCES})
  set_target_properties(${name} PROPERTIES ${ticketd_properties})
  target_link_libraries(${name} PRIVATE ticketd_options test_main doctest::doctest ${arg_LINKS})
  # Optimizing the code of the tests themselves would take far longer than running it.
  target_compile_options(${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-Og>)
  add_test(NAME ${folder} COMMAND ${name})
  ticketd_test_properties(${folder} "${folder};${arg_LABELS}" "${arg_TIMEOUT}" "${name}")
endfunction()

function(ticketd_script_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "COMMAND;DEPENDS;LABELS")
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  # Set for all tests, because cli/ may be configured later.
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "TICKETD=${PROJECT_BINARY_DIR}/ticketd")
  if(NOT "once" IN_LIST arg_LABELS)
    list(APPEND arg_LABELS optimized)
  endif()
  ticketd_test_properties(${name} "${arg_LABELS}" "${arg_TIMEOUT}" "${arg_DEPENDS}")
endfunction()

function(ticketd_test_properties name labels timeout_s targets)
  if(NOT timeout_s)
    set(timeout_s ${TICKETD_TEST_TIMEOUT_S})
  endif()
  set(slow ${labels})
  list(FILTER slow INCLUDE REGEX "^(process|jepsen|sim|store|tools)$")
  if(NOT slow)
    list(APPEND labels quick)
  endif()
  if("long" IN_LIST labels OR "harness" IN_LIST labels)
    list(APPEND labels optimized)
  else()
    list(APPEND labels memory)
  endif()
  list(REMOVE_DUPLICATES labels)
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout_s})
  foreach(label IN LISTS ticketd_selections)
    if("${label}" IN_LIST labels AND targets)
      add_dependencies(${label}_tests ${targets})
    endif()
  endforeach()
endfunction()
