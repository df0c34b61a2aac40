#include "tests/sim/node/durable_state.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "tests/store/map_table.h"

namespace ticketd::sim {

std::uint64_t chain_of(std::uint64_t previous, const raft::Entry& entry) {
  const std::uint64_t hash = hash64(entry.payload.view(), previous);
  return (hash ^ (entry.term.value * 0x9e3779b97f4a7c15)) * 0xff51afd7ed558ccd +
         static_cast<std::uint64_t>(entry.type);
}

std::optional<raft::Term> DurableState::term_at(raft::Index index) const {
  if (index == compacted.index) return compacted.term;
  if (index < compacted.index || index > last_index()) return std::nullopt;
  return entry_at(index).term;
}

std::optional<std::uint64_t> DurableState::chain_at(raft::Index index) const {
  if (index == compacted.index) return compacted_chain;
  if (index < compacted.index || index > last_index()) return std::nullopt;
  return log[index - (compacted.index + 1)].chain;
}

raft::Configuration DurableState::newest_configuration() const {
  for (auto newest = log.rbegin(); newest != log.rend(); ++newest) {
    if (newest->entry.type != raft::EntryType::kConfiguration) continue;
    return raft::Configuration::decode(newest->entry.payload.view()).value();
  }
  return compacted_configuration.configuration;
}

void DurableState::make_journal(const store::JournalShape& made) {
  shape = made;
  ENSURE(store::create_journal(journal, shape).ok());
}

void DurableState::lose() {
  lost = true;
  journal = SimulatedFile("lost journal");
  stored = {};
  records = {};
  intact_records.reset();
  other_records = {};
  files.clear();
}

void DurableState::bootstrap(const raft::Entry& first) {
  hard_state.current_term = first.term;
  log.push_back({first, chain_of(0, first)});
  stored.hard_state = hard_state;
  stored.log = log;
  ++stored.journal_mark.checkpoint;
}

// --- Transactions --------------------------------------------------------------------------------

void DurableState::store(const store::Batch& batch) {
  if (batch.hard_state) stored.hard_state = *batch.hard_state;
  if (!batch.entries.empty()) {
    ENSURE_GT(batch.entries.front().index, compacted.index);
    const std::uint64_t kept = batch.entries.front().index - (compacted.index + 1);
    ENSURE_LE(kept, stored.log.size());
    stored.log.resize(kept);
    for (const raft::Entry& entry : batch.entries) {
      const std::uint64_t chain = stored.log.empty() ? compacted_chain : stored.log.back().chain;
      stored.log.push_back({entry, chain_of(chain, entry)});
    }
  }
  stored.journal_mark.sequence = batch.journal_sequence;
  stored.journal_mark.epoch = batch.journal_epoch.value_or(stored.journal_mark.epoch);
  ++stored.journal_mark.checkpoint;
}

void DurableState::write(std::string_view changes) {
  store::testing::write_into(records, changes);
  if (!intact_records) return;
  store::testing::write_into(*intact_records, changes);
  if (records == *intact_records) intact_records.reset();  // the damage was overwritten
}

void DurableState::compact(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const StoredEntry& first = stored.log.front();
    ENSURE_EQ(first.chain, log.front().chain);
    if (first.entry.type == raft::EntryType::kConfiguration) {
      compacted_configuration = {first.entry.index,
                                 raft::Configuration::decode(first.entry.payload.view()).value()};
    }
    compacted = {first.entry.index, first.entry.term};
    compacted_chain = first.chain;
    stored.log.pop_front();
    log.pop_front();
  }
}

void DurableState::switch_to(raft::SnapshotId snapshot_id, const store::Switch& to) {
  compacted = snapshot_id;
  compacted_chain = to.chain;
  compacted_configuration = to.state.configuration;
  log.clear();
  stored.log.clear();
  applied = to.state;
  std::swap(records, other_records);
  intact_records.reset();
  ++generation;
}

// --- Coming back ---------------------------------------------------------------------------------

RecordStore DurableState::state() const {
  return store::testing::state_in(intact_records ? *intact_records : records);
}

store::MetaRecord DurableState::record() const {
  store::MetaRecord record;
  record.generation = generation;
  record.segments = segments;
  record.hard_state = stored.hard_state;
  record.position = applied.position;
  record.compacted = compacted;
  record.compacted_chain = compacted_chain;
  record.last_index = compacted.index + stored.log.size();
  record.journal_id = shape.id;
  record.journal = stored.journal_mark;
  return record;
}

/// Recovers as if the process had been killed without a power cut. No journal records are lost in
/// that case, so a gap in the journal is an error.
Result<store::Recovered> DurableState::recover() const {
  Result<store::Recovered> found = store::recover(journal, record(), store::Ending::kProcess);
  if (found && found->end == store::JournalEnd::kLost) return Error{found->describe_end()};
  return found;
}

