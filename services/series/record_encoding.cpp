// The part of encoding.h that concerns records.
#include "services/new_records.h"
#include "services/series/encoding.h"
#include "services/series/shared_fields.h"

namespace ticketd::series {

void fields(auto& io, Is<Sample> auto& sample) {
  io.number(sample.time_s);
  io.number(sample.bytes);
}

void fields(auto& io, Is<Totals> auto& totals) {
  io.number(totals.next_id);
  io.number(totals.series);
  io.nested(totals.counts);
  io.number(totals.pauses);
  io.flag(totals.is_paused);
  io.number(totals.paused_series);
  io.number(totals.bytes);
  io.nested(totals.older);
  io.nested(totals.newer);
  io.added(totals.paused_s, totals.series_paused_by_operator, totals.nearly_full_series,
           totals.oldest, totals.unsettled);
}

void fields(auto& io, Is<Place> auto& place) {
  io.text(place.period);
  io.number(place.number);
}

void fields(auto& io, Is<std::vector<Place>> auto& places) {
  io.list(places, kNearlyFullPeriodsMax);
}

void fields(auto& io, Is<Imprint> auto& imprint) {
  io.nested(imprint.date);
  io.number(imprint.format, 0, kReformatsMax);
}

void fields(auto& io, Is<PackedFingerprint> auto& fingerprint) { io.bytes(fingerprint.bytes); }

void fields(auto& io, Is<EmptyPeriod> auto& period) {
  io.name(period.label);
  io.added(period.shuts_before);
}

void fields(auto& io, Is<Move> auto& move) {
  io.number(move.pauses_before);
  io.flags({&move.has_own_voids, &move.is_incomplete, &move.stays_paused});
}

void fields(auto& io, Is<Closing> auto& closing) {
  io.nested(closing.until);
  io.nested(closing.stamp);
}

void fields(auto& io, Is<Past> auto& past) {
  io.nested(past.closed_until);
  io.text(past.newest_continued);
  io.list(past.continued_empty, kContinuedEmptyMax);
  io.flag(past.is_format_unused);
  io.added(past.shut_before, past.oldest_own, past.move, past.waiting_closing, past.awaited);
}

void fields(auto& io, Is<StoredSeries> auto& series) {
  io.number(series.id);
  io.nested(series.definition);
  io.nested(series.counts);
  optional_number(io, series.highest);
  io.text(series.last_period);
  io.number(series.last);
  io.number(series.resumed);
  io.added(series.earlier, series.last_imprint, series.is_paused_by_operator, series.closed,
           series.has_closed, series.nearly_full, series.past);
}

void fields(auto& io, Is<StoredPeriod> auto& period) {
  io.number(period.last);
  io.nested(period.counts);
  optional_number(io, period.before);
  if (period.before) io.nested(period.continued);
  io.added(period.before_format, period.last_imprint, period.contents, period.closed,
           period.shuts_before);
}

void fields(auto& io, Is<Link> auto& link) {
  optional_number(io, link.number);
  if (link.number) return io.text(link.period);
  io.name(link.reason);
  io.nested(link.voided);
}

void fields_after_reference(auto& io, Is<Line> auto& line) {
  io.nested(line.recorded);
  io.flag(line.is_recovered);
  if (line.state == State::kVoid) {
    io.name(line.reason);
    io.nested(line.voided);
  }
  io.added(line.imprint.date, line.imprint.format, line.fingerprint, line.is_imported);
}

void fields(auto& io, Is<Line> auto& line) {
  io.choice(line.state, State::kGap);
  if (line.state <= State::kVoid) io.bytes(line.packed_reference);
  fields_after_reference(io, line);
}

/// Follows the function above. Only the first byte of added() says whether the line is imported.
bool is_simply_issued(std::string_view line) {
  constexpr std::uint8_t kImportedBit = 1 << 3;
  ByteReader in(line);
  if (in.u8() != static_cast<std::uint8_t>(State::kIssued)) return false;
  in.string(services::kFieldBytesMax);  // the reference
  in.varint();                          // the time
  in.string(services::kFieldBytesMax);  // the user
  const bool is_recovered = in.u8() != 0;
  return !is_recovered && (in.at_end() || (in.u8() & kImportedBit) == 0);
}

[[gnu::flatten]] std::string encode(const Totals& totals) { return encoded(totals); }
[[gnu::flatten]] std::string encode(const StoredSeries& series) { return encoded(series); }
std::string encode(const StoredPeriod& period) { return encoded(period); }
std::string encode(const Link& link) { return encoded(link); }
std::string encode(const Line& line) { return encoded(line); }

static char* write_string(std::string_view text, char* to) {
  return copy_bytes(text, services::write_varint(text.size(), to));
}

/// Follows fields() of a Line. Most lines of a batch are equal after their reference.
[[gnu::flatten]] void add_lines(std::string_view prefix, std::uint64_t first,
                                std::span<const PackedTake> takes, Line issued,
                                services::NewRecords& records) {
  services::FieldWriter rest;
  for (std::uint64_t number = first; const PackedTake& take : takes) {
    if (number == first || issued.fingerprint.bytes != take.fingerprint) {
      issued.fingerprint.bytes = take.fingerprint;
      rest.out.clear();
      fields_after_reference(rest, std::as_const(issued));
    }
    const std::string_view reference = take.reference, after = rest.out.view();
    const std::size_t bytes_max = 1 + kVarintBytesMax + reference.size() + after.size();
    records.add(prefix, NumberInKey(number++), bytes_max, [&](char* to) {
      *to = static_cast<char>(State::kIssued);
      return copy_bytes(after, write_string(reference, to + 1));
    });
  }
}

/// Follows fields() of a Link.
[[gnu::flatten]] void add_links(std::string_view prefix, std::uint64_t first,
                                std::span<const PackedTake> takes, std::string_view period,
                                services::NewRecords& records) {
  constexpr char kHasNumber = 1;
  for (std::uint64_t number = first; const PackedTake& take : takes) {
    records.add(prefix, take.reference, 1 + 2 * kVarintBytesMax + period.size(), [&](char* to) {
      *to = kHasNumber;
      return write_string(period, services::write_varint(number++, to + 1));
    });
  }
}

template <class Record>
[[gnu::flatten]] std::optional<Record> decode_record(std::string_view bytes) {
  return decoded<Record>(bytes);
}
template std::optional<Totals> decode_record(std::string_view);
template std::optional<StoredSeries> decode_record(std::string_view);
template std::optional<StoredPeriod> decode_record(std::string_view);
template std::optional<Link> decode_record(std::string_view);
template std::optional<Line> decode_record(std::string_view);

}  // namespace ticketd::series
