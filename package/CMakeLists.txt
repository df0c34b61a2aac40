# Defines what `cmake --install` installs. The program itself generates the manual pages, the
# completions and the sample configuration from its table of options.
include(GNUInstallDirs)

set(files "")
function(ticketd_printed name file)
  set(made ${CMAKE_CURRENT_BINARY_DIR}/${file})
  set(pack "")
  if(file MATCHES "\\.gz$")
    set(pack | gzip -9n)  # without a timestamp, so that builds are reproducible
  endif()
  add_custom_command(
    OUTPUT ${made} COMMAND ticketd --print ${name} ${pack} > ${made} DEPENDS ticketd VERBATIM)
  set(files ${files} ${made} PARENT_SCOPE)
endfunction()

ticketd_printed(man ticketd.1.gz)
ticketd_printed(man5 ticketd.conf.5.gz)
ticketd_printed(conf ticketd.conf)
ticketd_printed(bash ticketd.bash)
ticketd_printed(zsh _ticketd)
ticketd_printed(fish ticketd.fish)
set(dashboard "")
if(TICKETD_PYTHON3)
  set(dashboard ${CMAKE_CURRENT_BINARY_DIR}/grafana-dashboard.json)
  set(source ${PROJECT_SOURCE_DIR}/contrib/grafana/dashboard.py)
  add_custom_command(
    OUTPUT ${dashboard} COMMAND ${TICKETD_PYTHON3} ${source} > ${dashboard} DEPENDS ${source} VERBATIM)
endif()
# Everything that `cmake --install` needs, without the tests.
add_custom_target(installable ALL DEPENDS ${files} ${dashboard})

install(TARGETS ticketd)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ticketd.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ticketd.conf.5.gz
        DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ticketd.bash
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME ticketd)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ticketd.fish
        DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ticketd.conf ${dashboard}
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
# The manual keeps the layout of the repository, so that its links and its examples work.
install(FILES ../README.md ../CHANGELOG.md ../CONTRIBUTING.md ../SECURITY.md ../LICENSE ../go.work
        DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY ../docs ../examples ../clients ../contrib DESTINATION ${CMAKE_INSTALL_DOCDIR}
        USE_SOURCE_PERMISSIONS PATTERN __pycache__ EXCLUDE PATTERN target EXCLUDE)
install(FILES sysusers.conf DESTINATION lib/sysusers.d RENAME ticketd.conf)
install(FILES ticketd-backup.timer DESTINATION lib/systemd/system)
install(FILES ${PROJECT_SOURCE_DIR}/contrib/prometheus/alerts.yml
        DESTINATION ${CMAKE_INSTALL_DATADIR}/ticketd)
# The other files depend on the prefix, which is known only at install time.
install(CODE "set(made [[${CMAKE_CURRENT_BINARY_DIR}]])\nset(package [[${CMAKE_CURRENT_SOURCE_DIR}]])")
install(SCRIPT by_prefix.cmake)
include(Debian.cmake)

add_custom_target(tarball
  COMMAND ${CMAKE_COMMAND} -DPROGRAM=$<TARGET_FILE:ticketd-portable> -DBUILD=${PROJECT_BINARY_DIR}
          -DSTRIP=${CMAKE_STRIP} -P ${CMAKE_CURRENT_SOURCE_DIR}/tarball.cmake
  DEPENDS ticketd-portable installable VERBATIM)
