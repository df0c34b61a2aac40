ticketd_test(net GROUP net
  SOURCES
    acknowledgments_test.cpp
    bounds_test.cpp
    call_test.cpp
    codec_test.cpp
    connection_test.cpp
    delivery_test.cpp
    frame_decoder_test.cpp
    handshake_test.cpp
    large_calls_test.cpp
    message_rules_test.cpp
    network.cpp
    protocol_doc_test.cpp
    recorded_messages_test.cpp
    samples.cpp
    security_test.cpp
    versions_test.cpp
    warnings_test.cpp
  LINKS net rapidcheck::rapidcheck)

# Uses threads to resolve names, and to run the nodes that the client calls.
ticketd_test(net_client GROUP net
  SOURCES client_test.cpp client_tls_test.cpp names_test.cpp network.cpp samples.cpp
          tls_test.cpp
          ${PROJECT_SOURCE_DIR}/tests/net/tls/authority.cpp
  LINKS net tls
  LABELS threads)
