ticketd_library(net
  SOURCES client.cpp client_exchange.cpp
          connection.cpp connection_tls.cpp exchange.cpp peer_link.cpp peer_link_calls.cpp security.cpp
          session.cpp sockets.cpp tcp_transport.cpp transport_core.cpp transport_renewal.cpp
          transport_sessions.cpp wire/decode.cpp wire/encode.cpp wire/frame_decoder.cpp
          wire/retry_rules.cpp
  LINKS base metrics tls io raft services ticket Asio::Asio)
