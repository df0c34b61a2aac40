// Simulates how nodes with the same --cluster list form a new cluster. Meanwhile, nodes crash, lose
// their disks, are partitioned, resolve names to the wrong hosts, and are started with different
// lists.
//
// Uses the server's Raft core, Hello validation and founding decisions
// (replica/members/founding.h). There are no snapshots. Checks that at most one cluster per list
// opens to clients, that no number is issued twice, and that some cluster issues numbers in the
// end.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "base/random.h"
#include "raft/node.h"
#include "replica/members/founding.h"
#include "tests/sim/events.h"

namespace ticketd::sim {

class Founding {
 public:
  /// If `logs` is set, writes a trace of the run to standard error.
  Founding(std::uint64_t seed, bool logs);
  /// Throws a Violation if a check fails.
  void run();
  std::string describe() const;

 private:
  using List = std::vector<std::string>;
  using State = net::Probed::State;

  /// The data that survives the end of the process.
  struct Disk {
    /// 0 if the disk is empty.
    std::uint64_t cluster = 0;
    raft::MemberId member;
    bool joined_early = false;
    raft::HardState hard_state;
    raft::Entries log;
  };
  /// A machine with its disk and, while it is up, its process.
  struct Host {
    std::uint32_t index = 0;
    Disk disk;
    List list;
    bool up = false;
    std::uint32_t life = 0;
    std::uint64_t process = 0;
    /// Null until the process has founded or joined a cluster.
    std::unique_ptr<raft::Node> node;
    std::optional<Micros> alarm_at;
    Micros leader_seen_at = 0;
    Micros next_join_at = 0;
    /// How many numbers the cluster has issued, according to the entries that this node has
    /// applied.
    std::uint64_t numbers_issued = 0;
    /// For each name on the --cluster list: the host that the name resolves to here, if any.
    std::vector<std::optional<std::uint32_t>> resolved_hosts;
  };

  // The behavior of nodes. Defined in founding.cpp.
  void start(Host& host);
  void stop(Host& host);
  void run_member(Host& host);
  void process_ready(Host& host);
  void save(Host& host, raft::Save save);
  void apply(Host& host, const raft::Entries& entries);
  void send(Host& from, const raft::Envelope& envelope);
  void arrive(Host& from, Host& to, std::uint64_t cluster, const raft::Envelope& envelope);
  void probe_list(Host& host);
  void act(Host& host, const std::vector<replica::ProbeResult>& results);
  void bootstrap(Host& host, std::size_t entry);
  void join(Host& host, const replica::Verdict& verdict, const std::string& contact, unsigned hops);
  void await_admission(Host& host, Host& leader, raft::MemberId joiner, unsigned tries);
  void discard_data(Host& host);
  void take_number(Host& host);
  net::Probed probed(const Host& host) const;

  // Faults and checks. Defined in founding_world.cpp.
  Host* reach(const Host& from, const std::string& address);
  void schedule(const Host& host, Micros delay, std::function<void()> action);
  void step();
  void fault();
  void crash(Host& host);
  void lose_disks();
  void cut();
  void misdirect_name(Host& host);
  List shuffled_list();
  void heal();
  void check_nothing_was_open() const;
  void opened(const Host& host);
  void issued(const Host& host, raft::Index at);
  bool may_have_opened(const Host& host, std::uint64_t cluster) const;
  bool is_required_for_safety(const Host& host, std::uint64_t cluster) const;
  bool has_lost_quorum() const;
  bool is_healthy() const;
  raft::Configuration newest_configuration(const Disk& disk) const;
  raft::Time now() const { return raft::Time(1'000'000 + events_.now()); }

  template <class... Parts>
  void log(const Host& who, const Parts&... parts) const {
    if (logs_) write_line(who, (std::ostringstream() << ... << parts).str());
  }
  void write_line(const Host& who, const std::string& line) const;

  const bool logs_;
  Random random_;
  EventQueue events_;
  List list_;
  std::vector<std::unique_ptr<Host>> hosts_;
  /// For each pair of hosts: the time until which messages between them are lost.
  std::map<std::pair<std::uint32_t, std::uint32_t>, Micros> cut_until_;
  bool healed_ = false;
  /// For each cluster: the list from which it was founded.
  std::map<std::uint64_t, List> lists_;
  /// The --cluster list of each cluster that has ever been open to clients.
  std::map<std::uint64_t, List> open_;
  /// The members of each cluster at the moment when it opened to clients.
  std::map<std::uint64_t, raft::Configuration> initial_members_;
  /// For each number that was issued: the cluster, and the index of the entry that issued it.
  std::map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> issued_;
};

}  // namespace ticketd::sim
