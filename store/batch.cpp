#include "store/batch.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"

namespace ticketd::store {

raft::LogFormat log_format_of(const raft::Entries& entries) {
  raft::LogFormat newest = raft::kOldestLogFormat;
  for (const raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kConfiguration) {
      continue;
    }
    newest = std::max(newest, entry.payload.configuration().log_format());
  }
  return newest;
}

void append_save(raft::Entries& entries, raft::Entries saved) {
  if (saved.empty()) {
    return;
  }
  const raft::Index first = saved.front().index;
  while (!entries.empty() && entries.back().index >= first) {
    entries.pop_back();
  }
  // There must be no gap between the remaining old entries and the new ones.
  ENSURE(entries.empty() || entries.back().index + 1 == first);
  std::move(saved.begin(), saved.end(), std::back_inserter(entries));
}

}  // namespace ticketd::store
