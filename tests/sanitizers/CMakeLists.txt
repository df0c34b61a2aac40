# Errors that the sanitizers must catch. If they were not really enabled, every test would pass.
if(TICKETD_SANITIZE)
  add_executable(sanitizer_bait bait.cpp)
  target_link_libraries(sanitizer_bait PRIVATE ticketd_options)
endif()

function(sanitizer_catches fault report)
  ticketd_add_test(sanitizer_catches_${fault}
    COMMAND sanitizer_bait ${fault}
    BUILD_DEPENDS sanitizer_bait
    LABELS unit ${ARGN})
  set_tests_properties(sanitizer_catches_${fault} PROPERTIES PASS_REGULAR_EXPRESSION "${report}")
endfunction()

if(TICKETD_SANITIZE MATCHES "address")
  sanitizer_catches(use_after_free "AddressSanitizer: heap-use-after-free")
  sanitizer_catches(leak "LeakSanitizer: detected memory leaks")
endif()
if(TICKETD_SANITIZE MATCHES "undefined")
  sanitizer_catches(overflow "runtime error: signed integer overflow")
endif()
if(TICKETD_SANITIZE MATCHES "thread")
  sanitizer_catches(race "ThreadSanitizer: data race" threads)
endif()
