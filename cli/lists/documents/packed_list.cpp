#include "cli/lists/documents/packed_list.h"

#include <algorithm>
#include <tuple>

#include "base/bytes.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "services/series/records.h"

namespace ticketd::cli {
namespace {

constexpr std::size_t kBlockBytes = 64 << 10;
/// Bits of the first byte. The state has the lower ones.
constexpr unsigned kHasReadings = 0x10, kIsBare = 0x20, kHasDate = 0x40, kHasFingerprint = 0x80;

std::string packed_fields(const Listed& listed) {
  ByteWriter out;
  out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(listed.state) |
                                   (listed.readings ? kHasReadings : 0) |
                                   (listed.is_bare ? kIsBare : 0) | (listed.date ? kHasDate : 0) |
                                   (listed.fingerprint ? kHasFingerprint : 0)));
  out.string(series::packed(listed.reference));
  out.varint(listed.line);
  out.varint(listed.imprint.date.packed);
  out.varint(listed.imprint.format);
  if (listed.date) out.varint(listed.date->packed);
  if (listed.fingerprint) out.string(series::PackedFingerprint::of(*listed.fingerprint).bytes);
  if (listed.readings) {
    for (const series::Date reading : *listed.readings) out.varint(reading.packed);
  }
  return out.take();
}

}  // namespace

std::string Listed::where() const {
  return formatted("line {}{}", line, file.empty() ? "" : formatted(" of '{}'", escaped(file)));
}

void PackedList::add(const Listed& listed) {
  const auto [period, is_new] = period_positions_.try_emplace(
      listed.place.period, static_cast<std::uint32_t>(periods_.size()));
  if (is_new) periods_.push_back(listed.place.period);
  const std::string fields = packed_fields(listed);
  if (blocks_.empty() || blocks_.back().size() + fields.size() > kBlockBytes) {
    if (!blocks_.empty()) blocks_.back().shrink_to_fit();
    blocks_.emplace_back();
  }
  entries_.push_back({listed.place.number, period->second,
                      static_cast<std::uint32_t>(blocks_.size() - 1),
                      static_cast<std::uint32_t>(blocks_.back().size()),
                      static_cast<std::uint32_t>(files_.size() - 1)});
  blocks_.back() += fields;
}

Listed PackedList::unpack(const Entry& entry) const {
  ByteReader in(std::string_view(blocks_[entry.block]).substr(entry.offset));
  const unsigned first = in.u8();
  Listed listed{.place = {periods_[entry.period], entry.number},
                .reference = series::unpacked(in.bytes(in.varint())),
                .line = in.varint(),
                .state = static_cast<series::State>(first % kHasReadings),
                .is_bare = (first & kIsBare) != 0,
                .imprint = {{in.varint()}, in.varint()},
                .file = files_[entry.file].path};
  if ((first & kHasDate) != 0) listed.date = series::Date{in.varint()};
  if ((first & kHasFingerprint) != 0) {
    listed.fingerprint = series::PackedFingerprint{std::string(in.bytes(in.varint()))}.text();
  }
  if ((first & kHasReadings) != 0) {
    for (int order = 0; order <= static_cast<int>(files_[entry.file].date_order); ++order)
      listed.date = series::Date{in.varint()};
  }
  return listed;
}

bool PackedList::is_repetition(const Entry& left, const Entry& right) const {
  const auto fields = [this](const Entry& entry) {
    const Listed line = unpack(entry);
    return std::tuple(line.reference, line.state, line.imprint, line.date, line.fingerprint);
  };
  return left.number == right.number && left.period == right.period &&
         left.file == files_.size() - 1 && right.file == left.file && fields(left) == fields(right);
}

bool PackedList::has_repetitions() const {
  return std::ranges::adjacent_find(entries_, std::bind_front(&PackedList::is_repetition, this)) !=
         entries_.end();
}

void PackedList::remove_repetitions(const std::function<void(const Listed&)>& on_removed) {
  const auto removed = std::ranges::unique(entries_, [&](const Entry& left, const Entry& right) {
    const bool is_same = is_repetition(left, right);
    if (is_same) on_removed(unpack(right));
    return is_same;
  });
  entries_.resize(size() - removed.size());
}

bool PackedList::has_named_twin(std::size_t index) const {
  for (std::size_t next = index + 1; next < size() && place(next) == place(index); ++next) {
    if (!(*this)[next].reference.empty()) return (*this)[index].reference.empty();
  }
  return false;
}

void PackedList::sort() {
  std::ranges::sort(entries_, [this](const Entry& left, const Entry& right) {
    if (left.period != right.period) return periods_[left.period] < periods_[right.period];
    if (left.number != right.number) return left.number < right.number;
    const Listed one = unpack(left);
    const Listed other = unpack(right);
    return std::tie(one.reference, left.file, one.line) <
           std::tie(other.reference, right.file, other.line);
  });
}

}  // namespace ticketd::cli