Result<store::Recovered> DurableState::recover_at_start() {
  if (!recovered_) return recover();
  return *std::exchange(recovered_, std::nullopt);
}

bool DurableState::matches(const store::Batch& recovered) const {
  if (recovered.hard_state.value_or(stored.hard_state) != hard_state) return false;
  const raft::Entries& entries = recovered.entries;
  const std::uint64_t kept =
      entries.empty() ? stored.log.size() : entries.front().index - (compacted.index + 1);
  std::uint64_t chain = kept == 0 ? compacted_chain : stored.log[kept - 1].chain;
  for (const raft::Entry& entry : entries) chain = chain_of(chain, entry);
  return kept + entries.size() == log.size() && chain == chain_at(last_index());
}

namespace {

/// The location of a journal record that is not in the database yet.
struct Extent {
  std::uint64_t sequence = 0;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

std::vector<Extent> live_records(const SimulatedFile& journal, const store::JournalShape& shape,
                                 const store::JournalMark& mark) {
  std::vector<Extent> live;
  std::string half(shape.half_bytes, '\0');
  for (const unsigned which : {0U, 1U}) {
    ENSURE(journal.read(shape.half_start(which), half).ok());
    for (std::uint64_t at = 0; at < half.size(); at += store::kBlockBytes) {
      const auto record = store::find_record(std::string_view(half).substr(at), shape.id);
      if (!record || record->header.epoch != mark.epoch ||
          record->header.sequence <= mark.sequence) {
        continue;
      }
      const std::uint64_t begin = shape.half_start(which) + at;
      live.push_back({record->header.sequence, begin,
                      begin + store::kRecordHeaderBytes + record->header.payload_bytes});
    }
  }
  return live;
}

}  // namespace

DurableState::RotPosition DurableState::draw_rot(Random& random) const {
  constexpr std::uint64_t kFileHeaderBytes = 40;
  std::vector<Extent> live = live_records(journal, shape, stored.journal_mark);
  const auto newest =
      std::max_element(live.begin(), live.end(),
                       [](const Extent& a, const Extent& b) { return a.sequence < b.sequence; });
  RotPosition position;
  Extent last;
  const auto has_receipt_at = [&](std::uint64_t offset) {
    std::string block(store::kBlockBytes, '\0');
    ENSURE(journal.read(offset, block).ok());
    return store::find_receipt(block, stored.journal_mark.epoch, shape.id) == newest->sequence;
  };
  if (newest != live.end() && !has_receipt_at(newest->begin) &&
      !has_receipt_at(store::round_up_to_block(newest->end))) {
    last = *newest;
    live.erase(newest);
  }
  if (!live.empty() && random.chance(3, 4)) {
    const Extent& record = live[random.below(live.size())];
    position.offset = record.begin + random.below(record.end - record.begin);
  } else {
    do {
      position.offset = random.below(journal.size());
    } while (position.offset >= last.begin && position.offset < last.end);
  }
  position.acknowledged = position.offset < kFileHeaderBytes ||
                      std::any_of(live.begin(), live.end(), [&](const Extent& record) {
                        return position.offset >= record.begin && position.offset < record.end;
                      });
  return position;
}

void DurableState::rot(const RotPosition& position, unsigned bit) {
  journal.flip_bit(position.offset, bit);
  has_bit_rot |= position.acknowledged;
  recovered_.reset();
}

store::Opened DurableState::open() const {
  store::Opened opened;
  opened.identity = identity;
  opened.applied = applied;
  raft::Restored& restored = opened.restored;
  restored.hard_state = stored.hard_state;
  restored.compacted = compacted;
  restored.last_index = compacted.index + stored.log.size();
  restored.applied_index = applied.position.index;
  if (compacted.index.value > 0) restored.configurations.push_back(compacted_configuration);
  raft::Term term = compacted.term;
  const auto add_configuration = [&](const raft::Entry& entry) {
    restored.configurations.push_back(
        {entry.index, raft::Configuration::decode(entry.payload.view()).value()});
  };
  // The newest configuration that is already applied. Older configurations are not needed.
  const raft::Entry* current = nullptr;
  for (const StoredEntry& each : stored.log) {
    const raft::Entry& entry = each.entry;
    if (entry.term != term || restored.term_starts.empty()) {
      restored.term_starts.push_back({entry.index, entry.term});
    }
    term = entry.term;
    if (entry.index > restored.applied_index) restored.entries.push_back(entry);
    if (entry.type != raft::EntryType::kConfiguration) continue;
    if (entry.index <= restored.applied_index) {
      current = &entry;
      continue;
    }
    if (current != nullptr) add_configuration(*std::exchange(current, nullptr));
    add_configuration(entry);
  }
  if (current != nullptr) add_configuration(*current);
  return opened;
}

}  // namespace ticketd::sim
