if(LUA_FOUND)
  set(interpreter lua/interpreter.cpp)
else()
  set(interpreter lua/interpreter_without_lua.cpp)
endif()

ticketd_library(redis
  SOURCES commands.cpp connection.cpp dispatcher.cpp inline_words.cpp lock_commands.cpp parser.cpp
          pipeline.cpp refusals.cpp reply.cpp requests.cpp server.cpp transaction.cpp watches.cpp
          calls/cluster_calls.cpp calls/lock_calls.cpp calls/series_calls.cpp calls/ticket_calls.cpp
          calls/timestamp_call.cpp
          counters/counter_commands.cpp counters/counter_guard.cpp counters/script_counter.cpp
          lua/scripts.cpp
          replies/replies_client.cpp replies/replies_cluster.cpp replies/replies_monitoring.cpp
          replies/replies_raft.cpp replies/replies_server.cpp replies/replies_ticket.cpp
          replies/replies_unsupported.cpp ${interpreter}
  LINKS access base lock metrics series io services ticket timestamp Asio::Asio)

if(LUA_FOUND)
  target_include_directories(redis SYSTEM PRIVATE ${LUA_INCLUDE_DIR})
  target_link_libraries(redis PRIVATE ${LUA_LIBRARIES})
endif()
