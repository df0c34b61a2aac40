// Upgrades, recoveries, restores and returns of a replaced site, while the series clients run.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/series/issued_ids.h"
#include "jepsen/series/site_clients.h"
#include "jepsen/series/workload.h"

namespace ticketd::jepsen::series {

struct Operations {
  /// The ticketd that the cluster runs until the clients have started. May be empty.
  std::filesystem::path upgrade_from;
  /// Each is kRecover, kRestore or kReturn. They take turns, one after each fault. If there are too
  /// few faults, the remaining disasters come at the end of the run.
  std::vector<std::string> disasters;
};

/// Points the link `ticketd` in the directory of the run to `program`, and returns the link. Nodes
/// that are started through it get the new program at their next start.
std::filesystem::path install(const std::filesystem::path& program, const RunOptions& run);

/// Runs the commands of an administrator on the main thread, while the clients keep sending
/// requests. Each operation ends when the clients get new numbers.
class OperatedWorkload : public Workload {
 public:
  OperatedWorkload(const Plugin& plugin, const ClientSetup& setup, Operations operations);

  Status start(std::chrono::milliseconds timeout) override;
  void fault(const std::string& name, const std::string& what) override;
  void wind_down() override;

 private:
  /// What the new cluster lacks.
  enum class Loss : std::uint8_t { kEndOfLog, kSinceBackup, kNothing };

  Status upgrade();
  /// Adds a failure if the series does not continue, or if a sequence repeats an id.
  void next_disaster();
  /// Replaces the cluster with one of `size` nodes: `survivor` and the next nodes.
  Status replace(Loss loss, std::uint32_t survivor, std::uint32_t size);
  /// Each function stops all nodes. The first two leave `survivor`, or its backup, with data that
  /// lacks the last numbers.
  Status fail_after_survivor(std::uint32_t survivor);
  Status fail_after_backup(std::uint32_t survivor);
  Status fail_before_leader(std::uint32_t survivor);
  /// Lets the clients get more numbers at `node`, and kills all nodes.
  Status issue_and_fail(std::uint32_t node);
  /// Resumes the paused series with the numbers that the clients have stored.
  Status resume(std::uint32_t node, bool is_after_keep = false);

  /// Replaces a majority of the nodes, starts them again, and follows the manual from there.
  Status replace_and_return(std::uint32_t survivor);
  /// Starts the old site, and waits until it has a leader and has answered all kinds of requests.
  Status start_old_site(const Nodes& old_site, const SiteClients& clients);
  Status keep(const Nodes& new_site);
  Status drop_and_join(const Nodes& old_site, std::uint32_t contact);
  Status wait_until_fenced(const Nodes& site);
  /// Returns where the data of a failed node is, until the node returns.
  std::filesystem::path failed_disk(std::uint32_t node) const;

  /// Returns `count` nodes from `first` on. The last node is followed by node 1.
  Nodes nodes_from(std::uint32_t first, std::uint32_t count) const;
  std::string backup_file() const { return (run_.directory / "backup").string(); }
  /// Returns an error if the node does not exit cleanly.
  Status stop(std::uint32_t node);
  /// Runs a command of ticketd, and returns its output as the error if it fails.
  Status command(const std::vector<std::string>& arguments);
  /// Like command(), for a command that talks to the running cluster through `node`.
  Status command_at(std::uint32_t node, std::vector<std::string> arguments);
  /// Like command(), for a command that replaces or deletes the data of `node`.
  Status change_data(std::uint32_t node, std::vector<std::string> arguments);
  /// Waits until the clients have more numbers. Meanwhile takes a single id at `node`, and ranges
  /// of each of the `sequences`.
  Status issue_numbers(std::uint32_t node, const std::vector<std::string>& sequences);
  Status take_ids(std::uint32_t node, const std::string& sequence, std::uint64_t count);
  /// Returns the name of the sequence that begins in the time that the current disaster loses.
  std::string lost_sequence() const;
  /// Waits until a few more batches have succeeded.
  Status wait_for_more_batches();
  /// Waits until a batch has succeeded over each protocol.
  Status wait_for_batches();
  /// Records an event in this history only, and prints it.
  void announce(const std::string& event, const std::string& what);

  const ClientSetup setup_;
  const RunOptions& run_;
  Cluster& cluster_;
  const Operations operations_;
  Random survivors_;
  IssuedIds ids_;
  std::size_t disasters_begun_ = 0, returns_begun_ = 0;
  /// After a failed disaster, the cluster is in no state for another.
  bool has_failed_ = false;
};

}  // namespace ticketd::jepsen::series
