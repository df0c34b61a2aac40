#include "tests/replica/two_clusters_ledger.h"

#include <algorithm>

namespace ticketd::replica::testing {
namespace {

void extend(Ledger::Prefixes& prefixes, const Ledger::Prefixes& more) {
  for (const auto& [cluster, index] : more) prefixes[cluster] = std::max(prefixes[cluster], index);
}

}  // namespace

std::string name_of_cluster(std::uint64_t cluster) {
  return cluster == Sites::kOld ? "old" : "copy " + std::to_string(cluster >> 40);
}

Ledger::Ledger(Sites& sites, std::function<void(const std::string&)> violated)
    : sites_(sites), violated_(std::move(violated)) {
  sites.network.tap = std::bind_front(&Ledger::tell, this);
}

// --- What nodes know -----------------------------------------------------------------------------

FakeNetwork::Arrival Ledger::tell(std::uint64_t from) {
  const std::uint64_t cluster = sites_.cluster_of(from);
  const raft::Index has = std::max(sites_.at(from).replica->position().index, memory(from).logged);
  return [this, cluster, has, known = memory(from).known.back().second](std::uint64_t to) {
    const std::uint64_t own = sites_.cluster_of(to);
    if (own != cluster) meetings_.insert(std::minmax(own, cluster));
    auto& history = memory(to).known;
    Prefixes now = history.back().second;
    extend(now, own == cluster ? known : Prefixes{{cluster, has}});
    if (now == history.back().second) return;
    history.emplace_back(sites_.at(to).replica->node().last_index(), std::move(now));
  };
}

bool Ledger::have_met(std::uint64_t one, std::uint64_t other) const {
  return meetings_.contains(std::minmax(one, other));
}

/// An entry of a recovery is in no other cluster's log, but may have the index and term of one.
raft::Index Ledger::last_number_on_disk(std::uint64_t id, std::uint64_t cluster) {
  const DurableState& disk = *sites_.at(id).durable;
  const bool is_copy = cluster != disk.identity.cluster_id;
  const raft::Index end = disk.compacted.index + disk.log.size();
  raft::Index last = disk.applied.position.index;
  for (const Number& number : numbers_) {
    const raft::Index index = number.entry.index;
    if (number.cluster != cluster || index <= last || index > end) continue;
    if (is_copy && index.value >= disk.identity.incarnation.value) continue;
    if (disk.log[index - disk.compacted.index - 1].term == number.entry.term) last = index;
  }
  return last;
}

void Ledger::starts(std::uint64_t id) {
  Memory& own = memory(id);
  own.known = {{raft::Index(), own.stored}};
  own.logged = last_number_on_disk(id, sites_.cluster_of(id));
}

std::function<void()> Ledger::stores(std::uint64_t id) {
  return [&own = memory(id), known = memory(id).known.back().second] { own.stored = known; };
}

// --- Operators -----------------------------------------------------------------------------------

void Ledger::copied(std::uint64_t id, std::uint64_t parent) {
  kept(sites_.cluster_of(id), parent, last_number_on_disk(id, parent));
}

void Ledger::kept(std::uint64_t cluster, std::uint64_t other, raft::Index read) {
  extend(histories_[cluster].kept, {{other, read}});
}

void Ledger::stop_at(std::uint64_t cluster, std::optional<raft::Index> last) {
  History& history = histories_[cluster];
  history.stopped_at = last;
  if (last && history.last_change > *last) {
    violated_("kept: " + name_of_cluster(cluster) + " has changed since a `keep` read its numbers");
  }
}

void Ledger::changed(std::uint64_t cluster, raft::Index index) {
  histories_[cluster].last_change = std::max(histories_[cluster].last_change, index);
}

bool Ledger::has_all_changes(std::uint64_t copy, std::uint64_t parent) {
  const History& history = histories_[parent];
  return history.doubts == 0 && history.last_change <= histories_[copy].kept[parent];
}

std::uint64_t Ledger::look_up_highest(Kind kind) {
  ++lookups_[kind];
  return highest_[kind];
}

// --- Numbers -------------------------------------------------------------------------------------

void Ledger::request(std::uint64_t id, Kind kind, const Sites::Issued& done) {
  const std::uint64_t cluster = sites_.cluster_of(id);
  const Replica& leader = *sites_.at(id).replica;
  History& history = histories_[cluster];
  ++history.doubts;
  const auto answered = [=, this, &history, &leader, &own = memory(id), kept = history.kept,
                         term = leader.node().current_term(), end = leader.node().last_index(),
                         lookups = lookups_[kind],
                         process = std::weak_ptr(sites_.at(id).process)](auto value) {
    // A former leader passes on its successor's answer, and does not know that entry.
    const bool still_leads =
        !process.expired() && leader.leads() && leader.node().current_term() == term;
    if (still_leads && (value || leader.node().last_index() == end)) --history.doubts;
    if (value) highest_[kind] = std::max(highest_[kind], *value);
    if (value && still_leads) {
      const raft::Index index = leader.position().index;
      Number number{cluster, kind, *value, {index, term}, lookups == lookups_[kind], {}, kept};
      for (const auto& [since, known] : own.known) {
        if (since < index) extend(number.known, known);
      }
      record(number);
    }
    done(value);
  };
  sites_.request(id, kind, answered);
}

void Ledger::record(const Number& number) {
  changed(number.cluster, number.entry.index);
  if (const auto last = histories_[number.cluster].stopped_at; last && number.entry.index > *last) {
    violated_("kept: " + name_of_cluster(number.cluster) + " has issued the " +
              to_string(number.kind) + " " + std::to_string(number.value) +
              " after a `keep` has read its numbers");
  }
  for (const Number& other : numbers_) {
    if (other.kind != number.kind || other.cluster == number.cluster) continue;
    check_above(number, other);
    check_above(other, number);
  }
  numbers_.push_back(number);
}

/// A lower number counts as a repeat. So a lock's fencing number never goes back either.
void Ledger::check_above(const Number& number, const Number& other) {
  if (number.value > other.value || !other.is_listed) return;
  const auto covers = [&other](const Prefixes& prefixes) {
    const auto prefix = prefixes.find(other.cluster);
    return prefix != prefixes.end() && other.entry.index <= prefix->second;
  };
  if (!covers(number.known) && !covers(number.kept)) return;
  violated_(std::string(covers(number.kept) ? "kept: " : "known: ") +
            name_of_cluster(number.cluster) + " has issued the " + to_string(number.kind) + " " +
            std::to_string(number.value) + " at index " + std::to_string(number.entry.index.value) +
            ", although " + name_of_cluster(other.cluster) + " had issued " +
            std::to_string(other.value) + " at index " + std::to_string(other.entry.index.value));
}

}  // namespace ticketd::replica::testing
