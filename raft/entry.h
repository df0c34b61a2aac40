// A log entry.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "raft/configuration.h"
#include "raft/types.h"

namespace ticketd::raft {

enum class EntryType : std::uint8_t {
  /// Appended by a new leader, so that it has an entry of its own term to commit (thesis 6.4).
  kNoop = 0,
  /// Bytes that are passed to the state machine.
  kCommand = 1,
  /// An encoded Configuration, which takes effect as soon as it is appended (thesis 4.1).
  kConfiguration = 2,
};

/// Immutable bytes, which the log, messages and saves share without copying. A payload made from a
/// Configuration also keeps the Configuration object, to avoid decoding the bytes again.
class Payload {
 public:
  Payload() = default;
  explicit Payload(std::string bytes)
      : content_(std::make_shared<const Content>(std::move(bytes), nullptr)) {}
  explicit Payload(const Configuration& configuration)
      : content_(std::make_shared<const Content>(
            configuration.encode(), std::make_unique<const Configuration>(configuration))) {}

  std::string_view view() const { return content_ ? content_->bytes : std::string_view(); }
  std::size_t size() const { return view().size(); }
  /// Requires that the payload is an encoded configuration.
  Configuration configuration() const {
    const bool is_kept = content_ && content_->configuration;
    return is_kept ? *content_->configuration : Configuration::decode(view()).value();
  }
  bool operator==(const Payload& other) const { return view() == other.view(); }

 private:
  struct Content {
    Content(std::string all, std::unique_ptr<const Configuration> decoded)
        : bytes(std::move(all)), configuration(std::move(decoded)) {}
    const std::string bytes;
    /// Null if the bytes have not been decoded.
    const std::unique_ptr<const Configuration> configuration;
  };
  std::shared_ptr<const Content> content_;
};

struct Entry {
  Index index;
  Term term;
  EntryType type = EntryType::kNoop;
  Payload payload;

  bool operator==(const Entry&) const = default;
  /// The entry's size as counted by all size limits: its payload plus a fixed overhead.
  std::size_t charge() const { return payload.size() + kFlatCharge; }

  static constexpr std::size_t kFlatCharge = 32;
};

/// Consecutive entries, lowest index first.
using Entries = std::vector<Entry>;

}  // namespace ticketd::raft
