// Requests for the tests of both client protocols.
#pragma once

#include <cstdint>

#include "jepsen/ticket/protocol.h"

namespace ticketd::jepsen {

inline TicketRequest take(std::uint32_t count = 1) {
  TicketRequest request;
  request.sequence = "s";
  request.count = count;
  return request;
}

inline TicketRequest read() {
  TicketRequest request = take();
  request.function = Function::kRead;
  return request;
}

}  // namespace ticketd::jepsen
