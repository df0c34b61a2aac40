# Functions to define tests.
#
#   ticketd_add_test(<name> COMMAND <argument>... <options>)
#   ticketd_python_test(<name> <file> [ARGUMENTS <argument>...] <options>)
#   ticketd_test(<name> [SLOW_CASES] [COSTLY] [GROUP <group>] SOURCES <file>... [LINKS <target>...]
#                <options>)
#   ticketd_discover_tests(<prefix> TIMEOUT <s> [ENVIRONMENT <name=value>...])
#   ticketd_programs_fixture(<name> <tier> <target>...)
#
#   <options>: [BUILD_DEPENDS <target>...] [LABELS <label>...] [TIMEOUT <s>]
#              [ENVIRONMENT <name=value>...] [PROPERTIES <name> <value>...]
#
# ticketd_test() builds the program test_<name>. With SLOW_CASES and a sanitizer, the cases in
# doctest's suite "slow" are a second test, <name>_slow. Tests that use the same headers form a GROUP.
# A build that compiles whole targets as one file gives a group one program, and test_<name> is then
# a script that runs a part of it. So local names must be unique within a group.
#
# ticketd_discover_tests() runs each *_test.py of the folder. tests/list_tests.py reads their labels.
# They need the programs of the fixture <prefix>, and of each fixture that their labels name.
#
# Each test has one of three labels, its tier. docs/internals/testing.md says how to choose.
#
#   usual     plain scripts/test runs it
#   gate      the default: .ci/run runs it
#   long      only `scripts/test --all` runs it
#
# These labels add further runs:
#
#   threads   --all repeats it with the thread sanitizer
#   unit      .ci/run runs it with the address sanitizer. Each ticketd_test() that is not long has it.
#             With a sanitizer, slow cases lack it, and so do tests that are COSTLY to build or run
#   seeded    scripts/search gives it new seeds. Each test whose source asks for a seed has it

set(ticketd_test_keywords BUILD_DEPENDS LABELS TIMEOUT ENVIRONMENT PROPERTIES)
set(ticketd_test_environment TICKETD=${PROJECT_BINARY_DIR}/ticketd PYTHONHASHSEED=1)
if(TICKETD_SANITIZE MATCHES "thread")
  list(APPEND ticketd_test_environment RC_PARAMS=max_success=25)
endif()
set(ticketd_asks_for_a_seed "test_seed|seeded_random|rc::check")

# These targets build what the tests of a tier run.
foreach(tier usual gate long)
  add_custom_target(${tier}_programs)
endforeach()
add_dependencies(gate_programs usual_programs)

# Sets `tier` to the tier among the labels.
function(ticketd_find_tier)
  set(tiers gate ${ARGN})
  list(FILTER tiers INCLUDE REGEX "^(usual|gate|long)$")
  list(GET tiers -1 tier)
  return(PROPAGATE tier)
endfunction()

# Sets `seeded` to that label if one of the files asks for a seed.
function(ticketd_find_seeded)
  set(seeded "")
  foreach(file IN LISTS ARGN)
    file(STRINGS ${file} asks REGEX ${ticketd_asks_for_a_seed})
    if(asks)
      set(seeded seeded)
    endif()
  endforeach()
  return(PROPAGATE seeded)
endfunction()

function(ticketd_add_test name)
  cmake_parse_arguments(arg "" "" "COMMAND;${ticketd_test_keywords}" ${ARGN})
  ticketd_find_tier(${arg_LABELS})
  # These limits only end a test that hangs.
  if(NOT arg_TIMEOUT AND TICKETD_SANITIZE)
    set(arg_TIMEOUT 1800)
  elseif(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 900)
  endif()
  list(APPEND arg_LABELS ${tier})
  list(APPEND arg_ENVIRONMENT ${ticketd_test_environment})
  add_test(NAME ${name} COMMAND ${arg_COMMAND} BUILD_DEPENDS ${arg_BUILD_DEPENDS})
  add_dependencies(${tier}_programs ${arg_BUILD_DEPENDS})
  set_tests_properties(${name} PROPERTIES LABELS "${arg_LABELS}" TIMEOUT ${arg_TIMEOUT}
                                          ENVIRONMENT "${arg_ENVIRONMENT}"
                                          # Doctest would pass if a filter matches no case.
                                          FAIL_REGULAR_EXPRESSION "test cases: +0 "
                                          ${arg_PROPERTIES})
endfunction()

function(ticketd_python_test name file)
  cmake_parse_arguments(arg "" "" "ARGUMENTS;${ticketd_test_keywords}" ${ARGN})
  ticketd_find_tier(${arg_LABELS})
  ticketd_find_seeded(${file})
  ticketd_add_test(${name}
    COMMAND ${TICKETD_PYTHON3} -B ${PROJECT_SOURCE_DIR}/tests/run_cases.py ${tier} ${tier}
            ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${arg_ARGUMENTS}
    BUILD_DEPENDS ${arg_BUILD_DEPENDS} LABELS ${arg_LABELS} ${seeded} TIMEOUT ${arg_TIMEOUT}
    ENVIRONMENT ${arg_ENVIRONMENT} PROPERTIES ${arg_PROPERTIES})
