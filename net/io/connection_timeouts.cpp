// Ends the connections of clients that are silent, slow or unauthenticated for too long.
#include <chrono>
#include <optional>
#include <string>

#include "base/text/format.h"
#include "net/io/connection.h"

namespace ticketd::io {

namespace {

/// The buffers of a client are freed after it has been idle for this long.
constexpr std::chrono::seconds kMemoryKept{1};

}  // namespace

/// Starts or stops the timeout for a partial request. The timeout must not run while reading is
/// paused.
void Connection::time_request(bool running) {
  if (!running) {
    request_began_.reset();
  } else if (!request_began_) {
    request_began_ = Clock::now();
  }
}

/// The client has one time limit for reading responses, and another for sending a full request.
void Connection::check_time(Clock::time_point now) {
  if (!idle_since_) {
    idle_since_ = now;
  }
  if (closing_ == Closing::kLingering) {
    if (now >= linger_until_) {
      close();
    }
  } else if (serving()) {
    if (socket_.check_progress(now)) {
      protocol_->note_reading();
    }
    const std::optional<Clock::time_point> full_since = socket_.full_since();
    // A few hundred small writes fill a Unix socket, while its client may still be sending a long
    // pipeline. So the client has not stalled while its requests still make progress.
    const bool is_working = is_unix() && idle_time(now) < limits_.stalled_time;
    if (full_since && now - *full_since >= limits_.stalled_time && !is_working) {
      close();
    } else if (socket_.handshake_time(now) >= limits_.request_time) {
      owner_->on_tls_rejected(*this,
                              formatted("the client did not finish the TLS handshake within {} ms",
                                        limits_.request_time.count()));
      close();
    } else if (request_began_ && now - *request_began_ >= limits_.request_time) {
      end(Reason::kTooSlow);
    } else if (!full_since && protocol_->load().requests == 0) {
      check_idle(now);
    }
  }
}

/// If a refused client stays silent, sends it the reason and disconnects it. Only a limited number
/// of refused connections may be open at a time.
void Connection::check_refused(Clock::duration idle) {
  if (idle >= limits_.linger_time) {
    end(*refusal_);
  }
}

void Connection::check_idle(Clock::time_point now) {
  // A client in the middle of a request is not idle, but must still authenticate in time.
  const Clock::duration idle = request_began_ ? Clock::duration() : now - *idle_since_;
  const bool is_silent = limits_.idle_time.count() != 0 && idle >= limits_.idle_time;
  if (refusal_) {
    check_refused(idle);
  } else if (is_silent ||
             (now - opened_ >= limits_.authentication_time && protocol_->is_unauthenticated())) {
    close();
  } else if (idle >= kMemoryKept) {
    protocol_->release_memory();
  }
}

bool Connection::evict_if_silent(Clock::time_point now) {
  constexpr int kPart = 10;
  if (closing_ == Closing::kLingering && begun_) {
    close();
    return true;
  }
  const bool is_busy =
      closing_ != Closing::kNo || calls_ > 0 || unsent() > 0 || socket_.in_handshake();
  if (is_busy || now - opened_ < limits_.authentication_time / kPart) return false;
  if (begun_ && !protocol_->is_unauthenticated()) return false;
  close();
  return true;
}

}  // namespace ticketd::io
