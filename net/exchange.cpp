#include "net/exchange.h"

#include <algorithm>
#include <asio/ip/tcp.hpp>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "base/thread_name.h"
#include "net/client_exchange.h"
#include "net/sockets.h"

namespace ticketd::net {

namespace {

/// Maximum number of addresses to probe for one name.
constexpr std::size_t kProbesMax = 16;
/// Maximum number of connections for one handshake, because a proxy may drop some.
constexpr int kHellosMax = 4;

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
  return Error{formatted(
      "no handshake from the node at {}: no answer in time. The handshake timed out: raise "
      "--request-timeout if the network is slow, or check that a working node listens there",
      name)};
}

/// Connects and completes the handshake, with or without TLS. Tries again if the peer hangs up on
/// the hello.
Status open(std::optional<Exchange>& exchange, const std::string& name,
            const asio::ip::tcp::endpoint& endpoint, std::optional<std::uint64_t> cluster_id,
            Patience patience, const Security& security, bool speaks_tls) {
  for (int hello = 1;; ++hello) {
    exchange.emplace(name, security, speaks_tls);
    if (Status connected = exchange->connect(endpoint, patience.next()); !connected) {
      return connected;
    }
    if (const Status secured = exchange->secure(patience.next()); !secured) {
      if (exchange->timed_out()) return handshake_timed_out(name);
      return Error{formatted("no TLS with the node at {}: {}{}", name, secured.error().message,
                             exchange->is_refused() ? "" : advice(security))};
    }
    Status status = exchange->handshake(cluster_id, patience.next());
    if (exchange->timed_out()) return handshake_timed_out(name);
    if (!exchange->hung_up() || exchange->is_refused() || hello == kHellosMax) return status;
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

Outcome request(std::shared_ptr<Exchange> connection, const Call& call,
                Clock::time_point deadline) {
  Exchange& exchange = *connection;
  Result<Reply> reply = exchange.request(call, deadline);
  if (!reply) {
    return {Error{formatted("no reply from the node at {} ({}); the request may still take effect",
                            exchange.name(), reply.error().message)},
            true, true, exchange.welcome()->cluster_id};
  }
  return {std::move(reply),     false, true, exchange.welcome()->cluster_id, false,
          std::move(connection)};
}

Result<Probed> probe_at(const std::string& name, const asio::ip::tcp::endpoint& endpoint,
                        Patience patience, const Security& security, const Probe& message) {
  for (int hello = 1;; ++hello) {
    Exchange exchange(name, security, security.dials_tls());
    if (const asio::error_code error = exchange.reach(endpoint, patience.next())) {
      return Error{error.message()};
    }
    if (Status secured = exchange.secure(patience.next()); !secured) return secured.error();
    Result<Probed> probed = exchange.probe(message, patience.next());
    if (!exchange.hung_up() || exchange.is_refused() || hello == kHellosMax) return probed;
  }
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
      threads.emplace_back([ask_there] {
        name_this_thread("probe");
        ask_there();
      });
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
    return Error{formatted("the host name in {} does not resolve to an address", address)};
  const Security none;
  Exchange exchange(address, none, false);
  if (Status connected = exchange.connect(endpoints->front(), deadline); !connected)
    return connected;
  const Status left = exchange.leave(deadline);
  return left ? left
              : Error{formatted("the node at {} does not respond: {}", address,
                                left.error().message)};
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
  Error failure{formatted("the host name in {} does not resolve to an address", name)};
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
    return request({kept, &*exchange}, call, std::min(deadline + (Clock::now() - now), latest));
  }
  return {failure, false, connected, other_cluster, barred};
}

Outcome KeptConnection::ask(const std::string& address, const Call& call,
                            std::optional<std::uint64_t> cluster_id, Clock::time_point handshake_by,
                            Clock::time_point deadline, const Security& security,
                            Clock::time_point latest) {
  if (!is_open_to(address) || (cluster_id && exchange_->welcome()->cluster_id != *cluster_id))
    close();
  Outcome outcome =
      exchange_ ? request(exchange_, call, deadline)
                : net::ask(address, call, cluster_id, handshake_by, deadline, security, latest);
  exchange_ = std::move(outcome.connection);
  // The node may be shutting down, or the next connection to its name may reach a better one.
  if (exchange_ && std::holds_alternative<ErrorReply>(*outcome.reply) &&
      !exchange_->has_pending_calls()) {
    close();
  }
  return outcome;
}

void KeptConnection::send_ahead(const Call& call, Clock::time_point deadline) {
  if (exchange_ && !(exchange_->is_usable() && exchange_->send(call, deadline))) close();
}

bool KeptConnection::is_open_to(const std::string& address) const {
  return exchange_ && exchange_->name() == address && exchange_->is_usable();
}

}  // namespace ticketd::net
