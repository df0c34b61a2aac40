# Messages are played to one node by hand. Whole clusters run in the simulator (tests/sim).
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
ticketd_test(raft GROUP core SLOW_CASES SOURCES ${sources} LINKS raft rapidcheck::rapidcheck
  LABELS usual)
