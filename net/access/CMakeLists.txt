ticketd_library(access GROUP net
  SOURCES principal.cpp file.cpp guard.cpp patterns.cpp rules.cpp token.cpp
  LINKS base OpenSSL::Crypto)
