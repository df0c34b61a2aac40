#include "cli/rpc/rpc_client.h"

#include <thread>

#include "base/text/format.h"
#include "net/exchange.h"
#include "services/call_encoding.h"

namespace ticketd::cli {

std::chrono::milliseconds PeerRpcClient::left() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(deadline_ - net::Clock::now());
}

net::Client PeerRpcClient::client(std::chrono::milliseconds time) const {
  net::Client client(time, security_);
  if (cluster_id_) {
    client.expect_cluster(*cluster_id_);
  }
  return client;
}

Error PeerRpcClient::over() const {
  return Error{
      formatted("timed out after {} ms; increase --request-timeout to wait longer", time_.count())};
}

Result<net::Reply> PeerRpcClient::call(const std::string& address, const net::Call& call,
                                       std::size_t parts) {
  if (is_over()) return over();
  net::Client asking = client(left());
  Result<net::Reply> reply = asking.call(address, call, parts, &conversation_);
  barred_ = barred_ || asking.was_barred();
  return reply;
}

Result<net::Reply> PeerRpcClient::call_leader(const std::vector<std::string>& addresses,
                                              const net::Call& call) {
  if (is_over()) return refusal_.value_or(over());
  net::Client asking = client(left());
  asking.do_not_wait_for_a_leader();
  Result<net::Reply> reply = asking.call_leader(addresses, call, &conversation_);
  barred_ = barred_ || asking.was_barred();
  if (reply || !std::holds_alternative<net::ServiceCall>(call)) {
    refusal_.reset();
  } else if (asking.was_barred()) {
    refusal_ = reply.error();
  }
  return refusal_ ? *refusal_ : std::move(reply);
}

std::vector<net::Reply> PeerRpcClient::call_together(const std::vector<net::Call>& calls) {
  net::KeptConnection& connection = conversation_.connection;
  const std::string& leader = conversation_.leader;
  std::size_t sent = 0;
  while (sent < calls.size() && connection.is_open_to(leader) && net::check(calls[sent])) {
    send_ahead(calls[sent++]);
  }
  std::vector<net::Reply> replies;
  std::string loss = formatted("the connection to the node at {} was lost", leader);
  // A new connection would send a call again, so it gets no time for its handshake.
  while (replies.size() < sent && connection.is_open_to(leader)) {
    renew();
    net::Outcome outcome = connection.ask(leader, calls[replies.size()], std::nullopt,
                                          net::Clock::now(), deadline_, security_, deadline_);
    if (outcome.reply) {
      replies.push_back(*std::move(outcome.reply));
    } else {
      loss = outcome.reply.error().message;
    }
  }
  replies.resize(sent, net::ErrorReply{services::Reason::kUnknown, loss, "", false});
  return replies;
}

void PeerRpcClient::send_ahead(const net::Call& call) {
  conversation_.connection.send_ahead(call, net::Clock::now() + time_);
}

void PeerRpcClient::pause(std::chrono::milliseconds time) { std::this_thread::sleep_for(time); }

services::Answer<std::string> service_answer(const Result<net::Reply>& reply) {
  if (!reply) return services::Refusal{services::Reason::kNoLeader, reply.error().message};
  if (const auto* served = std::get_if<net::ServiceReply>(&*reply)) return served->reply;
  const auto* error = std::get_if<net::ErrorReply>(&*reply);
  if (error == nullptr) return services::Unknown{services::kUndecodableReply};
  if (error->code == services::Reason::kUnknown) return services::Unknown{error->message};
  return services::Refusal{error->code, error_text(*error)};
}

bool is_forbidden(const Result<net::Reply>& reply) {
  const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
  return error != nullptr && error->code == services::Reason::kForbidden;
}

std::string error_text(const net::ErrorReply& error) {
  using services::Reason;
  std::string said = error.message.empty() ? "the member gave no reason" : error.message;
  switch (error.code) {
    case Reason::kNotLeader:
    case Reason::kNoLeader:
      return said +
             "; nothing was done. Check with `ticketd status` that a majority of the members is "
             "running";
    case Reason::kBusy:
      return said + "; nothing was done, try again";
    case Reason::kUnknown:
      return "outcome unknown: " + said;
    case Reason::kKeysFull:
      return said + "; nothing was done. Try again when older idempotency keys have expired";
    case Reason::kRefused:
    case Reason::kNoSpace:
    case Reason::kOverflow:
    case Reason::kBehind:
    case Reason::kSequenceBehind:
    case Reason::kKeyReused:
    case Reason::kForbidden:
      break;
  }
  return said;
}

}  // namespace ticketd::cli
