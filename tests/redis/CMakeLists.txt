ticketd_test(redis GROUP redis
  SOURCES
    commands_test.cpp
    documentation_test.cpp
    inline_words_test.cpp
    interpreter_test.cpp
    parser_test.cpp
    reply_test.cpp
    server_access_test.cpp
    server_cluster_test.cpp
    server_commands_test.cpp
    server_counters_test.cpp
    server_forward_test.cpp server_limits_test.cpp
    server_locks_test.cpp
    server_monitoring_test.cpp
    server_pipelining_test.cpp
    server_services_test.cpp
    server_tickets_test.cpp
    server_timestamps_test.cpp
    server_transactions_test.cpp
  LINKS redis lock io ticket rapidcheck::rapidcheck)

ticketd_test(redis_without_lua
  SOURCES without_lua_test.cpp ${PROJECT_SOURCE_DIR}/redis/lua/interpreter_without_lua.cpp
  LINKS base)
