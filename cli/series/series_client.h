// Sends the requests of `ticketd series` to the leader.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cli/rpc/rpc_client.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// All requests go to one cluster. The timeout applies to each request, so a long register can take
/// longer.
class SeriesClient {
 public:
  using OnPage = std::function<Status(const series::Outcome& page)>;
  using OnShown = std::function<Status(series::Outcome shown)>;
  using OnDocument = std::function<void(const series::Document&)>;

  SeriesClient(RpcClient& rpc, std::vector<std::string> contacts, std::chrono::milliseconds timeout)
      : rpc_(rpc), contacts_(std::move(contacts)), timeout_(timeout) {}

  /// Repeats the request until it gets an answer, as long as that is safe. A refusal is an error.
  Result<series::Outcome> ask(const series::Request& request);
  /// Like ask(), but a refusal by the series is an outcome.
  Result<series::Outcome> ask_for_verdict(const series::Request& request);
  /// Like ask(), without the outcome.
  Status change(const series::Request& request);
  /// Makes independent changes that are safe to repeat, many in one round trip. Stops at the first
  /// error, when some of the later changes may already be done.
  Status change_all(const std::vector<series::Request>& requests);
  /// Returns the series with all its periods.
  Result<series::Outcome> show(const std::string& name);
  /// Like show() for each name, but many series share a round trip. If `on_shown` always calls
  /// for_register(), pass its period as `register_of`, so that small registers share one too.
  Status show_each(const std::vector<std::string>& names,
                   const std::optional<std::string>& register_of, const OnShown& on_shown);
  Status for_all_series(const OnPage& on_page);
  /// Returns the named series, or all series if the name is empty.
  Result<std::vector<series::Summary>> summaries(const std::string& name);
  /// Reads the register of `period`, or of all periods in `shown` if it is empty. Shows progress.
  Status for_register(const series::Outcome& shown, const std::string& period,
                      const OnPage& on_page, bool prints_pages = false);
  /// Reads the register of all periods in `shown`, line by line.
  Status for_lines(const series::Outcome& shown, const OnDocument& on_line);
  /// Calls `on_document` for each of the references that the series knows.
  Status find_all(const std::string& name, const std::vector<std::string>& references,
                  const OnDocument& on_document);
  /// Returns true if the last request lacked a permission, or the series refused it.
  bool was_refused() const { return was_refused_; }
  /// Returns the series' refusal of the last request, or kOutcomeUnknown.
  std::optional<series::Verdict> refusal() const { return refusal_; }
  /// Records a refusal that the command has derived from an answer, and returns it as an error.
  Error refuse(series::Verdict verdict, std::string message) {
    refusal_ = verdict;
    return {std::move(message)};
  }

 private:
  net::ServiceCall call_for(const series::Request& request) const;
  series::Answer attempt(const series::Request& request);
  std::size_t request_registers(std::span<const series::Outcome> shown, const std::string& period);

  RpcClient& rpc_;
  const std::vector<std::string> contacts_;
  const std::chrono::milliseconds timeout_;
  bool was_refused_ = false;
  std::optional<series::Verdict> refusal_;
};

/// Returns the outcome's series::kGenerationDetail, or 0.
std::uint64_t generation_in(const series::Outcome& outcome);

}  // namespace ticketd::cli
