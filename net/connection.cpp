#include "net/connection.h"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/defer.hpp>

#include "base/check.h"
#include "base/memory.h"
#include "net/sockets.h"

namespace ticketd::net {

namespace {

/// Initial read size, large enough for a handshake. expect() increases it for members.
constexpr std::size_t kFirstReadBytes = 4 << 10;
/// Empty buffers that have grown beyond this size are freed.
constexpr std::size_t kKeptBytes = 1 << 20;

}  // namespace

Connection::Connection(asio::ip::tcp::socket socket, Expected expected, Clock::duration stall_limit,
                       std::shared_ptr<Warnings> warnings)
    : socket_(std::move(socket)),
      remote_(remote_name(socket_)),
      warnings_(std::move(warnings)),
      decoder_(expected),
      read_bytes_(kFirstReadBytes),
      last_heard_(Clock::now()),
      stall_limit_(stall_limit),
      progress_at_(last_heard_),
      swept_at_(last_heard_) {
  send_at_once(socket_);
}

void Connection::start(std::shared_ptr<ConnectionHandler> handler) {
  handler_ = std::move(handler);
  speech_ == Speech::kHandshake ? shake_hands({}) : read();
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
  asio::error_code ignored;
  socket_.close(ignored);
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

// --- Reading -------------------------------------------------------------------------------------

void Connection::read() {
  const FrameDecoder::Space space = decoder_.prepare(read_bytes_);
  socket_.async_read_some(
      asio::buffer(space.data, space.size),
      [self = shared_from_this(), data = space.data](const asio::error_code& error,
                                                     std::size_t bytes) {
        if (!self->is_open()) {
          return;
        }
        if (error) {
          const char* closed = self->speech_ == Speech::kHandshake
                                   ? "the peer closed the connection instead of speaking TLS"
                                   : "the other side closed it";
          return self->fail(error == asio::error::eof ? closed : error.message());
        }
        self->take_read({data, bytes});
        const bool waits = self->speech_ == Speech::kHandshake && !self->channel_;
        if (self->is_open() && !waits) {
          self->read();
        }
      });
}

void Connection::take_read(std::string_view received) {
  if (finishing_) {
    return;  // the connection is closing, so discard the data
  }
  last_heard_ = Clock::now();
  if (speech_ == Speech::kOpen) {
    hear_first(received.front());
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
  take_frames();
}

void Connection::take_frames() {
  while (is_open() && !finishing_) {
    Result<std::optional<Frame>> next = decoder_.next();
    if (!next) {
      // Warnings are rate-limited per kind. The text before the colon serves as the kind, because
      // the rest quotes received bytes and differs each time.
      const std::string& reason = next.error().message;
      warnings_->warn(reason.substr(0, reason.find(':')),
                      "closed the connection with " + remote_ + ": " + reason);
      return fail(next.error().message);
    }
    if (!*next) {
      return;
    }
    // Keeps the handler alive, because handling the frame may close this connection.
    const std::shared_ptr<ConnectionHandler> handler = handler_;
    handler->on_frame(std::move(**next));
  }
}

// --- Writing -------------------------------------------------------------------------------------

/// Defers the write until the current batch of events is handled, so that all their messages are
/// sent together.
void Connection::schedule_write() {
  if (write_scheduled_ || !sending_.empty() || !is_open()) {
    return;
  }
  write_scheduled_ = true;
  asio::defer(socket_.get_executor(), [self = shared_from_this()] {
    self->write_scheduled_ = false;
    if (self->is_open()) {
      self->write_gathered();
    }
  });
}

void Connection::write_gathered() {
  ENSURE(sending_.empty());
  if (speech_ == Speech::kTls && !gathering_.empty()) {
    channel_->seal(gathering_, sealed_);
    clear_keeping(gathering_, kKeptBytes);
  }
  if (!sealed_.empty()) {
    sealed_.swap(sending_);
    write();
  } else if (speech_ == Speech::kHandshake) {
    return;
  } else if (!gathering_.empty()) {
    gathering_.swap(sending_);
    write();
  } else if (finishing_) {
    asio::error_code ignored;
    socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  }
}

void Connection::write() {
  socket_.async_write_some(
      asio::buffer(sending_.data() + sent_, sending_.size() - sent_),
      [self = shared_from_this()](const asio::error_code& error, std::size_t bytes) {
        if (!self->is_open()) {
          return;
        }
        if (error) {
          return self->fail(error.message());
        }
        self->take_written(bytes);
      });
}

void Connection::take_written(std::size_t bytes) {
  sent_ += bytes;
  written_ += bytes;
  if (sent_ < sending_.size()) {
    return write();
  }
  sent_ = 0;
  clear_keeping(sending_, kKeptBytes);
  write_gathered();
}

// --- Timeouts ------------------------------------------------------------------------------------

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
  const std::size_t due = unacknowledged_bytes(socket_).value_or(0);
  const std::uint64_t acknowledged = written_ - std::min<std::uint64_t>(due, written_);
  const bool progress = acknowledged > acknowledged_ || (due == 0 && unsent() == 0);
  acknowledged_ = std::max(acknowledged_, acknowledged);
  if (progress || stood_still) {
    progress_at_ = now;
  } else if (now - progress_at_ > stall_limit_) {
    const auto limit_ms = std::chrono::duration_cast<std::chrono::milliseconds>(stall_limit_);
    fail("no byte was acknowledged for " + std::to_string(limit_ms.count()) + " ms, with " +
         std::to_string(due + unsent()) + " bytes outstanding");
  }
}

}  // namespace ticketd::net
