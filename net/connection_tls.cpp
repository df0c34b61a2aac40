// The TLS part of Connection.
#include <sys/socket.h>

#include <utility>

#include "net/connection.h"
#include "net/security.h"

namespace ticketd::net {

void Connection::accept_tls(std::shared_ptr<const tls::Context> members,
                            std::shared_ptr<const tls::Context> callers,
                            tls::Handshakes& handshakes,
                            std::function<void(const std::string& reason)> refused) {
  speech_ = Speech::kOpen;
  members_ = std::move(members);
  callers_ = std::move(callers);
  handshakes_ = &handshakes;
  refused_ = std::move(refused);
}

void Connection::dial_tls(std::unique_ptr<tls::Channel> channel, tls::Handshakes& handshakes) {
  speech_ = Speech::kHandshake;
  channel_ = std::move(channel);
  handshakes_ = &handshakes;
}

void Connection::hear_first(std::string_view received) {
  speech_ = Speech::kPlain;
  if (received.front() != tls::kFirstByte) {
    return;
  }
  if (!members_ && !callers_) {
    return refused_("the peer speaks TLS, but this port does not: set --cluster-key");
  }
  speech_ = Speech::kHandshake;
  // The handshake thread finds that out too, but may be far behind.
  is_of_caller_ = received.contains(tls::kCallerProtocol);
  channel_ = tls::Channel::accept(std::move(members_), std::move(callers_));
}

/// Passes the received bytes to the handshake thread. Reading pauses until take_step().
void Connection::shake_hands(const std::string& received) {
  // Use a weak pointer, so that the handshake thread can skip connections that were closed while
  // they were queued.
  const std::weak_ptr<Connection> connection = weak_from_this();
  handshakes_->take(
      std::move(channel_), received,
      [connection, received](tls::Handshakes::Step step) {
        const std::shared_ptr<Connection> self = connection.lock();
        if (self && self->is_open()) {
          self->take_step(received, std::move(step));
        }
      },
      [connection] { return !connection.expired(); });
}

void Connection::take_step(const std::string& received, tls::Handshakes::Step step) {
  if (step.status) {
    sealed_ += step.to_send;
    channel_ = std::move(step.channel);
    if (channel_->is_open()) {
      speech_ = Speech::kTls;
      decoder_.feed(step.plain);
      take_frames(received.size());
    }
  } else if (refused_) {
    speech_ = Speech::kPlain;
    // Queue the TLS alert, so that it is sent in the same write as the explanation from refused_().
    // A peer that reads only once then gets both.
    gathering_ = std::move(step.to_send);
    refused_(step.status.error().message);
  } else {
    // Send the TLS alert, so that the peer can log the reason too. The alert is small enough to fit
    // into the socket buffer.
    ::send(socket_.descriptor(), step.to_send.data(), step.to_send.size(),
           MSG_DONTWAIT | MSG_NOSIGNAL);
    return fail(describe_failure(step.status.error(), *step.channel, received));
  }
  socket_.notify_later();
}

void Connection::decrypt(std::string_view received) {
  std::string plain;
  const Status opened = channel_->open(received, plain, sealed_);
  if (!opened) {
    return fail(describe_failure(opened.error(), *channel_, received));
  }
  if (!sealed_.empty()) {
    schedule_write();
  }
  decoder_.feed(plain);
  take_frames(received.size());
}

}  // namespace ticketd::net
