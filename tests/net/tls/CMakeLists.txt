ticketd_test(tls GROUP net
  SOURCES authority.cpp channel_test.cpp cluster_key_test.cpp context_test.cpp handshakes_test.cpp
          validity_test.cpp
  LINKS tls
  LABELS threads)
