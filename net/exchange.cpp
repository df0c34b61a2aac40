#include "net/exchange.h"

#include <sys/socket.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <cerrno>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "net/sockets.h"
#include "net/wire/frame_decoder.h"

namespace ticketd::net {

namespace {

constexpr std::size_t kReadBytes = 16 << 10;
constexpr std::uint64_t kRequestId = 1;
/// Maximum number of addresses to probe for one name.
constexpr std::size_t kProbesMax = 16;
/// A connection that is idle for longer is not used again, because its node may be gone.
constexpr std::chrono::seconds kIdleMax{10};

class Exchange {
 public:
  Exchange(std::string name, std::uint8_t version, const Security& security, bool speaks_tls)
      : name_(std::move(name)),
        version_(version),
        security_(security),
        speaks_tls_(speaks_tls),
        socket_(loop_) {}

  asio::error_code reach(const asio::ip::tcp::endpoint& endpoint, Clock::time_point deadline) {
    stays_here_ = endpoint.address().is_loopback();
    return run(deadline, [&](auto&& done) { socket_.async_connect(endpoint, done); });
  }

  Status connect(const asio::ip::tcp::endpoint& endpoint, Clock::time_point deadline) {
    const asio::error_code error = reach(endpoint, deadline);
    if (error == asio::error::timed_out) {
      return Error{"no node answers at " + name_ +
                   " (no response): check that the host is up and reachable"};
    }
    if (error) {
      return Error{"no node answers at " + name_ + " (" + error.message() +
                   "): check that it is running"};
    }
    send_at_once(socket_.native_handle());
    connected_at_ = Clock::now();
    return {};
  }

  /// Performs the TLS handshake, if this side uses TLS.
  Status secure(Clock::time_point deadline) {
    if (!speaks_tls_) {
      return {};
    }
    channel_ = security_.dial(name_);
    Status status = decrypt({}, deadline);
    while (status && !channel_->is_open()) {
      status = read(deadline);
    }
    if (timed_out()) return status;
    barred_ = barred_ || hung_up_;  // a node too old for TLS just closes the connection
    declined_ = declined_ || hung_up_;
    return status;
  }

  Status handshake(std::optional<std::uint64_t> cluster_id, Clock::time_point deadline) {
    std::string bytes;
    // Never send the token over the network in plain text.
    const bool sends_token = channel_ != nullptr || stays_here_;
    encode(ClientHello{sends_token ? security_.token : ""}, bytes, version_);
    Result<Frame> answer = say(bytes, deadline);
    if (!answer && is_refused()) {
      return Error{"the node at " + name_ + " refuses the connection: " + answer.error().message};
    }
    if (!answer) {
      return Error{"no handshake from the node at " + name_ + ": " + answer.error().message +
                   "; check that this is its --raft-port"};
    }
    if (const auto* refused = std::get_if<Refused>(&*answer)) {
      barred_ = refused->reason == Refused::Reason::kUnknownMember;
      return Error{"the node at " + name_ + " refuses the connection: " + refused->message};
    }
    welcome_ = std::get<Welcome>(*answer);
    if (cluster_id && welcome_->cluster_id != *cluster_id) {
      return Error{"the node at " + name_ + " belongs to another cluster"};
    }
    decoder_.expect(Expected::kResponses);
    return {};
  }

  Result<Probed> probe(const Probe& message, Clock::time_point deadline) {
    decoder_.expect(Expected::kProbeAnswer);
    std::string bytes;
    encode(message, bytes, version_);
    Result<Frame> answer = say(bytes, deadline);
    if (!answer) {
      return answer.error();
    }
    if (const auto* refused = std::get_if<Refused>(&*answer)) {
      return Error{refused->message};
    }
    return std::get<Probed>(std::move(*answer));
  }

  /// Sends nothing, and waits until the peer closes the connection.
  Status leave(Clock::time_point deadline) {
    asio::error_code ignored;
    socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
    Status heard;
    while (heard) heard = read(deadline);
    return hung_up_ ? Status() : heard;
  }

  /// Returns true if the peer has neither closed the connection nor sent anything unasked.
  bool is_quiet() {
    char byte = 0;
    const auto received = ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return received < 0 && errno == EAGAIN;
  }

