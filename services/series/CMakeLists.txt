ticketd_library(series
  SOURCES checks.cpp description.cpp encoding.cpp open_series.cpp
          record_encoding.cpp records.cpp series.cpp shut_watch.cpp state_machine.cpp take_list.cpp
          changes/changes.cpp changes/edits.cpp changes/insertion.cpp changes/migration.cpp
          changes/refusals.cpp changes/replacement.cpp changes/shut_periods.cpp changes/taking.cpp
          numbering/collisions.cpp numbering/date.cpp numbering/format.cpp numbering/numbering.cpp
          reads/accounts.cpp reads/digests.cpp reads/reads.cpp reads/scan.cpp reads/searches.cpp
          text/register_csv.cpp text/views.cpp text/words.cpp
          text/written_take.cpp
  LINKS services raft metrics base)
