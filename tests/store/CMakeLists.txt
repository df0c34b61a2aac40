ticketd_library(store_fixture COLD SOURCES fixture.cpp memory_file.cpp LINKS store ticket)

ticketd_test(store GROUP store SLOW_CASES
  SOURCES deferring_test.cpp directory_test.cpp disk_test.cpp install_test.cpp
          mark_test.cpp model_test.cpp second_attempt_test.cpp snapshot_files_test.cpp space_test.cpp
          state_test.cpp worker_test.cpp
  LINKS store_fixture store rapidcheck::rapidcheck
  LABELS usual threads)
ticketd_add_test(store_million
  COMMAND ${CMAKE_CURRENT_BINARY_DIR}/test_store --no-skip "--test-case=a million entries*"
  BUILD_DEPENDS test_store LABELS long)

# These start no threads, so they do not run with the thread sanitizer.
ticketd_test(store_formats GROUP store SLOW_CASES
  SOURCES permissions_test.cpp backup_format_test.cpp journal_test.cpp overlay_test.cpp
          deferred_changes_test.cpp merges_test.cpp page_ends_test.cpp segments_test.cpp
          snapshot_format_test.cpp keys_test.cpp storage_doc_test.cpp
  LINKS store_fixture store rapidcheck::rapidcheck
  LABELS usual)

ticketd_test(store_crash COSTLY
  SOURCES crash_test.cpp damage_test.cpp durability_test.cpp files_test.cpp full_disk_test.cpp
          io_error_test.cpp large_records_test.cpp rot_test.cpp seal_test.cpp steps_test.cpp
          verdicts_test.cpp
  LINKS store_fixture store)
ticketd_test_needs_a_core(store_crash)

# With sanitizers, only these tests run long enough to repay the time for optimizing.
if(TICKETD_SANITIZE AND TARGET store_tests)
  foreach(target store store_fixture)
    target_compile_options(${target} PRIVATE -O1)
    set_target_properties(${target} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  endforeach()
endif()
