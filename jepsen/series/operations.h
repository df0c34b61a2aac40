// Upgrades, recoveries and restores while the series clients run.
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
#include "jepsen/series/issued_ids.h"
#include "jepsen/series/workload.h"

namespace ticketd::jepsen::series {

struct Operations {
  /// The ticketd that the cluster runs until the clients have started. May be empty.
  std::filesystem::path upgrade_from;
  /// Each is kRecover or kRestore. They take turns, one after each fault. If there are too few
  /// faults, the remaining disasters come at the end of the run.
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
  Status upgrade();
  /// Adds a failure if the series does not continue, or if a sequence repeats an id.
  void next_disaster();
  /// Both functions stop all nodes, and leave `survivor` with data that lacks the last numbers.
  Status recover(std::uint32_t survivor);
  Status restore(std::uint32_t survivor);
  /// Lets the clients get more numbers, and kills all nodes. Deletes their data, except on the node
  /// `spared`, which may be 0.
  Status destroy(std::string_view disaster, std::uint32_t spared);
  /// Starts the new cluster, and resumes the series with the numbers that the clients have stored.
  Status resume(std::uint32_t survivor);

  /// Runs a command of ticketd, and returns its output as the error if it fails.
  Status command(const std::vector<std::string>& arguments);
  /// Like command(), for a command that talks to the running cluster through `node`.
  Status command_at(std::uint32_t node, std::vector<std::string> arguments);
  /// Like command(), for a command that makes the data of `node` the start of a new cluster.
  Status rebuild(std::uint32_t node, std::vector<std::string> arguments);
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

  const RunOptions& run_;
  Cluster& cluster_;
  const Operations operations_;
  Random survivors_;
  IssuedIds ids_;
  std::size_t disasters_begun_ = 0;
  /// After a failed disaster, the cluster is in no state for another.
  bool has_failed_ = false;
};

}  // namespace ticketd::jepsen::series
