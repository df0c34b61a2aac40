ticketd_test(zookeeper GROUP server
  SOURCES connection_test.cpp order_test.cpp reads_test.cpp replies_test.cpp requests_test.cpp
  LINKS zookeeper replica_fixture rapidcheck::rapidcheck)
