// Sends the requests of `ticketd series` to the leader.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/rpc/rpc_client.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// All requests go to one cluster. The timeout applies to each request, so a long register can take
/// longer. Loops use a Pipeline, which saves round trips.
class SeriesClient {
 public:
  using OnPage = std::function<Status(const series::Outcome& page)>;

  SeriesClient(RpcClient& rpc, std::vector<std::string> contacts, std::chrono::milliseconds timeout)
      : rpc_(rpc), contacts_(std::move(contacts)), timeout_(timeout) {}

  /// Repeats the request until it gets an answer, as long as that is safe. A refusal is an error.
  /// `first` is the request's answer from attempt_together(), if it has one.
  Result<series::Outcome> ask(const series::Request& request,
                              std::optional<series::Answer> first = std::nullopt);
  /// Like ask(), but a refusal by the series is an outcome.
  Result<series::Outcome> ask_for_verdict(const series::Request& request,
                                          std::optional<series::Answer> first = std::nullopt);
  /// Makes the first attempts in one round trip. Requests beyond the last answer were not sent.
  std::vector<series::Answer> attempt_together(const std::vector<series::Request>& requests);
  /// Like ask(), without the outcome.
  Status change(const series::Request& request);
  /// Returns the series with all its periods.
  Result<series::Outcome> show(const std::string& name);
  /// Adds the later pages of periods to the outcome of a Show.
  Status complete(series::Outcome& shown);
  Status for_all_series(const OnPage& on_page);
  /// Returns the named series, or all series if the name is empty.
  Result<std::vector<series::Summary>> summaries(const std::string& name);
  /// Returns true if the last request lacked a permission, or the series refused it.
  bool was_refused() const { return was_refused_; }
  /// Returns the leader's clock in the last outcome, or 0 before the first.
  std::uint64_t now_s() const { return now_s_; }
  /// Returns the series' refusal of the last request, or kOutcomeUnknown.
  std::optional<series::Verdict> refusal() const { return refusal_; }
  /// Records a refusal that the command has derived from an answer, and returns it as an error.
  Error refuse(series::Verdict verdict, std::string message) {
    refusal_ = verdict;
    return {std::move(message)};
  }

 private:
  net::ServiceCall call_for(const series::Request& request) const;
  series::Answer answer_in(const Result<net::Reply>& reply);

  RpcClient& rpc_;
  const std::vector<std::string> contacts_;
  const std::chrono::milliseconds timeout_;
  bool was_refused_ = false;
  std::uint64_t now_s_ = 0;
  std::optional<series::Verdict> refusal_;
};

/// Returns the outcome's series::kGenerationDetail, or 0.
std::uint64_t generation_in(const series::Outcome& outcome);

}  // namespace ticketd::cli
