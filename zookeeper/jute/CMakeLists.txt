ticketd_library(jute GROUP tree
  SOURCES message.cpp
  LINKS base)
