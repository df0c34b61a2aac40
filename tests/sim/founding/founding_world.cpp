#include <algorithm>
#include <cstdio>
#include <set>
#include <utility>

#include "tests/sim/founding/founding.h"
#include "tests/sim/plan.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kMaxFaultTime = 120 * kSecond;
constexpr Micros kFoundingTimeout = 120 * kSecond;
/// An address that no host has. Used as a wrong list entry.
constexpr const char* kUnusedAddress = "nobody:9000";

}  // namespace

Founding::Founding(std::uint64_t seed, bool logs) : logs_(logs), random_(seed) {
  constexpr unsigned kSizes[] = {1, 2, 3, 3, 3, 3, 4, 5};
  const unsigned size = kSizes[random_.below(std::size(kSizes))];
  for (std::uint32_t i = 0; i < size; ++i) {
    std::string name = "n";
    list_.push_back(name.append(std::to_string(i + 1)).append(":9000"));
    hosts_.push_back(std::make_unique<Host>());
    hosts_.back()->index = i;
  }
  for (const auto& host : hosts_) {
    for (std::uint32_t i = 0; i < size; ++i) host->resolved_hosts.emplace_back(i);
  }
}

void Founding::run() {
  for (const auto& host : hosts_) {
    events_.after(random_.below(random_.chance(1, 2) ? kSecond : 20 * kSecond),
                  [this, &host = *host] { start(host); });
  }
  const Micros end = random_.between(kSecond, kMaxFaultTime);
  const Micros interval = random_.between(kSecond / 10, 5 * kSecond);
  Micros next = random_.below(2 * interval);
  while (events_.now() < end) {
    if (events_.now() >= next) {
      fault();
      next = events_.now() + random_.below(2 * interval);
    }
    step();
  }
  heal();
  const Micros timeout = events_.now() + kFoundingTimeout;
  while (!is_healthy() && !has_lost_quorum() && events_.now() < timeout) step();
  require(is_healthy() || has_lost_quorum(),
          "after the faults ended, the listed nodes did not form one working cluster");
}

void Founding::step() {
  const Event event = events_.pop();
  const auto action = events_.take_action(event.slot);
  if (event.process == kNoProcess || hosts_[event.process]->life == event.life) action();
}

void Founding::schedule(const Host& host, Micros delay, std::function<void()> action) {
  events_.push_action(events_.now() + delay, host.index, host.life, std::move(action));
}

Founding::Host* Founding::reach(const Host& from, const std::string& address) {
  const auto entry = std::find(list_.begin(), list_.end(), address);
  if (entry == list_.end()) return nullptr;
  const auto to = from.resolved_hosts[static_cast<std::size_t>(entry - list_.begin())];
  if (!to) return nullptr;
  const auto cut = cut_until_.find({std::min(from.index, *to), std::max(from.index, *to)});
  const bool is_cut = cut != cut_until_.end() && events_.now() < cut->second;
  return is_cut || !hosts_[*to]->up ? nullptr : hosts_[*to].get();
}

// --- Faults --------------------------------------------------------------------------------------

void Founding::fault() {
  Host& host = *hosts_[random_.below(hosts_.size())];
  switch (random_.below(5)) {
    case 0:
    case 1:
      return crash(host);
    case 2:
      return lose_disks();
    case 3:
      return cut();
    default:
      return misdirect_name(host);
  }
}

void Founding::crash(Host& host) {
  if (!host.up) return;
  log(host, "crashes");
  stop(host);
  const Micros downtime =
      random_.chance(1, 2) ? random_.below(kSecond) : random_.below(20 * kSecond);
  events_.after(downtime, [this, &host] { start(host); });
}

/// Erases one disk, or about half of the disks. If a cluster has ever been open to clients, at
/// least one of its members keeps its disk.
void Founding::lose_disks() {
  const bool many = random_.chance(1, 2);
  for (const auto& host : hosts_) {
    if (random_.chance(1, 2) && many) continue;
    const std::uint64_t cluster = host->disk.cluster;
    const auto holders = std::count_if(hosts_.begin(), hosts_.end(), [&](const auto& other) {
      return is_required_for_safety(*other, cluster);
    });
    if (is_required_for_safety(*host, cluster) && holders < 2) continue;
    log(*host, "loses its disk");
    crash(*host);
    host->disk = {};
    if (!many) return;
  }
}

void Founding::cut() {
  const auto one = static_cast<std::uint32_t>(random_.below(hosts_.size()));
  const Micros until = events_.now() + random_.below(10 * kSecond);
  const bool from_all = random_.chance(1, 2);
  for (std::uint32_t other = 0; other < hosts_.size(); ++other) {
    if (other == one || (!from_all && random_.chance(1, 2))) continue;
    cut_until_[{std::min(one, other), std::max(one, other)}] = until;
  }
}

/// Makes a name resolve to nothing, or to a random host, for a while.
void Founding::misdirect_name(Host& host) {
  auto& name = host.resolved_hosts[random_.below(host.resolved_hosts.size())];
  const auto right = static_cast<std::uint32_t>(&name - host.resolved_hosts.data());
  name = random_.chance(1, 2)
             ? std::nullopt
             : std::optional(static_cast<std::uint32_t>(random_.below(hosts_.size())));
  log(host, "resolves ", list_[right], " to ", name ? list_[*name] : "nothing");
  events_.after(random_.below(10 * kSecond), [&name, right] { name = right; });
}

