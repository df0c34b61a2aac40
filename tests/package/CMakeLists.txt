function(package_test name tier)
  ticketd_python_test(package_${name} ${name}_test.py DEPENDS installable LABELS ${tier} ${ARGN})
endfunction()

package_test(install gate)
package_test(version gate)
# Builds with a sanitizer are not packaged.
if(NOT TICKETD_SANITIZE)
  package_test(ci long)
  # Compiles without the cache, in the time that other tests leave. So it starts first.
  package_test(container long TIMEOUT 3600 PROPERTIES COST 1200)
  package_test(deb long)
  package_test(publish long)
  package_test(release long)
  package_test(root long TIMEOUT 3600)  # compiles a clone
  package_test(first_cluster long)
  package_test(setup long)
  package_test(tarball long)
endif()
