#include "jepsen/ticket/node_client.h"

#include <utility>

#include "base/check.h"

namespace ticketd::jepsen {

namespace {

constexpr int kRedirectsMax = 5;

Reply failure(std::string why, std::uint32_t node) {
  Reply reply;
  reply.type = EventType::kFail;
  reply.error = std::move(why);
  reply.node = node;
  return reply;
}

}  // namespace

struct NodeClient::Attempt {
  Requests requests;
  Clock::time_point deadline;
  Callback on_reply;
  int redirects = 0;
  /// Number of requests whose reply was reported.
  std::size_t reported_count = 0;
  /// Replies that are held back, because their requests may be sent again. These requests were
  /// redirected or invalid, so they had no effect.
  std::vector<Reply> unchanged;
  /// Target of the first redirect among the held-back replies, or empty if there is no redirect.
  std::string redirect;
};

NodeClient::NodeClient(asio::io_context& loop, const Protocol& protocol, std::vector<Address> nodes,
                       Credentials credentials)
    : loop_(loop),
      protocol_(protocol),
      nodes_(std::move(nodes)),
      credentials_(std::move(credentials)),
      connections_(nodes_.size()) {}

NodeClient::~NodeClient() {
  for (const auto& connection : connections_) {
    if (connection) connection->close();
  }
}

void NodeClient::ask(std::uint32_t node, Requests requests, Clock::time_point deadline,
                     Callback on_reply) {
  ENSURE(attempt_ == nullptr);
  ENSURE(!requests.empty());
  attempt_ = std::make_unique<Attempt>();
  attempt_->requests = std::move(requests);
  attempt_->deadline = deadline;
  attempt_->on_reply = std::move(on_reply);
  ask_node(node);
}

void NodeClient::cut() {
  // Copy the list, because a callback may send new requests, which can open connections.
  const auto connections = connections_;
  for (const auto& connection : connections) {
    if (connection) connection->cut();
  }
}

void NodeClient::ask_node(std::uint32_t node) {
  ENSURE(node >= 1 && node <= nodes_.size());
  auto& connection = connections_[node - 1];
  if (!connection) {
    connection = std::make_shared<Connection>(loop_, protocol_, nodes_[node - 1], credentials_);
  }
  connection->ask(
      attempt_->requests, attempt_->deadline,
      [this, node](std::size_t which, const Answer& answer) { answered(node, which, answer); },
      [this](Connection::Failure how, const std::string& why) { failed(how, why); });
}

void NodeClient::answered(std::uint32_t node, std::size_t which, const Answer& answer) {
  Attempt& attempt = *attempt_;
  const bool last = which + 1 == attempt.requests.size();
  Reply reply = answer.redirect ? failure("redirected to " + *answer.redirect, node) : answer.reply;
  reply.node = node;
  const bool unchanged = answer.redirect || attempt.requests[which].invalid();
  if (unchanged && !reply.malformed && attempt.reported_count == 0) {
    if (answer.redirect && attempt.redirect.empty()) attempt.redirect = *answer.redirect;
    attempt.unchanged.push_back(std::move(reply));
    if (last) follow(node);
    return;
  }
  report_unchanged();
  report(which, reply);
}

void NodeClient::follow(std::uint32_t node) {
  const std::uint32_t next = node_at(std::exchange(attempt_->redirect, {}));
  if (next != 0 && ++attempt_->redirects <= kRedirectsMax) {
    attempt_->unchanged.clear();
    return ask_node(next);
  }
  if (next == 0) return report_unchanged();
  for (std::size_t which = 0, count = attempt_->requests.size(); which < count; ++which) {
    report(which, failure("redirected too often", node));
  }
}

void NodeClient::failed(Connection::Failure how, const std::string& why) {
  const std::size_t count = attempt_->requests.size();
  const std::size_t first = attempt_->reported_count + attempt_->unchanged.size();
  report_unchanged();
  for (std::size_t which = first; which < count; ++which) {
    Reply reply;
    reply.type = how == Connection::Failure::kNotSent ? EventType::kFail : EventType::kInfo;
    reply.malformed = how == Connection::Failure::kMalformed && which == first;
    reply.error = why;
    report(which, reply);
  }
}

void NodeClient::report_unchanged() {
  const auto unchanged = std::exchange(attempt_->unchanged, {});
  const std::size_t first = attempt_->reported_count;
  for (std::size_t at = 0; at < unchanged.size(); ++at) report(first + at, unchanged[at]);
}

void NodeClient::report(std::size_t which, const Reply& reply) {
  ENSURE_EQ(which, attempt_->reported_count);
  ++attempt_->reported_count;
  if (attempt_->reported_count < attempt_->requests.size()) return attempt_->on_reply(which, reply);
  const auto attempt = std::move(attempt_);
  attempt->on_reply(which, reply);
}

std::uint32_t NodeClient::node_at(const std::string& address) const {
  for (std::uint32_t node = 1; node <= nodes_.size(); ++node) {
    if (address == to_string(nodes_[node - 1])) return node;
  }
  return 0;
}

}  // namespace ticketd::jepsen
