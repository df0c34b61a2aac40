ticketd_test(tree GROUP machines
  SOURCES acl_test.cpp command_test.cpp expiry_test.cpp listings_test.cpp state_machine_model_test.cpp
          state_machine_test.cpp outbox_test.cpp path_test.cpp records_test.cpp
          tree_test.cpp watches_test.cpp
  LINKS tree models)
