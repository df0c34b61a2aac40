#include "http/exchange.h"

#include <string>
#include <utility>

#include "http/answers.h"
#include "http/connection.h"

namespace ticketd::http {

// --- Asynchronous answers ------------------------------------------------------------------------

void Reply::send(const Response& response, metrics::Outcome outcome) const {
  if (connection_->begin_answer(place_, outcome)) connection_->write_answer(place_, response);
  connection_->end_answer();
}

[[gnu::flatten]] void Reply::send_number(std::uint64_t number) const {
  if (connection_->begin_answer(place_, metrics::Outcome::kDone)) {
    connection_->pipeline_.answer_ticket(place_, number);
  }
  connection_->end_answer();
}

void Reply::redirect(Status status, std::string_view address) const {
  if (address.empty()) return send(leader_without_address(), metrics::Outcome::kRedirected);
  if (connection_->begin_answer(place_, metrics::Outcome::kRedirected)) {
    const std::string server = origin(address, connection_->is_secure());
    const std::string target(connection_->pipeline_.target(place_));
    connection_->write_answer(place_, http::redirect(status, server, target));
  }
  connection_->end_answer();
}

void Reply::send_first_part(const Response& response, NextPart next) const {
  if (connection_->begin_answer(place_, metrics::Outcome::kDone)) {
    const Framing framing = connection_->pipeline_.framing(place_);
    connection_->write_part(place_, connection_->written(response, framing),
                            framing.without_body ? nullptr : std::move(next));
  }
  connection_->end_answer();
}

void Reply::send_part(std::string_view part, NextPart next) const {
  if (connection_->connection_.serving()) {
    std::string bytes;
    ResponseWriter::write_part(bytes, part, next == nullptr,
                               connection_->pipeline_.framing(place_));
    connection_->write_part(place_, std::move(bytes), std::move(next));
  }
  connection_->end_answer();
}

void Reply::break_off() const {
  connection_->connection_.discard();
  connection_->end_answer();
}

bool Reply::has_idempotency_key() const {
  return connection_->pipeline_.framing(place_).has_idempotency_key;
}

bool Reply::client_has_left() const { return connection_->connection_.client_has_left(); }

bool Reply::probe_is_abandoned() const {
  if (!connection_->connection_.serving()) return true;
  if (client_has_left()) connection_->probe(place_);
  return false;
}

// --- The request ---------------------------------------------------------------------------------

bool Exchange::may_redirect() const {
  return framing_.site.empty() && !connection_.connection_.is_unix();
}

bool Exchange::begin_waiting() const {
  if (!connection_.connection_.is_crowded()) return true;
  connection_.connection_.end_input();
  framing_.persistent = false;
  return false;
}

access::Principal& Exchange::principal() const { return connection_.principal_of(request_); }

bool Exchange::may(access::Permission permission, const access::Subject& subject) const {
  return principal().may(permission, subject);
}

std::optional<Response> Exchange::refuse(access::Permission permission,
                                         const access::Subject& subject) const {
  const auto refusal = principal().authorize(permission, subject);
  if (!refusal) return std::nullopt;
  return denied(*refusal);
}

[[gnu::noinline]] void Exchange::answer(const Response& response,
                                        const metrics::Operation* refused) const {
  connection_.push(response, framing_);
  connection_.pipeline_.count_last(
      {refused, metrics::Outcome::kRefused, connection_.connection_.batch_time()});
}

[[gnu::flatten]] Reply Exchange::later(const metrics::Operation* counted, std::size_t bytes) const {
  const std::uint64_t place = connection_.pipeline_.push(
      route_, request_.target, bytes, framing_,
      {.operation = counted, .came = connection_.connection_.batch_time()});
  connection_.connection_.call_begun();
  return {connection_, place};
}

}  // namespace ticketd::http
