file(READ openapi.json OPENAPI_JSON)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
configure_file(openapi.cpp.in openapi.cpp @ONLY)

ticketd_library(http
  SOURCES
    accept.cpp
    answers.cpp
    connection.cpp
    exchange.cpp
    line_scanner.cpp
    locks.cpp
    monitor.cpp
    parser.cpp
    parser_head.cpp
    pipeline.cpp
    provenance.cpp
    response.cpp
    router.cpp
    server.cpp
    target.cpp
    text.cpp
    ticket_answers.cpp
    ticket_requests.cpp
    tickets.cpp
    ${CMAKE_CURRENT_BINARY_DIR}/openapi.cpp
  LINKS access base metrics serve services ticket lock Asio::Asio llhttp::llhttp nlohmann_json::nlohmann_json)
