#include "net/client_exchange.h"

#include <sys/socket.h>

#include <algorithm>
#include <asio/write.hpp>
#include <cerrno>

#include "base/text/format.h"
#include "net/sockets.h"
#include "net/wire/codec.h"

namespace ticketd::net {

namespace {

constexpr std::size_t kReadBytes = 16 << 10;
/// A connection that is idle for longer is not used again, because its node may be gone.
constexpr std::chrono::seconds kIdleMax{10};

}  // namespace

template <class Operation>
asio::error_code Exchange::run(Clock::time_point deadline, Operation&& operation) {
  std::optional<asio::error_code> result;
  operation([&result](const asio::error_code& error) { result = error; });
  loop_.restart();
  while (!result && loop_.run_one_until(deadline) > 0) {
  }
  if (result) {
    return *result;
  }
  asio::error_code ignored;
  socket_.close(ignored);
  loop_.restart();
  loop_.run();  // wait for the aborted operation, which refers to `result`
  timed_out_ = true;
  return asio::error::timed_out;
}

asio::error_code Exchange::reach(const asio::ip::tcp::endpoint& endpoint,
                                 Clock::time_point deadline) {
  stays_here_ = endpoint.address().is_loopback();
  return run(deadline, [&](auto&& done) { socket_.async_connect(endpoint, done); });
}

Status Exchange::connect(const asio::ip::tcp::endpoint& endpoint, Clock::time_point deadline) {
  const asio::error_code error = reach(endpoint, deadline);
  if (error == asio::error::timed_out) {
    return Error{formatted(
        "no node answers at {} (no response): check that the host is up and reachable", name_)};
  }
  if (error) {
    return Error{
        formatted("no node answers at {} ({}): check that it is running", name_, error.message())};
  }
  send_at_once(socket_.native_handle());
  connected_at_ = Clock::now();
  return {};
}

Status Exchange::secure(Clock::time_point deadline) {
  if (!speaks_tls_) {
    return {};
  }
  channel_ = security_.dial(name_);
  Status status = decrypt({}, deadline);
  while (status && !channel_->is_open()) {
    status = read(deadline);
  }
  return status;
}

Status Exchange::handshake(std::optional<std::uint64_t> cluster_id, Clock::time_point deadline) {
  // Never send the token over the network in plain text.
  const bool sends_token = channel_ != nullptr || stays_here_;
  Result<Frame> answer = say(ClientHello{sends_token ? security_.token : ""}, deadline);
  if (!answer && is_refused()) {
    return Error{
        formatted("the node at {} refuses the connection: {}", name_, answer.error().message)};
  }
  if (!answer) {
    return Error{
        formatted("no handshake from the node at {}: {}; check that this is its --raft-port{}",
                  name_, answer.error().message, advice_if_hung_up())};
  }
  if (const auto* refused = std::get_if<Refused>(&*answer)) {
    barred_ = refused->reason == Refused::Reason::kUnknownMember;
    return Error{formatted("the node at {} refuses the connection: {}", name_, refused->message)};
  }
  welcome_ = std::get<Welcome>(*answer);
  if (cluster_id && welcome_->cluster_id != *cluster_id) {
    return Error{formatted("the node at {} belongs to another cluster", name_)};
  }
  decoder_.expect(Expected::kResponses);
  return {};
}

Result<Probed> Exchange::probe(const Probe& message, Clock::time_point deadline) {
  decoder_.expect(Expected::kProbeAnswer);
  Result<Frame> answer = say(message, deadline);
  if (!answer) {
    return Error{answer.error().message + advice_if_hung_up()};
  }
  if (const auto* refused = std::get_if<Refused>(&*answer)) {
    return Error{refused->message};
  }
  if (message.prober && !security_.is_member(channel_.get(), name_)) {
    return Error{formatted("the node at {} lacks a member's credentials", name_)};
  }
  return std::get<Probed>(std::move(*answer));
}

/// An older release closes the connection when it reads our first frame.
std::string Exchange::advice_if_hung_up() const {
  return hung_up_ ? " (" + std::string(kUpgradeAdvice) + ")" : "";
}

Status Exchange::leave(Clock::time_point deadline) {
  asio::error_code ignored;
  socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  Status heard;
  while (heard) heard = read(deadline);
  return hung_up_ ? Status() : heard;
}

bool Exchange::is_usable() {
  if (Clock::now() > replied_at_ + kIdleMax) return false;
  if (has_pending_calls()) return true;
  char byte = 0;
  const auto received = ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return received < 0 && errno == EAGAIN;
}

bool Exchange::timed_out() const {
  return timed_out_ ||
         (hung_up_ && connected_at_ && Clock::now() >= *connected_at_ + kHandshakeTime);
}

Status Exchange::send(const Call& call, Clock::time_point deadline) {
  if (std::ranges::count(pending_, call, &Pending::call) > 0) return {};
  pending_.push_back({++last_id_, call, std::nullopt});
  return write_frame(Request{last_id_, call}, deadline);
}

Result<Reply> Exchange::request(const Call& call, Clock::time_point deadline) {
  const Clock::duration silence =
      std::holds_alternative<BackupCall>(call) ? deadline - Clock::now() : Clock::duration(0);
  if (Status sent = send(call, deadline); !sent) return sent.error();
  const auto awaited = std::ranges::find(pending_, call, &Pending::call);
  while (!awaited->reply) {
    Result<Frame> answer = read_frame(deadline, silence);
    if (!answer) return answer.error();
    auto* response = std::get_if<Response>(&*answer);
    const auto answered = response != nullptr
                              ? std::ranges::find(pending_, response->id, &Pending::id)
                              : pending_.end();
    if (answered == pending_.end() || answered->reply) return Error{"unexpected reply"};
    answered->reply = std::move(response->reply);
    replied_at_ = Clock::now();
  }
  Reply reply = *std::move(awaited->reply);
  pending_.erase(awaited);
  return reply;
}

Status Exchange::write(const std::string& bytes, Clock::time_point deadline) {
  const asio::error_code written = run(deadline, [&](auto&& done) {
    asio::async_write(socket_, asio::buffer(bytes),
                      [done](const asio::error_code& e, std::size_t) { done(e); });
  });
  return written ? Status(Error{describe(written)}) : Status();
}

Status Exchange::read(Clock::time_point deadline) {
  const std::span<char> space = decoder_.prepare(kReadBytes);
  std::size_t count = 0;
  const asio::error_code read = run(deadline, [&](auto&& done) {
    socket_.async_read_some(asio::buffer(space.data(), space.size()),
                            [done, &count](const asio::error_code& e, std::size_t n) {
                              count = n;
                              done(e);
                            });
  });
  if (read) {
    hung_up_ = read != asio::error::timed_out;
    return Error{describe(read)};
  }
  if (channel_) {
    return decrypt({space.data(), count}, deadline);
  }
  decoder_.commit(count);
  return {};
}

Status Exchange::decrypt(std::string_view received, Clock::time_point deadline) {
  std::string plain, to_send;
  const Status opened = channel_->open(received, plain, to_send);
  Status written = to_send.empty() ? Status() : write(to_send, deadline);
  if (!opened) {
    barred_ = true;
    declined_ = received.contains(kMagic);
    return Error{describe_failure(opened.error(), *channel_, received)};
  }
  decoder_.feed(plain);
  return written;
}

Result<Frame> Exchange::say(const Frame& frame, Clock::time_point deadline) {
  if (Status written = write_frame(frame, deadline); !written) return written.error();
  return read_frame(deadline, {});
}

Status Exchange::write_frame(const Frame& frame, Clock::time_point deadline) {
  std::string bytes;
  encode(frame, bytes);
  if (channel_) {
    const std::string plain = std::exchange(bytes, {});
    channel_->seal(plain, bytes);
  }
  return write(bytes, deadline);
}

Result<Frame> Exchange::read_frame(Clock::time_point deadline, Clock::duration silence) {
  while (true) {
    Result<std::optional<Frame>> next = decoder_.next();
    if (!next) {
      return next.error();
    }
    if (*next) {
      return std::move(**next);
    }
    if (Status heard = read(std::max(deadline, Clock::now() + silence)); !heard) {
      return heard.error();
    }
  }
}

std::string Exchange::describe(const asio::error_code& error) {
  return error == asio::error::timed_out ? "no answer in time"
         : error == asio::error::eof     ? "it closed the connection"
                                         : error.message();
}

}  // namespace ticketd::net
