ticketd_test(services GROUP service
  SOURCES batch_delay_test.cpp fields_test.cpp queues_model_test.cpp state_store_test.cpp
          bulk_gate_model_test.cpp state_machine_test.cpp
  LINKS services)
