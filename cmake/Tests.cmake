# Functions to define tests.
#
#   ticketd_add_test(<name> COMMAND <argument>... <options>)
#   ticketd_python_test(<name> <file> [ARGUMENTS <argument>...] <options>)
#   ticketd_test(<name> [SLOW_CASES] [COSTLY] [GROUP <group>] SOURCES <file>... [LINKS <target>...]
#                <options>)
#
#   <options>: [DEPENDS <target>...] [LABELS <label>...] [TIMEOUT <s>] [ENVIRONMENT <name=value>...]
#              [PROPERTIES <name> <value>...]
#
# ticketd_test() builds the program test_<name>. With SLOW_CASES and a sanitizer, the cases in
# doctest's suite "slow" are a second test, <name>_slow. Tests that use the same headers form a GROUP.
# A build that compiles whole targets as one file gives a group one program, and test_<name> is then
# a script that runs a part of it. So local names must be unique within a group.
#
# Each test has one of three labels, its tier. docs/internals/testing.md says how to choose.
#
#   usual     the default: plain scripts/test runs it
#   gate      .ci/run runs it
#   long      only `scripts/test --all` runs it
#
# These labels add further runs:
#
#   threads   --all repeats it with the thread sanitizer
#   unit      .ci/run runs it with the address sanitizer. Each usual ticketd_test() has it.
#             With a sanitizer, slow cases lack it, and so do tests that are COSTLY to build or run
#   seeded    scripts/search gives it new seeds. Each test whose source asks for a seed has it

# scripts/test and scripts/search read this. Each line is "NAME LABEL...:TARGET...".
set(ticketd_catalog ${PROJECT_BINARY_DIR}/tests/catalog)
file(WRITE ${ticketd_catalog} "")

set(ticketd_test_keywords DEPENDS LABELS TIMEOUT ENVIRONMENT PROPERTIES)

# Sets `tier` to the last tier among the labels.
function(ticketd_find_tier)
  set(tiers usual ${ARGN})
  list(FILTER tiers INCLUDE REGEX "^(usual|gate|long)$")
  list(GET tiers -1 tier)
  return(PROPAGATE tier)
endfunction()

# Sets `seeded` to that label if one of the files asks for a seed.
function(ticketd_find_seeded)
  set(seeded "")
  foreach(file IN LISTS ARGN)
    file(STRINGS ${file} asks REGEX "test_seed|seeded_random|rc::check")
    if(asks)
      set(seeded seeded)
    endif()
  endforeach()
  return(PROPAGATE seeded)
endfunction()

function(ticketd_add_test name)
  cmake_parse_arguments(arg "" "" "COMMAND;${ticketd_test_keywords}" ${ARGN})
  ticketd_find_tier(${arg_LABELS})
  list(REMOVE_ITEM arg_LABELS usual gate long)
  list(APPEND arg_LABELS ${tier})
  # These limits only end a test that hangs.
  if(NOT arg_TIMEOUT AND TICKETD_SANITIZE)
    set(arg_TIMEOUT 1800)
  elseif(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 900)
  endif()
  list(APPEND arg_ENVIRONMENT TICKETD=${PROJECT_BINARY_DIR}/ticketd PYTHONHASHSEED=1)
  if(TICKETD_SANITIZE MATCHES "thread")
    list(APPEND arg_ENVIRONMENT RC_PARAMS=max_success=25)
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS "${arg_LABELS}" TIMEOUT ${arg_TIMEOUT}
                                          ENVIRONMENT "${arg_ENVIRONMENT}"
                                          # Doctest would pass if a filter matches no case.
                                          FAIL_REGULAR_EXPRESSION "test cases: +0 "
                                          ${arg_PROPERTIES})
  string(REPLACE ";" " " line "${name} ${arg_LABELS}:${arg_DEPENDS}")
  file(APPEND ${ticketd_catalog} "${line}\n")
endfunction()

# Cases that the file marks with another tier are a further test, <name>_<tier>.
function(ticketd_python_test name file)
  cmake_parse_arguments(arg "" "" "ARGUMENTS;${ticketd_test_keywords}" ${ARGN})
  ticketd_find_tier(${arg_LABELS})
  ticketd_find_seeded(${file})
  file(READ ${file} text)
  string(REGEX MATCHALL "tier\\(\"[a-z]+" marks "${text}")
  string(REGEX MATCHALL "usual|gate|long" tiers "${tier} ${marks}")
  list(REMOVE_DUPLICATES tiers)
  list(JOIN tiers , registered)
  foreach(each IN LISTS tiers)
    string(REGEX REPLACE "_${tier}$" "" test ${name}_${each})
    ticketd_add_test(${test}
      COMMAND ${TICKETD_PYTHON3} -B ${PROJECT_SOURCE_DIR}/tests/run_cases.py ${each} ${registered}
              ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${arg_ARGUMENTS}
      DEPENDS ${arg_DEPENDS} LABELS ${arg_LABELS} ${seeded} ${each} TIMEOUT ${arg_TIMEOUT}
      ENVIRONMENT ${arg_ENVIRONMENT} PROPERTIES ${arg_PROPERTIES})
  endforeach()
endfunction()

# Adds sources to a test program, and creates the program if it is new.
function(ticketd_extend_program program sources links)
  if(NOT TARGET ${program})
    add_executable(${program})
    ticketd_compile_as(test ${program})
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
  ticketd_find_tier(${arg_LABELS})
  ticketd_find_seeded(${arg_SOURCES})
  if(tier STREQUAL "usual" AND NOT (arg_COSTLY AND TICKETD_SANITIZE))
    list(APPEND arg_LABELS unit)
  endif()
  set(options DEPENDS test_${name} ${arg_DEPENDS} LABELS ${arg_LABELS} ${seeded}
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
