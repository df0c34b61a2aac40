ticketd_test(lists
  SOURCES number_list_test.cpp register_file_test.cpp
  LINKS lists)
