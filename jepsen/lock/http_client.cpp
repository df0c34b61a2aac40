#include "jepsen/lock/http_client.h"

#include <poll.h>

#include <limits>
#include <utility>

#include "base/check.h"

namespace ticketd::jepsen::lock {

namespace {

std::string encode(const Step& step, std::chrono::milliseconds wait, const Address& node,
                   const std::string& token) {
  const bool takes = step.function == StepFunction::kTake,
             renews = step.function == StepFunction::kRenew;
  std::string target = "/lock/" + step.path + "?owner=client-" + std::to_string(step.process);
  target +=
      takes ? "&wait_ms=" + std::to_string(wait.count()) : "&number=" + std::to_string(step.number);
  if (takes || renews) target += "&ttl_ms=" + std::to_string(kTtl.count());
  const char* const method = takes ? "POST" : renews ? "PUT" : "DELETE";
  const std::string host = to_string(node);
  return to_string(
      client::HttpRequest{.method = method, .target = target, .host = host, .token = token});
}

/// Reads the fencing number from the body of a 200 response. Returns false if the number is
/// invalid, or if a renewal returned a different number.
bool read_number(std::string_view body, Step& step) {
  if (step.function == StepFunction::kRelease) return true;
  const std::int64_t number = client::parse_number<std::int64_t>(body).value_or(0);
  if (number <= 0 || number == std::numeric_limits<std::int64_t>::max()) return false;
  if (step.function == StepFunction::kTake) step.number = number;
  return number == step.number;
}

/// Returns true if the node has neither closed the connection nor sent more data.
bool is_reusable(const client::Connection& connection) {
  pollfd readable{connection.descriptor(), POLLIN, 0};
  return connection.is_open() && connection.received().empty() && ::poll(&readable, 1, 0) == 0;
}

}  // namespace

Status interpret(const client::HttpAnswer& answer, Step& step) {
  const unsigned status = answer.status;
  if (status == 200 && read_number(answer.body, step)) {
    step.type = EventType::kOk;
    return {};
  }
  step.type = EventType::kFail;
  step.error = std::to_string(status) + " " + std::string(answer.body);
  if (status == 409) {
    step.error = kRefused;
  } else if (status == 404 ||
             (status == 503 && step.error.find("log format") != std::string::npos)) {
    step.error = kUnsupported;
  } else if (status != 408 && status != 503 && status != 507) {
    step.type = EventType::kInfo;
    if (status == 504) return {};
    return Error{"status " + std::to_string(status) + " with the body " +
                 check_detail::quoted(answer.body)};
  }
  return {};
}

HttpClient::HttpClient(std::vector<Address> nodes, Credentials credentials)
    : nodes_(std::move(nodes)), credentials_(std::move(credentials)), connections_(nodes_.size()) {}

Status HttpClient::ask(Step& step, std::chrono::milliseconds wait, Clock::time_point deadline) {
  if (is_cut_.exchange(false)) {
    for (client::Connection& each : connections_) each.close();
  }
  const auto node = static_cast<std::size_t>(step.node - 1);
  client::Connection& connection = connections_.at(node);
  Status status = is_reusable(connection) ? Status() : connect(connection, nodes_[node], deadline);
  step.type = status ? EventType::kInfo : EventType::kFail;
  if (status) connection.unsent() += encode(step, wait, nodes_[node], credentials_.token);
  bool is_malformed = false;
  while (status) {
    std::string_view rest = connection.received();
    client::HttpAnswer answer;
    const client::Parsed parsed = client::take_http_answer(rest, answer);
    if (parsed == client::Parsed::kWhole) {
      Status understood = interpret(answer, step);
      connection.take(connection.received().size() - rest.size());
      if (answer.close) connection.close();
      return understood;
    }
    is_malformed = parsed == client::Parsed::kMalformed;
    status = is_malformed ? Error{"no answer begins with " +
                                  check_detail::quoted(connection.received().substr(0, 80))}
                          : exchange(connection, deadline);
  }
  step.error = status.error().message;
  connection.close();
  return is_malformed || connection.is_tls_fault() ? status : Status();
}

Status HttpClient::connect(client::Connection& connection, const Address& node,
                           Clock::time_point deadline) {
  connection.close();
  const auto endpoints = client::resolve(to_string(node));
  if (!endpoints) return endpoints.error();
  Status status = connection.open(endpoints->front(), credentials_.tls);
  if (status) status = wait_for(connection, POLLOUT, deadline);
  if (status) status = connection.finish_connecting();
  while (status && !connection.is_ready()) status = exchange(connection, deadline);
  return status;
}

Status HttpClient::exchange(client::Connection& connection, Clock::time_point deadline) {
  if (Status sent = connection.send(); !sent) return sent;
  const short events = connection.wants_to_send() ? POLLIN | POLLOUT : POLLIN;
  if (Status ready = wait_for(connection, events, deadline); !ready) return ready;
  return connection.receive();
}

Status HttpClient::wait_for(const client::Connection& connection, short events,
                            Clock::time_point deadline) {
  constexpr int kCheckIntervalMs = 50;
  pollfd wanted{connection.descriptor(), events, 0};
  while (!is_cut_) {
    if (::poll(&wanted, 1, kCheckIntervalMs) > 0) return {};
    if (Clock::now() >= deadline) return Error{"no answer in time"};
  }
  return Error{"cut by the client"};
}

}  // namespace ticketd::jepsen::lock
