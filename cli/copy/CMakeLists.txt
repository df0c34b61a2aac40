# Copies trees between servers that speak ZooKeeper's protocol; `ticketd copy-tree` (cli/) is its face.
ticketd_library(copy COLD GROUP cli_options
  SOURCES copier.cpp messages.cpp passes.cpp removal.cpp session.cpp
  LINKS base protocol_clients jute store tls)
