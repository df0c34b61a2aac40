// Decodes the frames of a connection.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "base/result.h"
#include "net/wire/message.h"

namespace ticketd::net {

/// Frame types that are accepted at each stage of a connection. Frames of other types are rejected
/// as soon as their header arrives.
enum class Expected : std::uint8_t {
  /// The listener awaits Hello, ClientHello or Probe.
  kHello,
  /// The dialer awaits Welcome or Refused.
  kHelloAnswer,
  /// The dialer awaits Probed or Refused.
  kProbeAnswer,
  /// The listener awaits frames from a member on the control lane: MemberStatus, Request, and all
  /// Raft messages except SnapshotRequest.
  kControl,
  /// The listener awaits frames from a member on the bulk lane: SnapshotRequest and
  /// HeartbeatRequest.
  kBulk,
  /// The listener awaits Request from a client.
  kRequests,
  /// The dialer awaits Response, after it has received Welcome.
  kResponses,
  /// A member that has dialed the control lane awaits Response and AppendResponse.
  kControlResponses,
};

/// Accepts input in chunks of any size, and returns complete, validated frames. Buffers at most one
/// frame plus one chunk. Never allocates memory for bytes that have not arrived.
class FrameDecoder {
 public:
  explicit FrameDecoder(Expected expected) : expected_(expected) {}

  /// Sets the frame types to accept, starting with the next frame.
  void expect(Expected expected) { expected_ = expected; }

  /// Returns a buffer with room for at least `bytes` bytes. The buffer is valid until the next
  /// prepare() or feed(). After reading data into the buffer, call commit() with the number of
  /// bytes that were read.
  std::span<char> prepare(std::size_t bytes);
  void commit(std::size_t bytes);
  /// Calls prepare() and commit().
  void feed(std::string_view bytes);

  /// Returns the next frame, or nullopt until more bytes arrive. After an error, all calls fail,
  /// because the frame boundary is lost.
  Result<std::optional<Frame>> next();

  /// The protocol version of the last complete frame.
  std::uint8_t version() const { return version_; }

  /// Number of buffered bytes, and size of the buffer.
  std::size_t buffered() const { return end_ - begin_; }
  std::size_t capacity() const { return capacity_; }

 private:
  std::string_view unread() const { return {buffer_.get() + begin_, buffered()}; }
  /// Validates as much of the header as has arrived.
  Status check_header(std::string_view bytes);
  /// Consumes the next frame, and stores it in `frame`, if it is complete.
  Status take(std::optional<Frame>& frame);

  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_ = 0;
  /// begin_ <= end_ <= capacity_. The bytes from begin_ to end_ are not decoded yet.
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  Expected expected_;
  std::uint8_t version_ = 0;
  std::optional<Error> fault_;
};

}  // namespace ticketd::net
