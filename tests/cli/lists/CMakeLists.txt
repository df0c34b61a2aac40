ticketd_test(lists GROUP texts SLOW_CASES COSTLY
  SOURCES dates_test.cpp document_list_test.cpp exports_test.cpp format_proposal_test.cpp
          number_list_test.cpp packed_list_test.cpp register_file_test.cpp selection_test.cpp
          take_file_test.cpp treatment_test.cpp
  LINKS lists)
