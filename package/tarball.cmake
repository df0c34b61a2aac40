# Creates a tarball of the program with all its libraries except glibc, for any Linux with the same
# or a newer glibc. The program runs anywhere; the systemd units expect it in /usr/local.
# SOURCE_DATE_EPOCH makes the tarball reproducible.
#
#   cmake -DPROGRAM=ticketd-portable -DBUILD=DIR -DSTRIP=strip -P tarball.cmake
execute_process(COMMAND ${PROGRAM} --version OUTPUT_VARIABLE version COMMAND_ERROR_IS_FATAL ANY)
string(REGEX REPLACE "^ticketd ([^ \n]+).*$" "\\1" version "${version}")
execute_process(COMMAND uname -m OUTPUT_VARIABLE machine OUTPUT_STRIP_TRAILING_WHITESPACE)
set(name ticketd-${version}-linux-${machine})
set(stage ${BUILD}/package/tarball)
set(root ${stage}/${name})
file(REMOVE_RECURSE ${stage})

set(ENV{DESTDIR} ${stage})
execute_process(COMMAND ${CMAKE_COMMAND} --install ${BUILD} --prefix /usr/local OUTPUT_QUIET
                COMMAND_ERROR_IS_FATAL ANY)
unset(ENV{DESTDIR})
file(RENAME ${stage}/usr/local ${root})
# Unpacking a new version must not replace an edited configuration.
file(RENAME ${root}/etc/ticketd/ticketd.conf ${root}/share/ticketd/ticketd.conf)
file(REMOVE_RECURSE ${root}/etc ${root}/bin)

file(INSTALL ${PROGRAM} DESTINATION ${root}/bin RENAME ticketd USE_SOURCE_PERMISSIONS)
file(GET_RUNTIME_DEPENDENCIES EXECUTABLES ${PROGRAM} RESOLVED_DEPENDENCIES_VAR libraries
     POST_EXCLUDE_REGEXES "/(ld-linux.*|lib(c|m|dl|rt|pthread))\\.so\\.[0-9]+$")
file(INSTALL ${libraries} DESTINATION ${root}/lib/ticketd FOLLOW_SYMLINK_CHAIN)
file(GLOB installed LIST_DIRECTORIES FALSE ${root}/lib/ticketd/*)
foreach(file ${root}/bin/ticketd ${installed})
  if(NOT IS_SYMLINK ${file})
    execute_process(COMMAND ${STRIP} --strip-unneeded ${file} COMMAND_ERROR_IS_FATAL ANY)
  endif()
endforeach()

# Redistributed libraries must come with their licenses.
foreach(library ${libraries})
  file(REAL_PATH ${library} real)
  execute_process(COMMAND dpkg -S ${real} OUTPUT_VARIABLE owner ERROR_QUIET)
  # A newer GCC may have replaced Debian's runtime with its own, which has the same license.
  if(NOT owner AND real MATCHES "/lib(stdc\\+\\+|gcc_s)\\.so")
    set(owner libstdc++6)
  endif()
  if(NOT owner)  # /usr/lib and /lib are one directory, and some packages name the other
    string(REGEX REPLACE "^/usr" "" real ${real})
    execute_process(COMMAND dpkg -S ${real} OUTPUT_VARIABLE owner COMMAND_ERROR_IS_FATAL ANY)
  endif()
  string(REGEX REPLACE "^([^:]+):.*$" "\\1" owner "${owner}")
  file(INSTALL /usr/share/doc/${owner}/copyright DESTINATION ${root}/share/doc/ticketd/libraries
       RENAME ${owner})
endforeach()

set(time "")
if(DEFINED ENV{SOURCE_DATE_EPOCH})
  set(time --mtime=@$ENV{SOURCE_DATE_EPOCH})
endif()
execute_process(
  COMMAND tar --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX ${time}
          "-Igzip -9n" -cf ${BUILD}/${name}.tar.gz ${name}
  WORKING_DIRECTORY ${stage} COMMAND_ERROR_IS_FATAL ANY)
file(REMOVE_RECURSE ${stage})
message(STATUS "${BUILD}/${name}.tar.gz")
