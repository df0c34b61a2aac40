// TLS for the clients of a node.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/metrics/histogram.h"
#include "net/io/slots.h"
#include "net/tls/context.h"
#include "net/tls/handshakes.h"

namespace ticketd::io {

/// The transport of a client connection.
enum class Transport : std::uint8_t { kPlain, kTls };

/// TLS settings and state, shared by all client ports of a node. Use only on the event loop's
/// thread.
class Encryption {
 public:
  /// Maximum number of simultaneous handshakes. Each handshake needs about 50 KiB, even if the
  /// client never continues it.
  static constexpr std::size_t kHandshakesMax = 1'000;

  explicit Encryption(tls::Handshakes::Post post, std::size_t handshakes_max = kHandshakesMax)
      : slots_(handshakes_max), handshakes_(std::move(post)) {}

  /// Sets the TLS context. Affects only clients that have not sent anything yet. If `context` is
  /// null, TLS is disabled. If `required` is true, plain text is refused.
  void set(std::shared_ptr<const tls::Context> context, bool required) {
    context_ = std::move(context);
    required_ = required;
  }
  const std::shared_ptr<const tls::Context>& context() const { return context_; }
  bool required() const { return required_; }

  /// Distribution of the processor time that successful handshakes took.
  const metrics::Histogram& handshake_times() const { return handshake_times_; }

  // --- For connections ---------------------------------------------------------------------------
  tls::Handshakes& handshakes() { return handshakes_; }
  Slots& slots() { return slots_; }
  void note_handshake(std::chrono::nanoseconds processor_time) {
    handshake_times_.add(processor_time);
  }
  /// Buffer for decrypted data. Shared by all connections, because each one parses or copies its
  /// data before the next one reads.
  std::string& buffer() { return buffer_; }

 private:
  std::shared_ptr<const tls::Context> context_;
  bool required_ = false;
  metrics::Histogram handshake_times_{metrics::kFineBuckets};
  std::string buffer_;
  Slots slots_;
  tls::Handshakes handshakes_;
};

}  // namespace ticketd::io
