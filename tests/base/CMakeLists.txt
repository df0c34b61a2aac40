ticketd_test(base GROUP core
  SOURCES
    address_test.cpp
    bytes_test.cpp
    check_test.cpp
    client_network_test.cpp
    difference_test.cpp
    encodings_test.cpp
    hash_test.cpp
    json_test.cpp
    memory_test.cpp
    random_test.cpp
    result_test.cpp
    text_decoder_test.cpp
    times_test.cpp
  LINKS base rapidcheck::rapidcheck
  LABELS usual)

ticketd_test(base_log GROUP core SOURCES lifetime_test.cpp log_writer_test.cpp
  LINKS base LABELS usual threads)
