ticketd_test(metrics GROUP protocol SOURCES page_test.cpp requests_test.cpp traffic_test.cpp LINKS metrics)
