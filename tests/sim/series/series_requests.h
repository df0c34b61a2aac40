// The random requests of series clients.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/text/format.h"
#include "services/series/request.h"
#include "tests/sim/plan.h"
#include "tests/sim/series/series_model.h"

namespace ticketd::sim {

/// Draws the clients' requests. New series and periods begin throughout a run, so that faults also
/// hit their first numbers.
class SeriesRequests {
 public:
  explicit SeriesRequests(Random& random)
      : random_(random), first_kind_(random.below(3)), drafts_(1) {}

  /// `model` only helps to draw requests that can succeed.
  series::Request draw(const SeriesModel& model);

  /// Returns the takes of a pipeline, some of which repeat a reference. Before log format 7,
  /// the whole group must be refused if one of them has a date or a fingerprint.
  std::vector<series::Request> draw_group();

  /// Most takes have the date and the period of the one before, or few batches would succeed.
  series::TakeMany draw_batch(const SeriesModel& model);

  /// Makes this the batch that clients send again from time to time.
  void repeat_later(const series::TakeMany& batch) { repeated_batch_ = batch; }

 private:
  /// kDated restarts monthly and has ordered dates, so it needs log format 7.
  enum class Kind : std::uint8_t { kWithPeriod, kPlain, kDated };
  struct Draft {
    /// The index of its series.
    std::uint64_t series = 0;
    series::Date date{};
  };

  /// A few takes have another date than their draft, or one in the future.
  series::Take take(std::uint64_t id, const std::string& user);

  /// Returns the last number, or sometimes the next one, which a concurrent take may yet reach.
  std::string highest(const OneSeriesModel& one);

  /// Imports a document at either end of the period, or gives an imported one its date.
  series::Insert draw_import(const OneSeriesModel& one, const std::string& label,
                             const std::string& user);

  /// Returns a request that refers to the numbers that the series has.
  series::Request draw_for_numbers(const OneSeriesModel& one, std::uint64_t index,
                                   const std::string& user);

  /// Declares, continues and deletes a series that never issues a number. After a
  /// deletion, nothing of it may come back.
  series::Request draw_for_spare(const std::string& user);

  /// Imports into another spare series and replaces the import, until a take makes it final.
  series::Request draw_for_replacement(const SeriesModel& model, const std::string& user);

  static constexpr std::uint64_t kRequestsPerSeries = 250;
  static constexpr std::uint64_t kRequestsPerPeriod = 80;

  static std::string name_of(std::uint64_t index) { return formatted("series-{}", index); }
  Kind kind_of(std::uint64_t index) const { return static_cast<Kind>((first_kind_ + index) % 3); }
  std::string format_of(std::uint64_t index) const;
  std::uint64_t max(std::uint64_t index);
  /// The numbers from 250 on soon need a second byte, which must not change their order.
  static std::uint64_t start_of(std::uint64_t index) { return index % 2 == 1 ? 250 : 1; }

  /// Half of the references are UUIDs, in pairs that differ only in case.
  static std::string reference(std::uint64_t id);
  /// A third of the references have a fingerprint. A few requests have a wrong fingerprint.
  std::string fingerprint(std::uint64_t id);
  /// Returns the id of a new reference. If dates are optional, a quarter of drafts have one.
  std::uint64_t add_reference(std::uint64_t index);
  /// Returns the id of any reference, or of one so recent that its request may still be open.
  std::uint64_t old_reference();

  /// Returns the date that the requests have reached, or sometimes one from a while ago.
  series::Date date(std::uint64_t months_ahead = 0);
  static series::Date date_of_request(std::uint64_t at);
  /// Returns the current or the previous month, plus `ahead`. A few requests lack the period that
  /// their series needs, or have one that it does not allow, or that is not in NFC.
  std::string period(std::uint64_t index, std::uint64_t ahead = 0);
  std::uint64_t limit() { return log_uniform(random_, 1, 64); }

  Random& random_;
  const std::uint64_t first_kind_;
  std::uint64_t count_ = 0;
  /// The index is the id of the reference.
  std::vector<Draft> drafts_;
  std::optional<series::TakeMany> repeated_batch_;
};

}  // namespace ticketd::sim
