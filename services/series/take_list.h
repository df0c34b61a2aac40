// The takes of a batch, in the form in which they travel and are logged.
#pragma once

#include <cstddef>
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

  /// Reverses bytes(). Accepts untrusted input, but no empty list.
  static std::optional<TakeList> decode(std::string_view bytes);

  /// Returns false, and changes nothing, if the list would exceed a limit.
  [[nodiscard]] bool add(const PackedTake& take);
  std::size_t size() const { return size_; }
  std::string_view bytes() const { return out_.view(); }
  /// The views are valid until the list is changed or moved.
  std::vector<PackedTake> read() const;

 private:
  ByteWriter out_;
  std::size_t size_ = 0;
  Date last_date_;
  std::string last_period_;
};

}  // namespace ticketd::series
