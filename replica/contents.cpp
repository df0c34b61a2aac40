#include "replica/contents.h"

#include "base/text/format.h"
#include "replica/recovery.h"
#include "replica/services.h"
#include "services/lock/encoding.h"
#include "services/lock/records.h"
#include "services/series/encoding.h"
#include "services/ticket/records.h"
#include "services/ticket/state_machine.h"
#include "services/timestamp/state_machine.h"
#include "services/tree/records.h"
#include "store/offline/read_only.h"

namespace ticketd::replica {
namespace {

std::string count_of(std::uint64_t count, const std::string& noun) {
  return formatted("{} {}{}", count, noun, count == 1 ? "" : "s");
}

Result<std::string> contents_after_log(const store::Opened& opened, services::Records& records) {
  // The database of a node that was killed may be far behind its log.
  services::StateStore state(records, opened.applied.position);
  const Status applied = apply_rest(opened, state);
  if (!applied) return applied.error();
  Contents contents;
  for_each_record(state, "", [&](const services::Record& record) { contents.add(record); });
  return formatted("{}, and the log up to entry {}", contents.text(state.position()),
                   opened.restored.last_index.value);
}

}  // namespace

void Contents::add(const services::Record& record) {
  const std::string& key = record.key;
  if (key.front() == series::kSeriesTag) {
    const auto stored = series::decode_record<series::StoredSeries>(record.value);
    if (stored) series_ids_.insert(stored->id);
  }
  if (key.front() == series::kLineTag && series_ids_.contains(series::id_in_key(key))) ++numbers_;
  if (key.starts_with(tree::kNodesPrefix)) ++tree_nodes_;
  if (ticket::sequence_name(key) == "") last_unnamed_ = ticket::decode_last(record.value);
  if (key == timestamp::kBoundKey) timestamp_bound_ = timestamp::decode_number(record.value);
  if (key.starts_with(lock::kLockPrefix)) {
    const auto stored = lock::decode_lock(record.value);
    if (stored && stored->holder) ++held_locks_;
  }
}

std::string Contents::text(const services::Position& position) const {
  std::string text;
  if (!series_ids_.empty()) {
    text = formatted("{} series with {}, ", series_ids_.size(), count_of(numbers_, "number"));
  }
  // A recovery creates the unnamed sequence. Do not report that to a user of only series.
  const ticket::Counters counters = ticket::counters_of(position);
  const bool is_only_moved = !series_ids_.empty() && counters.sequences == 1 &&
                             counters.keys() == 0 && last_unnamed_ == counters.beginning;
  text += machines().summary(is_only_moved ? services::Position{} : position);
  if (timestamp_bound_) text += formatted(", timestamps up to {}", *timestamp_bound_);
  if (held_locks_ > 0) text += ", " + count_of(held_locks_, "held lock");
  if (tree_nodes_ > kBuiltInTreeNodes) {
    text += ", " + count_of(tree_nodes_ - kBuiltInTreeNodes, "ZooKeeper node");
  }
  return text;
}

Result<std::string> contents_of_directory(const std::string& path) {
  Result<std::string> text = Error{};
  const Status read = store::read_verified_directory(
      path, [&text](const store::Opened& opened, services::Records& records) {
        text = contents_after_log(opened, records);
      });
  return read ? text : read.error();
}

}  // namespace ticketd::replica
