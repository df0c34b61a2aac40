ticketd_library(series
  SOURCES changes.cpp checks.cpp encoding.cpp format.cpp reads.cpp records.cpp refusals.cpp
          series.cpp series_formats.cpp state_machine.cpp words.cpp
  LINKS services raft metrics base)
