# The server that bench/compare uses as the limit of the machine.
ticketd_executable(ticketd-bare SOURCES bare_server.cpp LINKS base)
