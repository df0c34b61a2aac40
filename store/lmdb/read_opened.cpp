#include "store/lmdb/read_opened.h"

#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "store/lmdb/log_table.h"
#include "store/lmdb/verify.h"

namespace ticketd::store {
namespace {

/// Returns the index of the first entry with a later term, or last_index + 1 if there is none. Uses
/// a binary search, because terms never decrease.
raft::Index end_of_term(const Transaction& view, const Tables& tables, const MetaRecord& record,
                        const raft::TermStart& start) {
  raft::Index same = start.first;
  raft::Index other = record.last_index + 1;
  if (term_at(view, tables, record, record.last_index) == start.term) {
    return other;
  }
  while (other > same + 1) {
    const raft::Index middle = same + (other.value - same.value) / 2;
    (term_at(view, tables, record, middle) == start.term ? same : other) = middle;
  }
  return other;
}

void find_term_starts(const Transaction& view, const Tables& tables, const MetaRecord& record,
                      raft::Restored& restored) {
  raft::Index first = record.compacted.index + 1;
  while (first <= record.last_index) {
    restored.term_starts.push_back({first, term_at(view, tables, record, first)});
    first = end_of_term(view, tables, record, restored.term_starts.back());
  }
}

/// Reads the entries that were not applied yet, and the configurations among them.
Status read_rest(const Transaction& view, const Tables& tables, const MetaRecord& record,
                 raft::Restored& restored) {
  restored.entries = read_entries(view, tables, record, restored.applied_index + 1,
                                  record.last_index, std::numeric_limits<std::size_t>::max());
  for (const raft::Entry& entry : restored.entries) {
    if (entry.type == raft::EntryType::kConfiguration) {
      Result<raft::Configuration> members = raft::Configuration::decode(entry.payload.view());
      if (!members) {
        return members.error();
      }
      restored.configurations.push_back({entry.index, *std::move(members)});
    }
  }
  return {};
}

}  // namespace

Result<Opened> read_opened(const Environment& environment, const Tables& tables,
                           AppliedLog applied_log) {
  ReadTransaction view(environment);
  const bool skips = applied_log == AppliedLog::kSkip;
  MetaRecord record = read_record(view, tables);
  if (skips) record = without_applied_log(view, tables, record);
  Opened opened;
  for (auto [key, identity] : {std::pair(kIdentityKey, &opened.identity),
                               std::pair(kReadmissionKey, &opened.readmission)}) {
    const Result<std::optional<std::string>> value = get_value(view, tables.meta, key);
    if (!value) return damage_error("the database is damaged: " + value.error().message);
    if (!*value) continue;
    Result<Identity> decoded = decode_identity(**value);
    if (!decoded) return decoded.error();
    *identity = *std::move(decoded);
  }
  for (auto [key, text] :
       {std::pair(kDoubtKey, &opened.doubt), std::pair(kExclusionKey, &opened.exclusion)}) {
    const Result<std::optional<std::string>> value = get_value(view, tables.meta, key);
    if (!value) return damage_error("the database is damaged: " + value.error().message);
    *text = value->value_or("");
  }
  opened.applied = {record.position, read_configuration(view, tables, kConfigurationKey)};
  raft::Restored& restored = opened.restored;
  restored.hard_state = record.hard_state;
  restored.compacted = record.compacted;
  restored.last_index = record.last_index;
  restored.applied_index = record.position.index;
  restored.configurations.push_back(skips ? opened.applied.configuration
                                          : read_configuration(view, tables, kLogConfigurationKey));
  if (opened.applied.configuration.index > record.compacted.index) {
    restored.configurations.push_back(opened.applied.configuration);
  }
  find_term_starts(view, tables, record, restored);
  if (Status log = read_rest(view, tables, record, restored); !log) {
    return log.error();
  }
  return opened;
}

}  // namespace ticketd::store
