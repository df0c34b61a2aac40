ticketd_test(server GROUP server
  SOURCES advertised_test.cpp host_advice_test.cpp leader_contact_test.cpp peer_permissions_test.cpp
          trusted_authorities_test.cpp ../net/tls/authority.cpp
  LINKS server replica_fixture)

ticketd_test(server_threads GROUP server
  SOURCES certificate_expiry_test.cpp loop_writer_test.cpp reloads_test.cpp service_manager_test.cpp
  LINKS server Asio::Asio
  LABELS threads)
