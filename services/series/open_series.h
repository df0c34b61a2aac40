// Turns the records of one series into what its clients see.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "services/series/encoding.h"
#include "services/series/numbering/numbering.h"
#include "services/series/records.h"
#include "services/series/request.h"
#include "services/state_store.h"

namespace ticketd::series {

template <class Record>
std::optional<Record> find_record(const services::StateStore& state, std::string_view key) {
  const std::optional<std::string> bytes = state.find(key);
  if (!bytes) return std::nullopt;
  std::optional<Record> record = decode_record<Record>(*bytes);
  ENSURE(record.has_value());
  return record;
}

/// The record of a series, with its parsed formats.
struct OpenSeries {
  OpenSeries(std::string_view its_name, StoredSeries record);

  Summary summary(const Totals& totals) const;
  /// See kFirstOpenDetail.
  std::vector<Detail> details() const;
  Period period(std::string label, const StoredPeriod& record) const;
  Document document(std::string_view period, std::uint64_t number, Line line) const;
  std::optional<Document> find(const services::StateStore& state, std::string_view reference) const;
  /// Returns the document at the place if it has this text, or if `text` is empty. `period` is the
  /// place's record.
  std::optional<Document> find_number(const services::StateStore& state,
                                      const std::optional<StoredPeriod>& period, const Place& place,
                                      std::string_view text) const;
  /// Returns the number that a user may mean by this reference. Returns nullopt for mere digits,
  /// because ordinary ids look like that too.
  std::optional<Place> number_like(std::string_view reference) const;
  std::uint64_t first_number(const StoredPeriod& period) const {
    return std::min(stored.definition.start, period.first_line());
  }
  /// Returns the period in which the take would get its number.
  std::string period_of(const auto& take) const {
    return numbering.restarts() ? series::period_of(take.date, stored.definition.restart)
                                : std::string(take.period);
  }

  /// Returns true if the request declares the current definition, or one before a Reformat.
  bool has_had(const Declare& declare) const;
  /// Both return the outcome of the request if the document of its reference decides it.
  std::optional<Outcome> repeat(const services::StateStore& state, const Take& take) const;
  std::optional<Outcome> repeat(const services::StateStore& state, const Void& request) const;
  /// For a take of a batch whose reference has this link: adds its number to `runs`, or returns its
  /// refusal.
  std::optional<Outcome> add_known(const services::StateStore& state, const PackedTake& take,
                                   const Link& link, std::vector<NumberRun>& runs) const;
  /// Both return a refusal unless the series can have this period.
  std::optional<Outcome> refuse_period(std::string_view period) const;
  std::optional<Outcome> refuse_period_of_take(std::string_view period) const;

  void note_use_of(Imprint imprint) {
    if (imprint.format == numbering.current_format()) stored.past.is_format_unused = false;
  }

  /// Points into the request or the record that has named the series.
  std::string_view name;
  StoredSeries stored;
  Numbering numbering;
};

/// Returns the positions of the takes whose references may be known to the series with this id.
std::vector<std::size_t> select_possibly_known(const services::StateStore& state, std::uint64_t id,
                                               const TakeList& takes);

Document void_without_number(std::string_view reference, const Link& link);
/// Refuses a batch because the take at `index` was refused.
Outcome refuse_batch(Outcome refusal, std::size_t index, std::string_view reference);
Outcome no_series(std::string_view name);
Outcome with_document(Verdict verdict, Document document, std::string message = {});

}  // namespace ticketd::series
