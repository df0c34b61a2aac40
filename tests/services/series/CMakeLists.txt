ticketd_test(series GROUP service SLOW_CASES
  SOURCES changes_test.cpp digests_test.cpp encoding_test.cpp format_test.cpp group_test.cpp
          invariants_test.cpp migration_test.cpp random_test.cpp scan_test.cpp series_test.cpp
          replacement_test.cpp shut_periods_test.cpp
          admission_test.cpp closings_test.cpp long_batch_test.cpp
  LINKS series ticket models)
ticketd_test_needs_a_core(series)
