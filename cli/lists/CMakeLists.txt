# Reads the tables that users give to commands. It talks to no node.
ticketd_library(lists COLD
  SOURCES advice.cpp bad_lines.cpp cells.cpp columns.cpp dates.cpp document_list.cpp
          document_reader.cpp encoding.cpp format_proposal.cpp layout.cpp line_kind.cpp
          number_list.cpp numbers.cpp packed_list.cpp profile.cpp questions.cpp register_file.cpp
          rows.cpp selection.cpp table_line.cpp take_file.cpp text.cpp titles.cpp
  LINKS cli_options cli_console ticket series base)
