# The result does not depend on the build, so these are not repeated with sanitizers.
if(TICKETD_SANITIZE)
  return()
endif()
foreach(check layers links)
  ticketd_python_test(lint_${check} ${check}.py ARGUMENTS ${PROJECT_SOURCE_DIR})
  ticketd_python_test(lint_${check}_catches_violations ${check}_test.py)
endforeach()
ticketd_python_test(lint_catches_faults new_files_test.py LABELS long)
# A node that is started in a clone keeps its data in store/, among the sources. The two lists name
# its files, so a source that matches one would collide with it, and be missing from the image.
ticketd_add_test(lint_no_source_is_ignored
  COMMAND git -C ${PROJECT_SOURCE_DIR} ls-files --cached --ignored -X .gitignore -X .dockerignore
  PROPERTIES FAIL_REGULAR_EXPRESSION ".")
# The linters only compute. They start first, and get the time in which the other tests wait. So
# their time limit must exceed that of a whole run with the long tests.
ticketd_add_test(lint COMMAND nice -n 19 ${PROJECT_SOURCE_DIR}/scripts/lint
  TIMEOUT 14400 PROPERTIES COST 2000)
# lint_catches_faults writes faulty files below base/, which the others must not see.
set_tests_properties(lint PROPERTIES RESOURCE_LOCK sources_of_lint)
set_tests_properties(lint_layers PROPERTIES RESOURCE_LOCK sources_of_layers)
set_tests_properties(lint_catches_faults PROPERTIES RESOURCE_LOCK "sources_of_lint;sources_of_layers")
