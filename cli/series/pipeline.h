// Lets the requests of a loop share round trips.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cli/series/series_client.h"

namespace ticketd::cli {

/// Collects requests, and sends them in rounds of bounded size. Each request is repeated as by
/// SeriesClient::ask(), and the outcomes come in the order of the requests:
///
///   Pipeline pipeline(client);
///   for (const std::string& name : names) pipeline.add(series::EndRecoveryPause{name});
///   return pipeline.finish();
///
/// The requests of one round may take effect in any order, so call finish() before a request that
/// depends on earlier ones. Only the Inserts into one period wait for each other by themselves.
/// After the first error nothing more is sent, but the rest of its round may have taken effect.
class Pipeline {
 public:
  /// May use the client or another pipeline, but not this one.
  using OnOutcome = std::function<void(series::Outcome)>;

  explicit Pipeline(SeriesClient& client) : client_(client) {}

  /// Sends the round if it is full. For Numbers, `lines` is the size of the period.
  void add(series::Request request, OnOutcome on_outcome = nullptr, std::uint64_t lines = 0);
  /// Adds the requests that call `on_document` for each of the references that the series knows.
  void find(const std::string& name, const std::vector<std::string>& references,
            const std::function<void(const series::Document&)>& on_document);
  /// Sends the rest, and returns the first error.
  Status finish();

 private:
  void send();

  SeriesClient& client_;
  /// The round that has not been sent yet.
  std::vector<series::Request> requests_;
  std::vector<OnOutcome> callbacks_;
  std::uint64_t weight_ = 0;
  Status status_;
};

/// Like SeriesClient::show() for each name. Passes on one round of series at a time, so that the
/// requests about them can share round trips too.
Status show_each(SeriesClient& client, const std::vector<std::string>& names,
                 const std::function<Status(std::vector<series::Outcome>)>& on_shown);

}  // namespace ticketd::cli
