ticketd_test(copy GROUP server
  SOURCES copier_test.cpp messages_test.cpp removal_test.cpp session_test.cpp
  LINKS copy zookeeper replica_fixture)
