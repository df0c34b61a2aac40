ticketd_library(metrics GROUP base SOURCES page.cpp requests.cpp traffic.cpp LINKS base)
