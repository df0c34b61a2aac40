ticketd_test(protocol_clients GROUP net
  SOURCES answers_test.cpp connection_test.cpp
  LINKS protocol_clients)
