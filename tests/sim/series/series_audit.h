// Checks the requests and answers of the clients of series against the log and the model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "services/series/encoding.h"
#include "tests/sim/series/series_model.h"

namespace ticketd::sim {

/// Applies each committed entry to a SeriesModel, and collects the outcomes that each open request
/// may have. It also checks the promises of docs/invoices/rules.md without the model. Two changes
/// that a member may repeat must differ, for example in their user. Every function throws a
/// Violation if a check fails.
class SeriesAudit {
 public:
  /// Call this before a member receives the request. Returns an id for answered().
  std::uint64_t sent(const series::Request& request);
  /// `outcomes` come from the real state machine.
  void committed(raft::Index index, const series::LogEntry& entry,
                 const std::vector<series::Outcome>& outcomes);
  void answered(std::uint64_t id, const series::Answer& answer);

  const SeriesModel& model() const { return model_; }
  /// Returns the model as it was after the entry with this index.
  SeriesModel model_at(raft::Index index) const;
  /// Returns true if an answer has told a client the number of this reference.
  bool was_told(const std::string& name, const std::string& reference) const {
    return told_.contains({name, reference});
  }

 private:
  struct Open {
    series::Request request;
    /// Empty for a read.
    std::string bytes{};
    /// The outcomes in the log, plus SeriesModel::read() in each state since the request was sent.
    std::vector<series::Outcome> possible{};
  };
  /// How often a change is in the log, and how often it may be.
  struct Copies {
    std::size_t logged = 0;
    std::size_t allowed = 0;
  };
  struct Logged {
    raft::Index index;
    series::LogEntry entry;
    std::vector<series::Outcome> outcomes;
  };
  /// The name of a series, and a reference, a text or a period in it.
  using InSeries = std::pair<std::string, std::string>;

  void check_promises(const series::Request& request, const series::Outcome& outcome);
  /// Requires the comparable() outcome of an accepted batch.
  void check_batch(const std::vector<series::Take>& takes, const series::Outcome& outcome);
  /// A leader without space also answers a repeated change like a read.
  void add_read(Open& open) const;
  void settle_copies(const Open& change, const series::Answer& answer);

  SeriesModel model_;
  std::vector<Logged> log_;
  std::map<std::uint64_t, Open> open_;
  std::uint64_t last_id_ = 0;
  /// The key is the encoded change.
  std::map<std::string, Copies> copies_;
  std::set<InSeries> told_;
  std::set<InSeries> closed_periods_;
  std::map<std::string, series::Date> closed_until_;
  std::map<InSeries, std::string> reference_of_text_;
  std::map<InSeries, std::string> fingerprint_of_reference_;
  std::map<InSeries, series::Date> latest_date_of_period_;
};

/// Returns a description for a failure message.
std::string text_of(const series::Request& request);
std::string text_of(const series::Outcome& outcome);

}  // namespace ticketd::sim
