ticketd_test(ticket GROUP machines
  SOURCES answers_test.cpp batching_test.cpp command_test.cpp import_test.cpp in_flight_test.cpp state_machine_model_test.cpp
          state_machine_test.cpp records_test.cpp group_test.cpp
  LINKS ticket models rapidcheck::rapidcheck)
