# Without dpkg-shlibdeps, CPack would silently create a package that depends on no library.
find_program(shlibdeps dpkg-shlibdeps)
if(NOT shlibdeps)
  message(FATAL_ERROR "dpkg-shlibdeps not found: install dpkg-dev, or run scripts/package")
endif()

# In Debian versions, 1.2.0~rc1 comes before 1.2.0.
execute_process(COMMAND ${CPACK_TICKETD} --version OUTPUT_VARIABLE version
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "ticketd " "" version "${version}")
# Without any tag, 1.1.0+1720.g47ce03f precedes 1.1.0. apt must see the release as an upgrade.
execute_process(COMMAND git describe --tags --match "v[0-9]*" WORKING_DIRECTORY ${CPACK_TICKETD_SOURCE}
                RESULT_VARIABLE untagged OUTPUT_QUIET ERROR_QUIET)
if(untagged)
  string(REPLACE "+" "~" version "${version}")
endif()
string(REPLACE "-" "~" CPACK_PACKAGE_VERSION "${version}")
# Takes the maintainer from the same variables as Debian's own tools.
if(NOT "$ENV{DEBFULLNAME}" STREQUAL "" AND NOT "$ENV{DEBEMAIL}" STREQUAL "")
  set(CPACK_PACKAGE_CONTACT "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()
