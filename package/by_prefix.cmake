# Installs the files whose path or content depends on the prefix. The configuration is in /etc if
# the prefix is /usr, and otherwise in etc below the prefix. An existing one is kept.
set(etc ${CMAKE_INSTALL_PREFIX}/etc)
set(zsh ${CMAKE_INSTALL_PREFIX}/share/zsh/site-functions)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(etc /etc)
  set(zsh /usr/share/zsh/vendor-completions)
endif()

if(EXISTS $ENV{DESTDIR}${etc}/ticketd/ticketd.conf)
  message(STATUS "Kept: $ENV{DESTDIR}${etc}/ticketd/ticketd.conf")
else()
  file(INSTALL ${package}/ticketd.conf DESTINATION ${etc}/ticketd)
endif()
file(INSTALL ${package}/needrestart.conf DESTINATION ${etc}/needrestart/conf.d RENAME ticketd.conf)
file(INSTALL ${made}/_ticketd DESTINATION ${zsh})

set(bin ${CMAKE_INSTALL_PREFIX}/bin)
string(RANDOM LENGTH 12 name)  # other installations may run at the same time
foreach(unit ticketd.service ticketd-backup.service)
  configure_file(${package}/${unit}.in ${made}/${name}.service @ONLY)
  file(INSTALL ${made}/${name}.service DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system
       RENAME ${unit})
  file(REMOVE ${made}/${name}.service)
endforeach()
