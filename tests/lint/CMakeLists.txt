# The result does not depend on the build, so these are not repeated with sanitizers.
if(TICKETD_SANITIZE)
  return()
endif()
foreach(check layers links)
  ticketd_script_test(lint_${check}
    COMMAND ${TICKETD_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/${check}.py ${PROJECT_SOURCE_DIR}
    LABELS lint)
  ticketd_script_test(lint_${check}_catches_violations
    COMMAND ${TICKETD_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/${check}_test.py
    LABELS lint)
endforeach()
ticketd_script_test(lint_format
  COMMAND ${PROJECT_SOURCE_DIR}/scripts/lint --format
  LABELS lint)
ticketd_script_test(lint_catches_faults
  COMMAND ${TICKETD_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/new_files_test.py
  LABELS lint tools)
# A node that is started in a clone keeps its data in store/, among the sources. The two lists name
# its files, so a source that matches one would collide with it, and be missing from the image.
ticketd_script_test(lint_no_source_is_ignored
  COMMAND git -C ${PROJECT_SOURCE_DIR} ls-files --cached --ignored -X .gitignore -X .dockerignore
  LABELS lint)
set_tests_properties(lint_no_source_is_ignored
  PROPERTIES FAIL_REGULAR_EXPRESSION "." SKIP_RETURN_CODE 128)
# Returned if the tools are not installed.
set_tests_properties(lint_format lint_catches_faults PROPERTIES SKIP_RETURN_CODE 77)
# lint_catches_faults writes faulty files below base/, which the others must not see.
set_tests_properties(lint_layers lint_format lint_catches_faults PROPERTIES RESOURCE_LOCK new_files)