  /// Returns true if the peer closed the connection instead of answering.
  bool hung_up() const { return hung_up_; }
  /// Returns true if the handshake took too long for this side, or for the node.
  bool timed_out() const {
    return timed_out_ ||
           (hung_up_ && connected_at_ && Clock::now() >= *connected_at_ + kHandshakeTime);
  }
  /// Returns true if the peer does not support TLS, or refused the handshake.
  bool declined() const { return declined_; }
  /// Returns true if the peer refused our certificate.
  bool is_refused() const { return channel_ != nullptr && channel_->is_refused(); }
  /// Returns true if the peer is on this machine.
  bool stays_here() const { return stays_here_; }
  bool connected() const { return connected_at_.has_value(); }
  /// Returns true if a node answered, but does not use the caller's cluster key.
  bool barred() const { return barred_; }
  /// Unset if no node has answered the handshake.
  const std::optional<Welcome>& welcome() const { return welcome_; }

  Result<Reply> request(const Call& call, Clock::time_point deadline) {
    if (!check(call, version_)) {
      return Reply(ErrorReply{
          services::Reason::kRefused,
          "the node at " + name_ +
              " runs an older ticketd that does not support this request: upgrade it first",
          "", false});
    }
    std::string bytes;
    encode(Request{kRequestId, call}, bytes, version_);
    Result<Frame> answer = say(bytes, deadline);
    if (!answer) {
      return answer.error();
    }
    auto* response = std::get_if<Response>(&*answer);
    if (response == nullptr || response->id != kRequestId) {
      return Error{"unexpected reply"};
    }
    return std::move(response->reply);
  }