endfunction()

# A discovered test cannot have BUILD_DEPENDS. Instead it requires a fixture: the test
# <name>_programs, which has them. CTest adds that to any selection that needs it.
function(ticketd_programs_fixture name tier)
  ticketd_add_test(${name}_programs COMMAND true BUILD_DEPENDS ${ARGN} LABELS ${tier}
                   PROPERTIES FIXTURES_SETUP ${name})
endfunction()

function(ticketd_discover_tests prefix)
  cmake_parse_arguments(arg "" "TIMEOUT" "ENVIRONMENT" ${ARGN})
  list(APPEND arg_ENVIRONMENT ${ticketd_test_environment})
  string(REPEAT "([^ ]+) " 6 fields)
  discover_tests(COMMAND ${TICKETD_PYTHON3} -B
    DISCOVERY_ARGS ${PROJECT_SOURCE_DIR}/tests/list_tests.py ${CMAKE_CURRENT_SOURCE_DIR}
                   --seeded=${ticketd_asks_for_a_seed} --sanitizer=${TICKETD_SANITIZE}
    DISCOVERY_MATCH "^${fields}(.+)$"
    TEST_NAME "${prefix}_\\1"
    TEST_ARGS ${PROJECT_SOURCE_DIR}/tests/run_cases.py "\\2" "\\3" "\\7"
    TEST_PROPERTIES LABELS "\\4" FIXTURES_REQUIRED "${prefix};\\4" RUN_SERIAL "\\5" COST "\\6"
                    TIMEOUT ${arg_TIMEOUT} ENVIRONMENT "${arg_ENVIRONMENT}")
endfunction()

# Adds sources to a test program, and creates the program if it is new.
function(ticketd_extend_program program sources links)
  if(NOT TARGET ${program})
    add_executable(${program})
    ticketd_compile_as(cold ${program})
    target_compile_definitions(${program} PRIVATE TICKETD_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
    target_link_libraries(${program} PRIVATE ticketd_options test_main doctest::doctest)
  endif()
  target_sources(${program} PRIVATE ${sources})
  target_link_libraries(${program} PRIVATE ${links})
endfunction()

# Writes a script that runs those cases of a group's program that are in these sources.
function(ticketd_part_of_program script program sources)
  set(patterns "")
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    string(APPEND patterns "*${source},")
  endforeach()
  file(GENERATE OUTPUT ${script}
       CONTENT "#!/bin/sh\nexec \"$<TARGET_FILE:${program}>\" '--source-file=${patterns}' \"$@\"\n"
       FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  add_custom_target(${script} DEPENDS ${program})
endfunction()

function(ticketd_test name)
  cmake_parse_arguments(arg "SLOW_CASES;COSTLY" "GROUP" "SOURCES;LINKS;${ticketd_test_keywords}" ${ARGN})
  if(arg_GROUP AND TICKETD_SOURCES_PER_FILE EQUAL 0)
    ticketd_extend_program(${arg_GROUP}_tests "${arg_SOURCES}" "${arg_LINKS}")
    ticketd_part_of_program(test_${name} ${arg_GROUP}_tests "${arg_SOURCES}")
  else()
    ticketd_extend_program(test_${name} "${arg_SOURCES}" "${arg_LINKS}")
  endif()
  set(program ${CMAKE_CURRENT_BINARY_DIR}/test_${name})
  ticketd_find_seeded(${arg_SOURCES})
  if(NOT "long" IN_LIST arg_LABELS AND NOT (arg_COSTLY AND TICKETD_SANITIZE))
    list(APPEND arg_LABELS unit)
  endif()
  set(options BUILD_DEPENDS test_${name} ${arg_BUILD_DEPENDS} LABELS ${arg_LABELS} ${seeded}
              TIMEOUT ${arg_TIMEOUT} ENVIRONMENT ${arg_ENVIRONMENT} PROPERTIES ${arg_PROPERTIES})
  if(arg_SLOW_CASES AND TICKETD_SANITIZE)
    set(slow_options ${options})
    list(REMOVE_ITEM slow_options unit)
    ticketd_add_test(${name}_slow COMMAND ${program} --test-suite=slow ${slow_options})
    set(other_cases --test-suite-exclude=slow)
  endif()
  ticketd_add_test(${name} COMMAND ${program} ${other_cases} ${options})
endfunction()

# `scripts/test` runs two tests on each core, because most of them wait. A test that computes for
# long takes both places, and starts first, so that it does not run alone at the end.
function(ticketd_test_needs_a_core name)
  set_tests_properties(${name} PROPERTIES PROCESSORS 2 COST 100)
endfunction()
