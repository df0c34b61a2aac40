ticketd_library(series
  SOURCES accounts.cpp changes.cpp checks.cpp collisions.cpp date.cpp edits.cpp encoding.cpp
          format.cpp insertion.cpp numbering.cpp open_series.cpp reads.cpp records.cpp refusals.cpp
          scan.cpp searches.cpp series.cpp series_formats.cpp state_machine.cpp words.cpp
  LINKS services raft metrics base)
