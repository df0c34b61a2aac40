# The hardening flags of Debian 13 (dpkg-buildflags with hardening=+all), for optimized builds.
# Included before all targets, so that they also apply to the third-party sources compiled here.
# Debian's compilers build position-independent programs by default.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT TICKETD_SANITIZE)
  # Some compilers define _FORTIFY_SOURCE themselves, and warn about a second definition.
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -Wformat -Wformat-security
                      -fstack-protector-strong -fstack-clash-protection)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    add_compile_options(-fcf-protection)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    add_compile_options(-mbranch-protection=standard)
  endif()
  add_link_options(LINKER:-z,relro,-z,now)
endif()
