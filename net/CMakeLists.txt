ticketd_library(net
  SOURCES
    client.cpp
    connection.cpp
    connection_tls.cpp
    decode.cpp
    encode.cpp
    exchange.cpp
    frame_decoder.cpp
    peer_link.cpp
    repetition.cpp
    security.cpp
    session.cpp
    sockets.cpp
    tcp_transport.cpp
    transport_core.cpp
    transport_renewal.cpp
  LINKS base metrics tls serve raft services ticket Asio::Asio spdlog::spdlog)
