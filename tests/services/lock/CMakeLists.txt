ticketd_test(lock GROUP machines
  SOURCES encoding_test.cpp retry_test.cpp state_machine_model_test.cpp state_machine_test.cpp
          table_test.cpp
  LINKS lock models)
