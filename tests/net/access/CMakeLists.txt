ticketd_test(access GROUP protocol
  SOURCES principal_test.cpp file_test.cpp guard_test.cpp patterns_test.cpp token_test.cpp
  LINKS access)
