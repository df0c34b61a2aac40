# Included before all targets, so that third-party sources that are compiled here are also
# instrumented.
set(TICKETD_SANITIZE "" CACHE STRING "Sanitizers to build with, for example address,undefined")
if(TICKETD_SANITIZE)
  add_compile_options(-fsanitize=${TICKETD_SANITIZE} -fno-sanitize-recover=all
                      -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${TICKETD_SANITIZE})
  # These three checks would make the build take half as long again. A null pointer crashes anyway,
  # and the address sanitizer reports calls of deleted objects. A downcast to the wrong class and a
  # misaligned cast from void* go unnoticed, except in scripts/fuzz.
  add_compile_options(-fno-sanitize=null,vptr,alignment)
  # Clang's check for the use of a returned function's variables would slow the tests by a fifth.
  add_compile_options($<$<CXX_COMPILER_ID:Clang>:-fsanitize-address-use-after-return=never>)
  # Tests start many processes. At a fixed address, the sanitizers' large tables need no
  # relocation.
  set(is_program "$<NOT:$<STREQUAL:$<TARGET_PROPERTY:TYPE>,MODULE_LIBRARY>>")
  add_compile_options($<${is_program}:-fno-pie>)
  add_link_options($<${is_program}:-no-pie>)
endif()
