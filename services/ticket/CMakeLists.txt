ticketd_library(ticket
  SOURCES answers.cpp batching.cpp command.cpp import.cpp issuer.cpp state_machine.cpp queries.cpp
          records.cpp troubles.cpp
  LINKS services raft metrics base)