 private:
  /// Runs one asynchronous operation. Returns timed_out, and closes the socket, if it does not end
  /// by the deadline.
  template <class Operation>
  asio::error_code run(Clock::time_point deadline, Operation&& operation) {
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

  Status write(const std::string& bytes, Clock::time_point deadline) {
    const asio::error_code written = run(deadline, [&](auto&& done) {
      asio::async_write(socket_, asio::buffer(bytes),
                        [done](const asio::error_code& e, std::size_t) { done(e); });
    });
    return written ? Status(Error{describe(written)}) : Status();
  }

  /// Reads once, and passes the data to the decoder.
  Status read(Clock::time_point deadline) {
    const FrameDecoder::Space space = decoder_.prepare(kReadBytes);
    std::size_t count = 0;
    const asio::error_code read = run(deadline, [&](auto&& done) {
      socket_.async_read_some(asio::buffer(space.data, space.size),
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
      return decrypt({space.data, count}, deadline);
    }
    decoder_.commit(count);
    return {};
  }

  Status decrypt(std::string_view received, Clock::time_point deadline) {
    std::string plain, to_send;
    const Status opened = channel_->open(received, plain, to_send);
    const Status written = to_send.empty() ? Status() : write(to_send, deadline);
    if (!opened) {
      barred_ = true;
      declined_ = received.find(kMagic) != std::string_view::npos;
      return Error{describe_failure(opened.error(), *channel_, received)};
    }
    decoder_.feed(plain);
    return written;
  }

  /// Sends a frame and waits for the answer.
  Result<Frame> say(std::string bytes, Clock::time_point deadline) {
    if (channel_) {
      const std::string plain = std::exchange(bytes, {});
      channel_->seal(plain, bytes);
    }
    if (Status written = write(bytes, deadline); !written) {
      return written.error();
    }
    while (true) {
      Result<std::optional<Frame>> next = decoder_.next();
      if (!next) {
        return next.error();
      }
      if (*next) {
        return std::move(**next);
      }
      if (Status heard = read(deadline); !heard) {
        return heard.error();
      }
    }
  }

  static std::string describe(const asio::error_code& error) {
    return error == asio::error::timed_out ? "no answer in time"
           : error == asio::error::eof     ? "it closed the connection"
                                           : error.message();
  }

  const std::string name_;
  const std::uint8_t version_;
  const Security security_;
  const bool speaks_tls_;
  asio::io_context loop_;
  asio::ip::tcp::socket socket_;
  /// Null for plain text.
  std::unique_ptr<tls::Channel> channel_;
  FrameDecoder decoder_{Expected::kHelloAnswer};
  bool hung_up_ = false;
  bool declined_ = false;
  bool stays_here_ = false;
  bool timed_out_ = false;
  std::optional<Clock::time_point> connected_at_;
  bool barred_ = false;
  std::optional<Welcome> welcome_;
};

/// Advice for the user after a failed TLS handshake.
const char* advice(const Security& security) {
  return security.token.empty()
             ? "; check that the node has TLS enabled. It needs --cluster-key or --peer-cert, and "
               "--peer-tls must be accept, prefer or require"
             : "; the token must be sent over TLS, so start the node with --tls-cert and --access. "
               "If the system does not trust the issuer of the node's certificate, add --tls-ca to "
               "this command";
}

Error handshake_timed_out(const std::string& name) {
  return Error{"no handshake from the node at " + name +
               ": no answer in time. The handshake timed out: raise --request-timeout if the "
               "network is slow, or check that a working node listens there"};
}

/// Connects and completes the handshake, in the newest protocol version that both sides support. A
/// node closes the connection if it does not support a version, so this function tries the versions
/// in descending order.
Status open(std::optional<Exchange>& exchange, const std::string& name,
            const asio::ip::tcp::endpoint& endpoint, std::optional<std::uint64_t> cluster_id,
            Patience patience, const Security& security, bool speaks_tls) {
  std::uint8_t oldest = speaks_tls ? kOldestVersionOverTls : kOldestProtocolVersion;
  std::uint8_t version = kProtocolVersion;
  while (true) {
    exchange.emplace(name, version, security, speaks_tls);
    if (Status connected = exchange->connect(endpoint, patience.next()); !connected) {
      return connected;
    }
    if (const Status secured = exchange->secure(patience.next()); !secured) {
      if (exchange->timed_out()) return handshake_timed_out(name);
      return Error{"no TLS with the node at " + name + ": " + secured.error().message +
                   (exchange->is_refused() ? "" : advice(security))};
    }
    const Status status = exchange->handshake(cluster_id, patience.next());
    if (exchange->timed_out()) return handshake_timed_out(name);
    if (status && version < newest_version_of(*exchange->welcome())) {
      // Something other than the node has closed the earlier connections.
      version = oldest = newest_version_of(*exchange->welcome());
    } else if (status || !exchange->hung_up() || version-- == oldest) {
      return status;
    }
  }
}

/// Connects and completes the handshake. A caller with a token falls back to plain text if the node
/// is on the same machine and refuses TLS. Specifying a certificate authority disables this
/// fallback.
Status open(std::optional<Exchange>& exchange, const std::string& name,
            const asio::ip::tcp::endpoint& endpoint, std::optional<std::uint64_t> cluster_id,
            Patience patience, const Security& security) {
  const Status status =
      open(exchange, name, endpoint, cluster_id, patience, security, security.dials_tls());
  const bool may_be_plain = !security.token.empty() &&
                            security.context->authorities().file.empty() && exchange->declined() &&
                            exchange->stays_here();
  return status || !may_be_plain
             ? status
             : open(exchange, name, endpoint, cluster_id, patience, security, false);
}

Outcome request(const std::shared_ptr<std::optional<Exchange>>& kept, const std::string& name,
                const Call& call, Clock::time_point deadline) {
  Exchange& exchange = **kept;
  Result<Reply> reply = exchange.request(call, deadline);
  if (!reply) {
    return {Error{"no reply from the node at " + name + " (" + reply.error().message +
                  "); the request may still take effect"},
            true, true, exchange.welcome()->cluster_id};
  }
  AskAgain again = [kept, name, until = Clock::now() + kIdleMax](
                       const Call& next, Clock::time_point by) -> std::optional<Outcome> {
    if (Clock::now() > until || !(*kept)->is_quiet()) return std::nullopt;
    return request(kept, name, next, by);
  };
  return {std::move(reply), false, true, exchange.welcome()->cluster_id, false, std::move(again)};
}

Result<Probed> probe_at(const std::string& name, const asio::ip::tcp::endpoint& endpoint,
                        Patience patience, const Security& security, const Probe& message) {
  std::optional<Exchange> exchange;
  const auto probe_in = [&](std::uint8_t version) -> Result<Probed> {
    exchange.emplace(name, version, security, security.dials_tls());
    if (const asio::error_code error = exchange->reach(endpoint, patience.next())) {
      return Error{error.message()};
    }
    if (Status secured = exchange->secure(patience.next()); !secured) {
      return secured.error();
    }
    return exchange->probe(message, patience.next());
  };
  for (std::uint8_t version = kProtocolVersion; version >= kOldestVersionOfProbes; --version) {
    Result<Probed> probed = probe_in(version);
    if (probed || !exchange->hung_up() || exchange->declined()) {
      return probed;
    }
  }
  // The node may be too old for probes. Then it is a member of an open cluster, if it answers.
  if (Status opened = open(exchange, name, endpoint, std::nullopt, patience, security); !opened) {
    return opened.error();
  }
  const Welcome welcome = *exchange->welcome();
  if (newest_version_of(welcome) >= kOldestVersionOfProbes) {
    return probe_in(newest_version_of(welcome));
  }
  Probed probed;
  probed.process = welcome.cluster_id ^ welcome.self.node.value;
  probed.state = Probed::State::kOpen;
  probed.cluster_id = welcome.cluster_id;
  probed.member = welcome.self;
  return probed;
}

}  // namespace

Result<std::vector<ProbedAt>> probe(const std::string& address, Clock::time_point handshake_by,
                                    const Security& security, Probe message) {
  const Patience patience{handshake_by - Clock::now(), handshake_by + kHandshakeTime};
  const Result<Endpoints> endpoints = resolve_by(address, handshake_by);
  if (!endpoints) {
    return endpoints.error();
  }
  if (endpoints->empty()) {
    return Error{"the host name does not resolve to an address"};
  }
  std::vector<ProbedAt> answers;
  std::vector<std::thread> threads;
  for (const asio::ip::tcp::endpoint& endpoint : *endpoints) {
    answers.push_back({endpoint.address(), Error{"too many addresses to try them all"}});
  }
  for (std::size_t i = 0; i < std::min(answers.size(), kProbesMax); ++i) {
    const auto ask_there = [&address, &patience, &security, message, &endpoint = (*endpoints)[i],
                            &node = answers[i].node] {
      node = probe_at(address, endpoint, patience, security, message);
    };
    try {
      threads.emplace_back(ask_there);
    } catch (const std::system_error&) {
      ask_there();
    }
  }
  for (std::thread& thread : threads) {
    thread.join();
  }
  return answers;
}

Status check_live(const std::string& address, Clock::time_point deadline) {
  const Result<Endpoints> endpoints = resolve_by(address, deadline);
  if (!endpoints) return endpoints.error();
  if (endpoints->empty())
    return Error{"the host name in " + address + " does not resolve to an address"};
  const Security none;
  Exchange exchange(address, kProtocolVersion, none, false);
  if (Status connected = exchange.connect(endpoints->front(), deadline); !connected)
    return connected;
  const Status left = exchange.leave(deadline);
  return left ? left
              : Error{"the node at " + address + " does not respond: " + left.error().message};
}

Outcome ask(const std::string& address, const Call& call, std::optional<std::uint64_t> cluster_id,
            Clock::time_point handshake_by, Clock::time_point deadline, const Security& security,
            Clock::time_point latest) {
  const Result<Endpoints> endpoints = resolve_by(address, handshake_by);
  if (!endpoints) {
    return {endpoints.error()};
  }
  return ask(address, *endpoints, call, cluster_id, handshake_by, deadline, security, latest);
}

Outcome ask(const std::string& name, const Endpoints& endpoints, const Call& call,
            std::optional<std::uint64_t> cluster_id, Clock::time_point handshake_by,
            Clock::time_point deadline, const Security& security, Clock::time_point latest) {
  latest = std::max(latest, deadline);
  Error failure{"the host name in " + name + " does not resolve to an address"};
  bool connected = false, barred = false;
  std::optional<std::uint64_t> other_cluster;
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    const Clock::time_point now = Clock::now();
    const auto left = static_cast<Clock::rep>(endpoints.size() - i);
    const Patience share{std::max(handshake_by - now, Clock::duration(0)) / left, latest};
    const auto kept = std::make_shared<std::optional<Exchange>>();
    std::optional<Exchange>& exchange = *kept;
    if (Status status = open(exchange, name, endpoints[i], cluster_id, share, security); !status) {
      if (!barred) failure = status.error();
      connected = connected || exchange->connected();
      barred = barred || exchange->barred();
      if (exchange->welcome()) other_cluster = exchange->welcome()->cluster_id;
      continue;
    }
    return request(kept, name, call, std::min(deadline + (Clock::now() - now), latest));
  }
  return {failure, false, connected, other_cluster, barred};
}

}  // namespace ticketd::net
