ticketd_library(tls GROUP net
  SOURCES authorities.cpp certificate.cpp channel.cpp cluster_key.cpp context.cpp handshakes.cpp private_key.cpp
          validity.cpp
  LINKS base OpenSSL::SSL OpenSSL::Crypto)
