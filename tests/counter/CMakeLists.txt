ticketd_test(counter
  SOURCES counter.cpp counter_test.cpp
  LINKS replica_fixture http)
