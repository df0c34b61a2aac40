ticketd_test(zookeeper
  SOURCES connection_test.cpp order_test.cpp reads_test.cpp replies_test.cpp requests_test.cpp
          ../replica/cluster.cpp ../replica/fakes.cpp
  LINKS zookeeper replica spdlog::spdlog rapidcheck::rapidcheck)
