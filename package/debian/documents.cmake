# Adds and moves files for the Debian package.
#
# ticketd.conf is not a conffile, because dpkg would ask about an edited one whenever the packaged
# file changes, and stop an unattended upgrade. postinst copies it to /etc if it is missing there.
file(RENAME ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/etc/ticketd/ticketd.conf
     ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/usr/share/ticketd/ticketd.conf)
set(documents ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/usr/share/doc/ticketd)
configure_file(${CMAKE_CURRENT_LIST_DIR}/../../LICENSE ${documents}/copyright COPYONLY)
# Uses SOURCE_DATE_EPOCH if it is set.
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(${CMAKE_CURRENT_LIST_DIR}/changelog.in ${documents}/changelog @ONLY)
execute_process(COMMAND gzip -9nf ${documents}/changelog COMMAND_ERROR_IS_FATAL ANY)
# Makes permissions independent of the umask.
execute_process(COMMAND chmod -R u=rwX,go=rX ${CPACK_TEMPORARY_INSTALL_DIRECTORY}
                COMMAND_ERROR_IS_FATAL ANY)
