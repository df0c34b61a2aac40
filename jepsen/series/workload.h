// Clients that take, repeat, void and read the numbers of two series, send batches, and close
// periods.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/clients.h"
#include "jepsen/series/history.h"

namespace ticketd::jepsen::series {

/// Runs a few clients, each in its own thread, with about 60 requests per second in total. Like the
/// workers of an application, they store every number that they learn.
class Workload : public StepClients {
 public:
  Workload(const Plugin& plugin, const ClientSetup& setup);
  ~Workload() override;

  Status start(std::chrono::milliseconds timeout) override;
  void cut(double share) override;
  void wind_down() override { is_ending_ = true; }
  /// Reads the register of every period once the clients have stopped.
  std::vector<std::string> finish(std::chrono::milliseconds timeout) override;

 protected:
  /// Returns how many numbers the clients have stored.
  std::size_t stored() const;
  /// Returns the stored documents of one series, as a list for `ticketd series resume`.
  std::string stored_list(bool dated) const;
  bool is_dated_declared() const { return is_dated_declared_; }
  /// Returns true if a client knows that the dated series has got its new format.
  bool has_new_format() const { return has_new_format_; }
  /// Returns how many requests were refused because the series is paused.
  std::size_t paused_answers() const { return paused_answers_; }
  /// Returns how many requests this node has refused because of a fence.
  std::size_t fenced_answers(std::uint32_t node) const { return fenced_answers_.at(node - 1); }
  /// Returns how many batches have succeeded.
  std::size_t batches() const { return batches_; }
  /// Returns true once a batch has succeeded over each protocol.
  bool has_batches() const { return has_http_batch_ && has_redis_batch_; }
  /// Waits until the clients have finished their current requests, and stored the answers.
  void wait_for_answers();

 private:
  class Client;

  void store(const Step& step);
  void store_documents(const Step& step);
  std::optional<Document> last_stored(std::int64_t period) const;

  /// The new format is due at this time.
  const std::chrono::steady_clock::time_point middle_;
  Random random_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::future<void>> threads_;

  std::atomic<bool> is_ending_ = false;
  std::atomic<bool> is_declared_ = false, is_dated_declared_ = false, has_new_format_ = false;
  /// Number of references that the clients have made up.
  std::atomic<std::uint64_t> references_ = 0;
  /// The index of the new reference that got a number last.
  std::atomic<std::uint64_t> last_taken_ = 0;
  std::atomic<std::size_t> paused_answers_ = 0, batches_ = 0;
  std::vector<std::atomic<std::size_t>> fenced_answers_;
  std::atomic<bool> has_http_batch_ = false, has_redis_batch_ = false;
  mutable std::mutex mutex_;  // guards stored_
  std::map<Place, Document> stored_;
};

}  // namespace ticketd::jepsen::series
