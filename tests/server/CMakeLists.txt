ticketd_test(server_advertised SOURCES advertised_test.cpp LINKS server LABELS server)

ticketd_test(server_principal_rights SOURCES principal_rights_test.cpp LINKS server LABELS server)

ticketd_test(server_host_advice SOURCES host_advice_test.cpp LINKS server LABELS server)

ticketd_test(server_leader_contact
  SOURCES leader_contact_test.cpp ../replica/cluster.cpp ../replica/fakes.cpp
  LINKS server
  LABELS server)

ticketd_test(server_reloads SOURCES certificate_ends_test.cpp reloads_test.cpp LINKS server LABELS server threads)

ticketd_test(server_service_manager SOURCES service_manager_test.cpp LINKS server LABELS server threads)

ticketd_test(server_trusted_authorities
  SOURCES trusted_authorities_test.cpp ../net/tls/authority.cpp
  LINKS server
  LABELS server tls)

ticketd_test(server_loop
  SOURCES loop_writer_test.cpp
  LINKS server Asio::Asio
  LABELS threads)
