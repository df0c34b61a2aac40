#include "services/series/take_list.h"

#include <cstdint>

#include "base/utf8.h"
#include "services/series/records.h"

namespace ticketd::series {
namespace {

// A take is a byte with these bits, its reference, and then the fields that the bits name.
constexpr unsigned kHasNewDate = 1, kHasFingerprint = 2, kHasNewPeriod = 4;
/// The bits, the date, and three lengths.
constexpr std::size_t kListedFramingBytesMax = 10;

/// Turns `take` into the next one. Returns its bits.
[[gnu::always_inline]] inline unsigned read_next(ByteReader& in, PackedTake& take) {
  const unsigned bits = in.u8();
  take.reference = in.string(kTextBytesMax);
  if ((bits & kHasNewDate) != 0) take.date.packed = in.varint();
  take.fingerprint = (bits & kHasFingerprint) != 0 ? in.string(kFingerprintBytesMax) : "";
  if ((bits & kHasNewPeriod) != 0) take.period = in.string(kPeriodBytesMax);
  return bits;
}

unsigned bits_of(const PackedTake& take, Date last_date, std::string_view last_period) {
  return (take.date != last_date ? kHasNewDate : 0) |
         (take.fingerprint.empty() ? 0 : kHasFingerprint) |
         (take.period != last_period ? kHasNewPeriod : 0);
}

}  // namespace

[[gnu::flatten]] std::optional<TakeList> TakeList::decode(std::string_view bytes) {
  TakeList list;
  PackedTake take;
  ByteReader in(bytes);
  do {
    const PackedTake last = take;
    const unsigned bits = read_next(in, take);
    const bool is_valid = in.ok() && bits == bits_of(take, last.date, last.period) &&
                          take.date <= Date::of(Date::kYearMax, 12, 31) &&
                          is_packed_reference(take.reference) &&
                          is_packed_fingerprint(take.fingerprint) &&
                          ((bits & kHasNewPeriod) == 0 || is_utf8(take.period));
    if (!is_valid || ++list.size_ > kTakesMax) return std::nullopt;
  } while (!in.at_end());
  list.out_.bytes(bytes);
  list.last_date_ = take.date;
  list.last_period_ = take.period;
  return list;
}

bool TakeList::add(const PackedTake& take) {
  const std::size_t texts = take.reference.size() + take.fingerprint.size() + take.period.size();
  if (size_ == kTakesMax || out_.size() + texts + kListedFramingBytesMax > kBytesMax) return false;
  const unsigned bits = bits_of(take, last_date_, last_period_);
  out_.u8(static_cast<std::uint8_t>(bits));
  out_.string(take.reference);
  if ((bits & kHasNewDate) != 0) out_.varint(take.date.packed);
  if ((bits & kHasFingerprint) != 0) out_.string(take.fingerprint);
  if ((bits & kHasNewPeriod) != 0) {
    out_.string(take.period);
    last_period_ = take.period;
  }
  last_date_ = take.date;
  ++size_;
  return true;
}

[[gnu::flatten]] std::vector<PackedTake> TakeList::read() const {
  std::vector<PackedTake> takes;
  takes.reserve(size_);
  PackedTake take;
  for (ByteReader in(bytes()); in.remaining() > 0;) {
    read_next(in, take);
    // Field by field, because a copy of the whole would wait for the stores that made it.
    takes.push_back({{take.reference.data(), take.reference.size()},
                     take.date,
                     {take.fingerprint.data(), take.fingerprint.size()},
                     {take.period.data(), take.period.size()}});
  }
  return takes;
}

}  // namespace ticketd::series
