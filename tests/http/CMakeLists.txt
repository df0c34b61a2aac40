ticketd_test(http GROUP protocol
  SOURCES
    accept_test.cpp
    answers_test.cpp
    documentation_test.cpp
    line_scanner_test.cpp
    monitor_test.cpp
    openapi_test.cpp
    parser_refusal_test.cpp
    parser_test.cpp
    pipeline_test.cpp
    cross_site_test.cpp
    response_test.cpp
    router_test.cpp
    series_test.cpp
    server_access_test.cpp
    server_answers_test.cpp
    server_batches_test.cpp
    server_close_test.cpp
    server_limits_test.cpp
    server_parts_test.cpp
    server_pipelining_test.cpp
    server_robustness_test.cpp
    server_routes_test.cpp
    target_test.cpp
    ticket_answers_test.cpp
    ticket_requests_test.cpp
  LINKS http ticket nlohmann_json::nlohmann_json rapidcheck::rapidcheck)
