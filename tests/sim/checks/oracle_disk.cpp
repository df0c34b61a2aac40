// Checks of everything that nodes write to their disks.
#include <utility>

#include "replica/services.h"
#include "tests/sim/checks/oracle.h"

namespace ticketd::sim {

using raft::Index;
using raft::Term;

void Oracle::saving(std::uint32_t process, const raft::Save& save) {
  if (observer_ != nullptr) observer_->on_save(process, save);
  const DurableState& durable = *durable_states_[process];
  require(save.hard_state || !save.entries.empty(), durable.member(), " saves nothing");
  if (save.hard_state) {
    const raft::HardState& before = durable.hard_state;
    const raft::HardState& after = *save.hard_state;
    require(before.current_term <= after.current_term, durable.member(),
            ": the durable term decreases from ", before.current_term, " to ", after.current_term);
    require(after.commit_index <= reference.last(), durable.member(), " saves commit index ",
            after.commit_index, ", but the last committed index is ", reference.last());
    if (after.has_voted) {
      const auto vote =
          votes_.emplace(std::pair(durable.member(), after.current_term), after.voted_for).first;
      require(vote->second == after.voted_for, durable.member(), " votes in term ",
              after.current_term, " for ", vote->second, " and for ", after.voted_for);
    } else {
      require(!votes_.contains({durable.member(), after.current_term}), durable.member(),
              " forgets its vote in term ", after.current_term);
    }
  }
  if (save.entries.empty()) return;
  const Index first = save.entries.front().index;
  require(first > durable.compacted.index && first <= durable.last_index() + 1, durable.member(),
          " saves entries starting at index ", first, ", but its log covers (",
          durable.compacted.index, ", ", durable.last_index(), "]");
  require(first > durable.applied.position.index, durable.member(), " overwrites entry ", first,
          ", which is already applied on its disk");
  if (first <= durable.last_index()) {
    ++truncations;
    // An entry that was committed in term T may still be overwritten on a lagging node, by entries
    // from a term below T. That is safe, because the node was not part of the committing majority.
    const bool committed =
        first <= reference.last() && durable.chain_at(first) == reference.chain(first);
    require(!committed || save.entries.front().term < reference.committed_in(first),
            durable.member(), " truncates entry ", first, ", which is committed");
    std::vector<raft::ConfigurationAt>& on_disk = on_disk_[process];
    // The list never becomes empty, because the first configuration is never truncated.
    while (on_disk.back().index >= first) on_disk.pop_back();
  }
  const Term term =
      save.hard_state ? save.hard_state->current_term : durable.hard_state.current_term;
  require(save.entries.back().term <= term, durable.member(), " saves entries of term ",
          save.entries.back().term, ", but its durable term is only ", term);
}

std::uint64_t Oracle::saving_entry(std::uint32_t process, std::uint64_t previous,
                                   const raft::Entry& entry) {
  const std::uint64_t chain = chain_of(previous, entry);
  const auto conflict = [&] {
    fail(member(process), " holds entry ", entry.index, " of term ", entry.term,
         ", but its log up to that entry differs from another node's log");
  };
  if (entry.type == raft::EntryType::kConfiguration) {
    check_new_configuration(*durable_states_[process], entry);
    on_disk_[process].push_back(
        {entry.index, raft::Configuration::decode(entry.payload.view()).value()});
  }
  if (entry.index.value >= newest_.size()) newest_.resize(entry.index.value + 1);
  KnownEntry& newest = newest_[entry.index.value];
  if (newest.term == entry.term) {
    if (newest.chain != chain) conflict();
  } else if (newest.term < entry.term) {
    if (newest.term.value > 0) others_.emplace(std::pair(entry.index, newest.term), newest.chain);
    newest = {entry.term, chain};
  } else if (others_.emplace(std::pair(entry.index, entry.term), chain).first->second != chain) {
    conflict();
  }
  return chain;
}

/// Checks that a leader proposes a configuration only after committing both the previous
/// configuration and an entry of its own term (Raft thesis 4.1, and its later correction).
void Oracle::check_new_configuration(const DurableState& durable, const raft::Entry& entry) const {
  if (entry.index <= reference.last()) return;
  require(reference.has_term(entry.term), durable.member(), " saves a configuration at index ",
          entry.index, " before its leader has committed any entry in term ", entry.term);
  for (auto stored = durable.log.rbegin();
       stored != durable.log.rend() && stored->entry.index > reference.last(); ++stored) {
    require(
        stored->entry.type != raft::EntryType::kConfiguration || stored->entry.index >= entry.index,
        durable.member(), " has a configuration at index ", entry.index,
        ", but the earlier configuration at index ", stored->entry.index, " is not committed");
  }
}

void Oracle::applied(std::uint32_t process, const store::AppliedState& applied) {
  ProcessState& state = states_[process];
  const DurableState& durable = *durable_states_[process];
  const Index index = applied.position.index;
  require(index >= state.applied, durable.member(), " applies up to ", index, " after ",
          state.applied);
  require(index <= durable.last_index(), durable.member(), " applies entry ", index,
          ", but its durable log ends at ", durable.last_index());
  state.applied = index;
  // Check the digest at the end of the event. Until then, the reference log lacks the entries that
  // the replica committed in this event.
  state.unchecked = {index, applied.position.digest};
}

std::uint64_t Oracle::installing(std::uint32_t process, raft::SnapshotId snapshot_id,
                                 const SnapshotContent& content) {
  const DurableState& durable = *durable_states_[process];
  const Index index = content.state.position.index;
  require(index == snapshot_id.index && content.state.position.term == snapshot_id.term,
          durable.member(), " installs a snapshot labeled with index ", snapshot_id.index,
          ", but its state is at index ", index);
  require(snapshot_id.index <= reference.last() &&
              reference.term(snapshot_id.index) == snapshot_id.term,
          durable.member(), " installs a snapshot at index ", snapshot_id.index,
          ", whose last entry was never committed");
  require(snapshot_id.index > durable.applied.position.index, durable.member(),
          " installs a snapshot at index ", snapshot_id.index, ", but has already applied index ",
          durable.applied.position.index);
  // If the log contains the snapshot's last entry, the node may have acknowledged the entries after
  // it, so they must be retained (Raft paper, section 7).
  require(durable.last_index() <= snapshot_id.index ||
              durable.term_at(snapshot_id.index) != snapshot_id.term,
          durable.member(), " installs a snapshot at index ", snapshot_id.index,
          ", although its log has that entry and continues to index ", durable.last_index());
  branches_replaced += durable.last_index() >= snapshot_id.index &&
                       durable.term_at(snapshot_id.index) != snapshot_id.term;
  require(content.state.configuration == reference.configuration(snapshot_id.index),
          durable.member(),
          " installs a snapshot with a different configuration than the committed one at ",
          snapshot_id.index);
  check_state_digest(process, index, content.state.position.digest);
  if (observer_ != nullptr) observer_->on_install(process, snapshot_id);
  states_[process].applied = index;
  on_disk_[process] = {content.state.configuration};
  return reference.chain(snapshot_id.index);
}

// --- Full scans ----------------------------------------------------------------------------------

void Oracle::scan() const {
  reference.recount();
  for (const DurableState* durable : durable_states_) {
    if (durable == nullptr) continue;
    std::uint64_t digest = replica::machines().counters_hash(durable->applied.position);
    for (const auto& [key, value] : durable->state()) {
      digest += services::record_hash(key, value);
    }
    require(digest == durable->applied.position.digest, durable->member(),
            ": the records on its disk do not match its digest at ",
            durable->applied.position.index);
    const Index applied = durable->applied.position.index;
    require(applied <= reference.last(), durable->member(), " has stored the state at index ",
            applied, ", which is not committed");
    require(durable->chain_at(applied) == reference.chain(applied), durable->member(),
            " has applied entries up to index ", applied, " that differ from the committed log");
  }
}

}  // namespace ticketd::sim
