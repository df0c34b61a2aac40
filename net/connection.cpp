#include "net/connection.h"

#include <algorithm>
#include <asio/post.hpp>
#include <cerrno>
#include <system_error>

#include "base/memory.h"
#include "base/text/format.h"
#include "net/sockets.h"

namespace ticketd::net {

namespace {

/// Initial read size, large enough for a handshake. expect() increases it for members.
constexpr std::size_t kFirstReadBytes = 4 << 10;
/// Empty buffers that have grown beyond this size are freed.
constexpr std::size_t kKeptBytes = 1 << 20;

std::string last_error() { return std::generic_category().message(errno); }

}  // namespace

Connection::Connection(asio::ip::tcp::socket socket, std::shared_ptr<io::ReadySet> ready_set,
                       Expected expected, Clock::duration stall_limit,
                       std::shared_ptr<Warnings> warnings)
    : ready_set_(std::move(ready_set)),
      socket_(std::move(socket), *this),
      remote_(remote_name(socket_.client())),
      warnings_(std::move(warnings)),
      decoder_(expected),
      read_bytes_(kFirstReadBytes),
      last_heard_(Clock::now()),
      stall_limit_(stall_limit),
      progress_at_(last_heard_),
      swept_at_(last_heard_) {
  send_at_once(socket_.descriptor());
}

void Connection::start(std::shared_ptr<ConnectionHandler> handler) {
  handler_ = std::move(handler);
  if (!socket_.join(*ready_set_)) {
    return asio::post(ready_set_->loop(), [self = shared_from_this(), reason = last_error()] {
      self->fail("cannot wait for the socket: " + reason);
    });
  }
  socket_.set_urgent(true);
  if (speech_ == Speech::kHandshake) shake_hands({});
}

void Connection::expect(Expected expected, std::size_t read_bytes) {
  decoder_.expect(expected);
  read_bytes_ = read_bytes;
}

void Connection::send_encoded(std::string_view frames) {
  gathering_.append(frames);
  schedule_write();
}

void Connection::finish(Clock::time_point deadline) {
  finishing_ = true;
  finish_by_ = deadline;
  schedule_write();
}

void Connection::close() {
  handler_.reset();
  socket_.close();
}

void Connection::fail(const std::string& reason) {
  if (!is_open()) {
    return;
  }
  const std::shared_ptr<ConnectionHandler> handler = std::move(handler_);
  close();
  if (handler) {
    handler->on_broken(reason);
  }
}

/// Reads once and then writes, so that a busy peer cannot hold up the loop.
void Connection::on_ready(bool /*writable_again*/) {
  // Keeps this object alive, because the handler may release it.
  const std::shared_ptr<Connection> self = shared_from_this();
  if (may_read()) read();
  write();
  if (may_read()) socket_.notify_later();
}

// --- Reading -------------------------------------------------------------------------------------

bool Connection::may_read() const {
  const bool paused = speech_ == Speech::kHandshake && !channel_;  // see shake_hands()
  return is_open() && socket_.readable() && !paused;
}

void Connection::read() {
  using Read = io::Socket::Read;
  const auto [outcome, bytes] = socket_.read(decoder_.prepare(read_bytes_));
  switch (outcome) {
    case Read::Outcome::kBytes:
      return take_read(bytes);
    case Read::Outcome::kNothing:
      return;
    case Read::Outcome::kEnd:
      return fail(speech_ == Speech::kHandshake
                      ? "the peer closed the connection instead of speaking TLS"
                      : "the other side closed it");
    case Read::Outcome::kFailure:
      return fail(last_error());
  }
}

void Connection::take_read(std::string_view received) {
  if (finishing_) {
    return;  // the connection is closing, so discard the data
  }
  last_heard_ = Clock::now();
  if (speech_ == Speech::kOpen) {
    hear_first(received);
  }
  switch (speech_) {
    case Speech::kHandshake:
      return shake_hands(std::string(received));
    case Speech::kTls:
      return decrypt(received);
    case Speech::kOpen:
    case Speech::kPlain:
      break;
  }
  decoder_.commit(received.size());
  take_frames(received.size());
}

void Connection::take_frames(std::size_t received_bytes) {
  for (bool is_first = true; is_open() && !finishing_; is_first = false) {
    Result<std::optional<Frame>> next = decoder_.next();
    if (!next) {
      // Warnings are rate-limited per kind. The text before the colon serves as the kind, because
      // the rest quotes received bytes and differs each time.
      const std::string& reason = next.error().message;
      warnings_->warn(reason.substr(0, reason.find(':')),
                      formatted("closed the connection with {}: {}", remote_, reason));
      // An older version gets no refusal either. 2.0.0 tries version 9 after a dropped handshake,
      // and its commands return to version 10 only if the listener hangs up.
      return fail(reason);
    }
    if (!*next) {
      // An incomplete TLS record leaves nothing in the decoder.
      if (is_first || decoder_.buffered() > 0) handler_->on_receiving(received_bytes);
      return;
    }
    // Keeps the handler alive, because handling the frame may close this connection.
    const std::shared_ptr<ConnectionHandler> handler = handler_;
    handler->on_frame(std::move(**next));
  }
}

// --- Writing -------------------------------------------------------------------------------------

/// Defers the write until the current batch of events is handled, so that all their messages are
/// sent together. If the socket is full, it reports when there is room again.
void Connection::schedule_write() {
  if (!socket_.full_since()) socket_.notify_later();
}

/// Moves the next bytes to send into sending_. Returns false if there are none.
bool Connection::take_gathered() {
  sent_ = 0;
  clear_keeping(sending_, kKeptBytes);
  if (speech_ == Speech::kTls && !gathering_.empty()) {
    channel_->seal(gathering_, sealed_);
    clear_keeping(gathering_, kKeptBytes);
  }
  if (!sealed_.empty()) {
    sealed_.swap(sending_);
  } else if (speech_ == Speech::kHandshake) {
    return false;
  } else if (!gathering_.empty()) {
    gathering_.swap(sending_);
  } else if (finishing_ && !std::exchange(ended_writing_, true)) {
    socket_.end_writing();  // only once, because each call causes another event
  }
  return !sending_.empty();
}

void Connection::write() {
  while (is_open() && !socket_.full_since() && (sent_ < sending_.size() || take_gathered())) {
    const auto bytes = socket_.write(std::string_view(sending_).substr(sent_));
    if (!bytes) {
      return fail(last_error());
    }
    sent_ += *bytes;
    written_ += *bytes;
  }
}

// --- Timeouts ------------------------------------------------------------------------------------

void Connection::set_stall_limit(Clock::duration limit) {
  stall_limit_ = limit;
  if (std::exchange(kernels_stall_limit_, limit) == limit) return;
  break_when_unacknowledged(socket_.descriptor(), limit);
}

void Connection::sweep(Clock::time_point now) {
  if (!is_open()) {
    return;
  }
  if (finishing_ && now >= finish_by_) {
    return fail("the peer did not close the connection in time");
  }
  // A long gap between sweeps means that this process was paused. Do not blame the peer for it.
  const bool stood_still = now - swept_at_ > stall_limit_ / 2;
  swept_at_ = now;
  if (speech_ == Speech::kHandshake) {
    progress_at_ = now;  // queued data cannot be sent before the handshake ends
    return;
  }
  if (unsent() == 0 && acknowledged_ == written_) {
    progress_at_ = now;
    return;
  }
  const std::size_t due = unacknowledged_bytes(socket_.descriptor()).value_or(0);
  outstanding_ = due + unsent();
  const std::uint64_t acknowledged = written_ - std::min<std::uint64_t>(due, written_);
  const bool progress = acknowledged > acknowledged_ || (due == 0 && unsent() == 0);
  acknowledged_ = std::max(acknowledged_, acknowledged);
  if (progress || stood_still) {
    progress_at_ = now;
  } else if (now - progress_at_ > stall_limit_) {
    const auto limit_ms = std::chrono::duration_cast<std::chrono::milliseconds>(stall_limit_);
    fail(formatted("no byte was acknowledged for {} ms, with {} bytes outstanding",
                   limit_ms.count(), outstanding_));
  }
}

}  // namespace ticketd::net
