if(LUA_FOUND)
  set(interpreter interpreter.cpp)
else()
  set(interpreter interpreter_without_lua.cpp)
endif()

ticketd_library(redis
  SOURCES
    commands.cpp
    connection.cpp
    connection_calls.cpp
    connection_locks.cpp
    connection_transaction.cpp
    inline_words.cpp
    ${interpreter}
    lock_commands.cpp
    parser.cpp
    pipeline.cpp
    replies_client.cpp
    replies_cluster.cpp
    replies_monitoring.cpp
    replies_raft.cpp
    replies_server.cpp
    replies_ticket.cpp
    reply.cpp
    requests.cpp
    scripts.cpp
    server.cpp
    transaction.cpp
  LINKS access base lock metrics serve services ticket Asio::Asio)

if(LUA_FOUND)
  target_include_directories(redis SYSTEM PRIVATE ${LUA_INCLUDE_DIR})
  target_link_libraries(redis PRIVATE ${LUA_LIBRARIES})
endif()
