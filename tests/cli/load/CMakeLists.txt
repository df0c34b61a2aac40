ticketd_test(load GROUP net
  SOURCES generator_test.cpp histogram_test.cpp reply_test.cpp request_test.cpp
          stand_in.cpp tally_test.cpp
  LINKS load)
