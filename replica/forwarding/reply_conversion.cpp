#include "replica/forwarding/reply_conversion.h"

#include <optional>

namespace ticketd::replica {

using services::Reason;
using services::Refusal;

namespace {

constexpr const char* kUnexpected = "unexpected reply from the leader";

/// Replaces the reasons that exist only on the peer port.
Refusal to_refusal(const net::ErrorReply& error) {
  Reason why = error.code;
  if (why == Reason::kNotLeader) why = Reason::kNoLeader;
  if (why == Reason::kRefused || why == Reason::kUnknown) why = Reason::kBusy;
  return {why, error.message, error.replayed};
}

net::ChangeReply to_wire(const ticket::Done& done) {
  return net::ChangeReply{done.first, done.count, done.replayed, done.times};
}
net::ErrorReply to_wire(const Refusal& not_done) {
  return {not_done.why, not_done.message, "", not_done.replayed};
}
net::ErrorReply to_wire(const services::Unknown& unknown) {
  return {Reason::kUnknown, unknown.message, ""};
}
net::ForwardReply to_wire(const std::vector<ticket::Answer>& answers) {
  net::ForwardReply reply;
  reply.answers.reserve(answers.size());
  for (const ticket::Answer& answer : answers) {
    std::visit([&](const auto& each) { reply.answers.emplace_back(to_wire(each)); }, answer);
  }
  return reply;
}

template <class Reply>
ticket::Answer from_wire(const Reply& reply) {
  if (const auto* done = std::get_if<net::ChangeReply>(&reply)) {
    return ticket::Done{done->first, done->count, done->replayed, done->times};
  }
  const auto* error = std::get_if<net::ErrorReply>(&reply);
  if (error == nullptr) return services::Unknown{kUnexpected};
  if (error->code == Reason::kUnknown) return services::Unknown{error->message};
  return to_refusal(*error);
}

}  // namespace

net::Reply to_reply(const ticket::Answer& answer) {
  return std::visit([](const auto& each) { return net::Reply(to_wire(each)); }, answer);
}

net::Reply to_reply(const ticket::GroupAnswer& answer) {
  return std::visit([](const auto& each) { return net::Reply(to_wire(each)); }, answer);
}

net::Reply to_reply(const ticket::QueryAnswer& answer) {
  if (const auto* result = std::get_if<ticket::QueryResult>(&answer)) {
    return net::QueryReply{raft::Index(result->applied_index), result->found, result->more};
  }
  return to_wire(std::get<Refusal>(answer));
}

ticket::Answer to_answer(const net::Reply& reply) { return from_wire(reply); }

std::vector<ticket::Answer> to_answers(const net::Reply& reply, std::size_t count) {
  std::vector<ticket::Answer> answers;
  const auto* all = std::get_if<net::ForwardReply>(&reply);
  if (all == nullptr || all->answers.size() != count) {
    const bool is_error = std::holds_alternative<net::ErrorReply>(reply);
    answers.assign(count, is_error ? to_answer(reply) : services::Unknown{kUnexpected});
    return answers;
  }
  answers.reserve(count);
  for (const net::ForwardReply::Answer& each : all->answers) answers.push_back(from_wire(each));
  return answers;
}

ticket::QueryAnswer to_query_answer(const net::Reply& reply, std::optional<std::size_t> names) {
  const auto* result = std::get_if<net::QueryReply>(&reply);
  if (result != nullptr && (!names || *names == result->found.size())) {
    return ticket::QueryResult{result->found, result->more, result->applied_index.value};
  }
  const auto* error = std::get_if<net::ErrorReply>(&reply);
  if (error == nullptr) return Refusal{Reason::kBusy, kUnexpected};
  return to_refusal(*error);
}

}  // namespace ticketd::replica
