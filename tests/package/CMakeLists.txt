ticketd_programs_fixture(package gate installable)
ticketd_discover_tests(package TIMEOUT 3600)  # some compile a clone
