# The result does not depend on the build, so these are not repeated with sanitizers.
if(TICKETD_SANITIZE)
  return()
endif()
foreach(check layers links)
  ticketd_python_test(lint_${check} ${check}.py ARGUMENTS ${PROJECT_SOURCE_DIR} LABELS gate)
  ticketd_python_test(lint_${check}_catches_violations ${check}_test.py LABELS gate)
endforeach()
ticketd_python_test(lint_catches_faults new_files_test.py LABELS long)
# A node that is started in a clone keeps its data in store/, among the sources. The two lists name
# its files, so a source that matches one would collide with it, and be missing from the image.
ticketd_add_test(lint_no_source_is_ignored
  COMMAND git -C ${PROJECT_SOURCE_DIR} ls-files --cached --ignored -X .gitignore -X .dockerignore
  LABELS gate PROPERTIES FAIL_REGULAR_EXPRESSION ".")
# lint_catches_faults writes faulty files below base/, which lint_layers must not see.
set_tests_properties(lint_layers lint_catches_faults PROPERTIES RESOURCE_LOCK new_files)
