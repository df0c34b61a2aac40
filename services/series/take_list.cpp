#include "services/series/take_list.h"

#include <cstdint>

#include "base/key_order.h"
#include "base/utf8.h"
#include "services/series/records.h"

namespace ticketd::series {
namespace {

// A take is a byte with these bits, its reference, and then the fields that the bits name.
constexpr unsigned kHasNewDate = 1, kHasFingerprint = 2, kHasNewPeriod = 4;
/// The bits, the date, and three lengths.
constexpr std::size_t kListedFramingBytesMax = 10;
constexpr std::size_t kListedUuidBytes = 19;
static_assert(kTextBytesMax <= UINT8_MAX && TakeList::kTakesMax <= UINT16_MAX);

/// Returns the bits for the fields in which a take differs from the one before.
unsigned changed_bits(const TakeList::Stretch& last, Date date, std::string_view period) {
  return (date != last.date ? kHasNewDate : 0) | (period != last.period ? kHasNewPeriod : 0);
}

}  // namespace

[[gnu::flatten]] std::optional<TakeList> TakeList::decode(std::string_view bytes) {
  TakeList list;
  list.out_.bytes(bytes);
  list.places_.reserve(bytes.size() / kListedUuidBytes);
  ByteReader in(list.bytes());
  Date date;
  std::string_view period;
  do {
    const unsigned bits = in.u8(), changed = bits & ~kHasFingerprint;
    const std::string_view reference = in.string(kTextBytesMax);
    std::string_view fingerprint = reference.substr(0, 0);
    if ((bits & kHasNewDate) != 0) date.packed = in.varint();
    if ((bits & kHasFingerprint) != 0) {
      fingerprint = in.string(kFingerprintBytesMax);
      if (fingerprint.empty() || !is_packed_fingerprint(fingerprint)) in.fail();
    }
    if (changed != 0 || list.places_.empty()) {
      if ((bits & kHasNewPeriod) != 0) period = in.string(kPeriodBytesMax);
      if (changed != changed_bits(list.last_stretch(), date, period)) in.fail();
      if (date > Date::of(Date::kYearMax, 12, 31) || !is_utf8(period)) in.fail();
      list.stretches_.push_back({date, std::string(period), list.size()});
    }
    if (!in.ok() || !is_packed_reference(reference) || list.size() == kTakesMax)
      return std::nullopt;
    list.add_place(reference, fingerprint);
  } while (!in.at_end());
  return list;
}

bool TakeList::add(const PackedTake& take) {
  const std::size_t texts = take.reference.size() + take.fingerprint.size() + take.period.size();
  if (size() == kTakesMax || out_.size() + texts + kListedFramingBytesMax > kBytesMax) return false;
  const unsigned changed = changed_bits(last_stretch(), take.date, take.period);
  out_.u8(static_cast<std::uint8_t>(changed | (take.fingerprint.empty() ? 0 : kHasFingerprint)));
  out_.string(take.reference);
  const std::size_t reference_at = out_.size() - take.reference.size();
  if ((changed & kHasNewDate) != 0) out_.varint(take.date.packed);
  if (!take.fingerprint.empty()) out_.string(take.fingerprint);
  const std::size_t fingerprint_at = out_.size() - take.fingerprint.size();
  if ((changed & kHasNewPeriod) != 0) out_.string(take.period);
  if (changed != 0 || places_.empty()) {
    stretches_.push_back({take.date, std::string(take.period), size()});
  }
  add_place({bytes().data() + reference_at, take.reference.size()},
            {bytes().data() + fingerprint_at, take.fingerprint.size()});
  return true;
}

std::vector<PackedTake> TakeList::read() const {
  std::vector<PackedTake> takes(size());
  for (std::size_t i = 0; i < size(); ++i) takes[i] = (*this)[i];
  return takes;
}

const TakeList::Stretch& TakeList::last_stretch() const {
  static const Stretch kNone;
  return stretches_.empty() ? kNone : stretches_.back();
}

void TakeList::add_place(std::string_view its_reference, std::string_view its_fingerprint) {
  const std::size_t index = stretches_.back().end++;
  if (is_ascending_ && index > 0) is_ascending_ = kKeyLess(reference(index - 1), its_reference);
  Place& place = places_.emplace_back();
  place.reference = static_cast<std::uint32_t>(its_reference.data() - bytes().data());
  place.fingerprint = static_cast<std::uint32_t>(its_fingerprint.data() - bytes().data());
  place.reference_bytes = static_cast<std::uint8_t>(its_reference.size());
  place.fingerprint_bytes = static_cast<std::uint8_t>(its_fingerprint.size());
  place.stretch = static_cast<std::uint16_t>(stretches_.size() - 1);
}

}  // namespace ticketd::series
