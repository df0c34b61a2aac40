file(READ openapi.json OPENAPI_JSON)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
configure_file(openapi.cpp.in openapi.cpp @ONLY)

ticketd_library(http
  SOURCES answers.cpp connection.cpp exchange.cpp pipeline.cpp problem.cpp response.cpp router.cpp
          server.cpp target.cpp
          parser/accept.cpp parser/cross_site.cpp parser/line_scanner.cpp parser/parser.cpp
          parser/parser_head.cpp parser/text.cpp
          routes/locks.cpp routes/mentions.cpp
          routes/monitor.cpp routes/parameters.cpp routes/series.cpp
          routes/series_csv.cpp routes/series_responses.cpp
          routes/ticket_answers.cpp routes/ticket_requests.cpp routes/tickets.cpp
          routes/timestamps.cpp
          ${CMAKE_CURRENT_BINARY_DIR}/openapi.cpp
  LINKS access base metrics io services ticket lock series timestamp Asio::Asio llhttp::llhttp)
# A library of its own keeps the macros and pragmas of simdjson's header away from the other files.
ticketd_library(http_json SOURCES routes/json_fields.cpp routes/series_batch.cpp LINKS http)
target_link_libraries(http_json PRIVATE simdjson::simdjson)
target_link_libraries(http PRIVATE http_json)
