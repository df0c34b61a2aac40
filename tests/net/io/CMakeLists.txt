ticketd_test(io GROUP redis
  SOURCES ../tls/authority.cpp connection_test.cpp event_order_test.cpp slots_test.cpp
          ready_set_test.cpp ring_test.cpp rounds_test.cpp secure_connection_test.cpp
          slow_requests_test.cpp
  LINKS io tls rapidcheck::rapidcheck LABELS threads)
