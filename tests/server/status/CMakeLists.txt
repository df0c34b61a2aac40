ticketd_test(status GROUP texts COSTLY
  SOURCES warnings_test.cpp chart_test.cpp health_test.cpp html_test.cpp locks_test.cpp page_test.cpp round_trips_test.cpp series_test.cpp timestamps_test.cpp tls_steps_test.cpp view_test.cpp
  LINKS status nlohmann_json::nlohmann_json)