/// Returns the list in a different order, sometimes with a wrong entry.
Founding::List Founding::shuffled_list() {
  List other = list_;
  std::swap(other[random_.below(other.size())], other[random_.below(other.size())]);
  if (random_.chance(1, 2)) other[random_.below(other.size())] = kUnusedAddress;
  return other;
}

void Founding::heal() {
  healed_ = true;
  cut_until_.clear();
  for (const auto& host : hosts_) {
    for (std::uint32_t i = 0; i < hosts_.size(); ++i) host->resolved_hosts[i] = i;
    const bool wrong_list = host->list != list_;
    if (host->up && wrong_list) stop(*host);
    events_.after(random_.below(kSecond), [this, &host = *host] { start(host); });
  }
}

// --- Checks --------------------------------------------------------------------------------------

raft::Configuration Founding::newest_configuration(const Disk& disk) const {
  for (auto entry = disk.log.rbegin(); entry != disk.log.rend(); ++entry) {
    if (entry->type == raft::EntryType::kConfiguration) {
      return raft::Configuration::decode(entry->payload.view()).value();
    }
  }
  return {};
}

/// Returns true if, judging by the host's disk, the cluster may have opened to clients.
bool Founding::may_have_opened(const Host& host, std::uint64_t cluster) const {
  const raft::Configuration newest = newest_configuration(host.disk);
  return cluster != 0 && host.disk.cluster == cluster && !newest.empty() &&
         (newest.is_open() || newest.is_full());
}

/// Returns true if the host's disk belongs to an initial voter of this cluster, or to a node that
/// joined after the cluster opened to clients. No second cluster may open while such a disk exists.
bool Founding::is_required_for_safety(const Host& host, std::uint64_t cluster) const {
  const auto initial_members = initial_members_.find(cluster);
  return initial_members != initial_members_.end() && host.disk.cluster == cluster &&
         (!host.disk.joined_early || initial_members->second.is_voter(host.disk.member));
}

void Founding::check_nothing_was_open() const {
  for (const auto& [cluster, list] : open_) {
    for (const auto& other : hosts_) {
      require(!may_have_opened(*other, cluster), "a cluster was founded although ",
              list_[other->index],
              " still has data of an earlier cluster that was open to clients");
    }
  }
}

void Founding::opened(const Host& host) {
  const std::uint64_t cluster = host.disk.cluster;
  if (!open_.emplace(cluster, lists_.at(cluster)).second) return;
  initial_members_[cluster] = host.node->committed_configuration().configuration;
  log(host, "knows that cluster ", cluster, " is open");
  const auto nodes_of = [](const List& list) { return std::set(list.begin(), list.end()); };
  for (const auto& [other, list] : open_) {
    require(other == cluster || nodes_of(list) != nodes_of(lists_.at(cluster)), "clusters ", other,
            " and ", cluster,
            " both opened to clients, although they have the same --cluster list");
  }
}

void Founding::issued(const Host& host, raft::Index at) {
  const std::pair by{host.disk.cluster, at.value};
  const auto& before = issued_.emplace(host.numbers_issued, by).first->second;
  require(before == by, "number ", host.numbers_issued, " was issued twice: at index ", by.second,
          " of cluster ", by.first, ", and at index ", before.second, " of cluster ", before.first);
}

/// Returns true if a cluster that may have issued numbers has lost the majority of its disks, so
/// that an operator has to recover it.
bool Founding::has_lost_quorum() const {
  return std::any_of(hosts_.begin(), hosts_.end(), [this](const auto& host) {
    const State state = probed(*host).state;
    if (state != State::kFull && state != State::kOpen) return false;
    const auto is_here = [&](const auto& other) {
      return other->disk.cluster == host->disk.cluster;
    };
    const Host* longest = host.get();
    for (const auto& other : hosts_) {
      if (is_here(other) && other->disk.log.size() > longest->disk.log.size()) {
        longest = other.get();
      }
    }
    const raft::Configuration newest = newest_configuration(longest->disk);
    const auto left = std::count_if(hosts_.begin(), hosts_.end(), [&](const auto& other) {
      return is_here(other) && newest.is_voter(other->disk.member);
    });
    return static_cast<std::size_t>(left) < newest.quorum_size();
  });
}

/// Returns true if all hosts are voters of the same cluster, and that cluster issues numbers.
bool Founding::is_healthy() const {
  return std::all_of(hosts_.begin(), hosts_.end(), [this](const auto& host) {
    if (!host->node || host->disk.cluster != hosts_.front()->disk.cluster) return false;
    const raft::Configuration& committed = host->node->committed_configuration().configuration;
    return committed.is_open() && committed.is_voter(host->disk.member) && host->numbers_issued > 0;
  });
}

std::string Founding::describe() const {
  std::ostringstream out;
  for (const auto& host : hosts_) {
    out << "  " << list_[host->index] << (host->up ? "" : " down") << " member "
        << host->disk.member << " of cluster " << host->disk.cluster;
    if (host->node) {
      const raft::Configuration& newest = host->node->configuration().configuration;
      out << ' ' << to_string(host->node->role()) << " term " << host->node->current_term()
          << (newest.is_open()   ? " open"
              : newest.is_full() ? " full"
                                 : " closed")
          << " {";
      for (const raft::Member& member : newest.members()) {
        out << ' ' << member.id << (member.voter ? "" : "?");
      }
      out << " }";
    }
    out << '\n';
  }
  return std::move(out).str();
}

void Founding::write_line(const Host& who, const std::string& line) const {
  std::fprintf(stderr, "%12.6f  %s  %s\n", static_cast<double>(events_.now()) / 1e6,
               list_[who.index].c_str(), line.c_str());
}

}  // namespace ticketd::sim
