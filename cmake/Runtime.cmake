# Debian's libstdc++ is older than the compiler. Each program has a private copy of the new one, so
# that it runs wherever the compiler's copy is not installed. The sanitizers need the shared library.
if(NOT TICKETD_SANITIZE AND NOT TICKETD_FUZZ)
  add_link_options($<$<LINK_LANGUAGE:CXX>:-static-libstdc++> LINKER:--exclude-libs,libstdc++.a)
  # That copy formats floats with functions that Debian 12's libgcc_s lacks, so they are linked in
  # too. The unwinder stays shared with Debian's C++ libraries.
  set(CMAKE_CXX_STANDARD_LIBRARIES "-l:libstdc++.a -lgcc")
endif()
