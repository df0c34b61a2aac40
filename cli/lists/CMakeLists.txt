# Reads the tables that users give to commands. It talks to no node.
ticketd_library(lists WARM
  SOURCES document_list.cpp number_list.cpp register_file.cpp take_file.cpp
          documents/document_reader.cpp documents/packed_list.cpp documents/rows.cpp
          guesses/advice.cpp guesses/format_proposal.cpp guesses/profile.cpp guesses/questions.cpp
          guesses/titles.cpp
          lines/bad_lines.cpp lines/line_kind.cpp lines/numbers.cpp lines/selection.cpp
          table/cells.cpp table/columns.cpp table/dates.cpp table/encoding.cpp table/layout.cpp
          table/table_line.cpp table/text.cpp
  LINKS cli_options cli_console ticket series base)
