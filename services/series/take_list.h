// The takes of a batch, in the form in which they travel and are logged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "services/series/numbering/date.h"

namespace ticketd::series {

/// A take with the bytes that its records will have (see packed() and PackedFingerprint).
struct PackedTake {
  std::string_view reference;
  Date date{};
  std::string_view fingerprint{};
  std::string_view period{};

  bool operator==(const PackedTake&) const = default;
};

/// Keeps many takes in one string, so that no layer allocates or converts anything for each of
/// them. A take with a UUID needs 19 bytes, if it has the date and the period of the one before.
/// Front ends fill a list with add_take() of checks.h.
class TakeList {
 public:
  static constexpr std::size_t kTakesMax = 10'000, kBytesMax = 1 << 20;
  /// Consecutive takes with the same date and period. Most lists have only one stretch.
  struct Stretch {
    Date date{};
    std::string period{};
    /// The index after its last take.
    std::size_t end = 0;
  };

  /// Reverses bytes(). Accepts untrusted input, but no empty list.
  static std::optional<TakeList> decode(std::string_view bytes);

  /// Returns false, and changes nothing, if the list would exceed a limit.
  [[nodiscard]] bool add(const PackedTake& take);
  std::size_t size() const { return places_.size(); }
  std::string_view bytes() const { return out_.view(); }
  /// The views are valid until the list is changed or moved.
  PackedTake operator[](std::size_t index) const {
    const Stretch& stretch = stretches_[places_[index].stretch];
    return {reference(index), stretch.date, fingerprint(index), stretch.period};
  }
  /// Returns all takes, which is slower than reading them one by one.
  std::vector<PackedTake> read() const;
  std::string_view reference(std::size_t index) const {
    return {bytes().data() + places_[index].reference, places_[index].reference_bytes};
  }
  std::string_view fingerprint(std::size_t index) const {
    return {bytes().data() + places_[index].fingerprint, places_[index].fingerprint_bytes};
  }
  const std::vector<Stretch>& stretches() const { return stretches_; }
  /// Returns true if each reference sorts after the one before.
  bool is_ascending() const { return is_ascending_; }

 private:
  /// Where the texts of a take are in out_, and its position in stretches_.
  struct Place {
    std::uint32_t reference = 0, fingerprint = 0;
    std::uint8_t reference_bytes = 0, fingerprint_bytes = 0;
    std::uint16_t stretch = 0;
  };

  /// Returns a stretch without date and period if the list is empty.
  const Stretch& last_stretch() const;
  /// Adds the place of the next take, which belongs to the last stretch. The views point into out_.
  void add_place(std::string_view its_reference, std::string_view its_fingerprint);

  ByteWriter out_;
  std::vector<Place> places_;
  std::vector<Stretch> stretches_;
  bool is_ascending_ = true;
};

}  // namespace ticketd::series
