// Reads the records of series: for clients, and for the changes that depend on them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "services/series/encoding.h"
#include "services/series/format.h"
#include "services/series/records.h"
#include "services/series/request.h"
#include "services/state_store.h"

namespace ticketd::series {

/// Adds to `keys` the records that the requests need, and that are not cached. Call it again after
/// loading them: a series leads to a link, and the link to a line.
void add_missing(const services::StateStore& state, std::span<const Request> requests,
                 std::vector<std::string>& keys);
/// Returns the records that a read goes through in order. Requires that no record is missing.
std::optional<services::Range> range_of(const services::StateStore& state, const Request& read);
Outcome answer_read(const services::StateStore& state, const Request& read);
/// Returns the outcome of a Declare, a Take or a Void if an earlier request has decided it.
std::optional<Outcome> answer_repetition(const services::StateStore& state, const Request& change);

template <class Record>
std::optional<Record> find_record(const services::StateStore& state, std::string_view key) {
  const std::optional<std::string> bytes = state.find(key);
  if (!bytes) return std::nullopt;
  std::optional<Record> record = decode_record<Record>(*bytes);
  ENSURE(record.has_value());
  return record;
}

/// Returns the totals, or their initial value if no series command has been applied yet.
Totals totals_of(const services::StateStore& state);

/// A series with its parsed format.
struct OpenSeries {
  OpenSeries(std::string_view its_name, StoredSeries record);

  Summary summary(const Totals& totals) const;
  Document document(std::string_view period, std::uint64_t number, Line line) const;
  std::optional<Document> find(const services::StateStore& state, std::string_view reference) const;
  /// Returns the number that a user may mean by this reference. Returns nullopt for mere digits,
  /// because ordinary ids look like that too.
  std::optional<Place> number_like(std::string_view reference) const;
  /// Returns the outcome of the request if its reference has a document.
  std::optional<Outcome> repeat(const services::StateStore& state, const Take& take) const;
  /// Returns a refusal if the format has a period and the request has none, or the reverse.
  std::optional<Outcome> refuse_period(std::string_view period) const;

  /// Points into the request or the record that has named the series.
  std::string_view name;
  StoredSeries stored;
  Format format;
};

Outcome no_series(std::string_view name);
Outcome with_document(Verdict verdict, Document document, std::string message = {});

}  // namespace ticketd::series
