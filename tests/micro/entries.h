// Log entries with tickets.
#pragma once

#include <vector>

#include "raft/entry.h"
#include "services/ticket/command.h"

namespace ticketd {

/// Returns a batch of `requests` requests. Each takes one number from the unnamed sequence.
inline ticket::Batch take_batch(std::uint64_t requests) {
  ticket::Operation operation;
  operation.values.push_back(1, requests);
  return {1'000'000, {}, {operation}};
}

inline raft::Entry take_entry(std::uint64_t index, std::uint64_t requests) {
  raft::Entry entry;
  entry.index = raft::Index(index);
  entry.term = raft::Term(7);
  entry.type = raft::EntryType::kCommand;
  entry.payload = raft::Payload(ticket::encode(take_batch(requests)));
  return entry;
}

}  // namespace ticketd
