ticketd_library(zookeeper GROUP tree
  SOURCES connection.cpp connection_deferred.cpp connection_reads.cpp replies.cpp requests.cpp
          server.cpp four_letter_words.cpp
  LINKS access base metrics jute io services tree Asio::Asio)
