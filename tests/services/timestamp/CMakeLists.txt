ticketd_test(timestamp GROUP machines
  SOURCES issuer_test.cpp state_machine_test.cpp timestamps_test.cpp
  LINKS timestamp)
