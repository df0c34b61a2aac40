# A library of its own, because the check of the options needs nothing else from this folder.
ticketd_library(socket_file GROUP net
  SOURCES socket_file.cpp
  LINKS base)

ticketd_library(io GROUP net
  SOURCES connection.cpp connection_timeouts.cpp listener.cpp poller.cpp ready_set.cpp rounds.cpp
          secure_socket.cpp server.cpp slow_requests.cpp socket.cpp
  LINKS base metrics socket_file tls Asio::Asio)
