# Slow tests have the label "tools", which excludes them from the quick tests.
function(package_test name)
  ticketd_script_test(package_${name}
    COMMAND ${TICKETD_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
    DEPENDS installable
    LABELS package ${ARGN})
endfunction()

package_test(install)
package_test(version)
# Builds with a sanitizer are not packaged.
if(NOT TICKETD_SANITIZE)
  package_test(ci tools)
  package_test(container tools long)
  package_test(deb tools long)
  package_test(publish tools)
  package_test(release tools)
  package_test(root tools long)
  package_test(first_cluster tools long)
  package_test(setup tools)
  package_test(tarball tools long)
  # Compiles a clone, which takes long if the compiler cache is empty.
  set_tests_properties(package_root PROPERTIES TIMEOUT 900)
  # Compiles without the cache, in the time that other tests leave. So it starts first.
  set_tests_properties(package_container PROPERTIES TIMEOUT 1200 COST 1200)
  # Downloads a Debian system.
  set_tests_properties(package_first_cluster PROPERTIES TIMEOUT 600)
endif()
