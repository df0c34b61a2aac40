# The Debian package, which `cpack` creates in the build directory. SOURCE_DATE_EPOCH makes it
# reproducible.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME ticketd)
set(CPACK_PACKAGE_VENDOR "the ticketd authors")
# Sets the version of the program, and the maintainer from the environment.
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_SOURCE_DIR}/debian/identity.cmake)
set(CPACK_TICKETD ${PROJECT_BINARY_DIR}/ticketd)
set(CPACK_TICKETD_SOURCE ${PROJECT_SOURCE_DIR})
set(CPACK_PACKAGE_CONTACT "a local build <nobody@ticketd.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "numbers that never repeat, for ids, invoices and locks")
set(CPACK_PACKAGE_DESCRIPTION
    "A Raft cluster of three or five nodes that issues ascending ids, consecutive
invoice numbers with a permanent register, and locks with fencing numbers.
Clients use HTTP, or the protocols of Redis and ZooKeeper.")
# Moves the debug symbols to a package of their own.
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)
# Absolute paths such as /etc need DESTDIR instead of a prefix.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/debian/documents.cmake)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# postinst calls useradd.
set(CPACK_DEBIAN_PACKAGE_DEPENDS passwd)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA "")
foreach(file conffiles postinst prerm postrm)
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/debian/${file})
endforeach()
include(CPack)
