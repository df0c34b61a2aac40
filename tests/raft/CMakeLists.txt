# Messages are played to one node by hand. Whole clusters run in the simulator (tests/sim).
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
ticketd_test(raft GROUP core SOURCES ${sources} LINKS raft rapidcheck::rapidcheck)
ticketd_test_needs_a_core(raft)
