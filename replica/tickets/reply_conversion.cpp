#include "replica/tickets/reply_conversion.h"

#include <optional>
#include <utility>

#include "base/check.h"

namespace ticketd::replica {

using ticket::NotDone;
using Code = net::ErrorReply::Code;

namespace {

constexpr const char* kUnexpected = "unexpected reply from the leader";

Code to_code(NotDone::Why why) {
  switch (why) {
    case NotDone::Why::kNoLeader:
      return Code::kNoLeader;
    case NotDone::Why::kBusy:
      return Code::kBusy;
    case NotDone::Why::kNoSpace:
      return Code::kNoSpace;
    case NotDone::Why::kOverflow:
      return Code::kOverflow;
    case NotDone::Why::kBehind:
      return Code::kBehind;
    case NotDone::Why::kKeyReused:
      return Code::kKeyReused;
    case NotDone::Why::kKeysFull:
      return Code::kKeysFull;
    case NotDone::Why::kForbidden:
      return Code::kForbidden;
  }
  UNREACHABLE("unknown reason");
}

/// Returns nullopt if the request may have been carried out.
std::optional<NotDone::Why> to_why(Code code) {
  switch (code) {
    case Code::kNotLeader:
    case Code::kNoLeader:
      return NotDone::Why::kNoLeader;
    case Code::kRefused:
    case Code::kBusy:
      return NotDone::Why::kBusy;
    case Code::kNoSpace:
      return NotDone::Why::kNoSpace;
    case Code::kOverflow:
      return NotDone::Why::kOverflow;
    case Code::kBehind:
      return NotDone::Why::kBehind;
    case Code::kKeyReused:
      return NotDone::Why::kKeyReused;
    case Code::kKeysFull:
      return NotDone::Why::kKeysFull;
    case Code::kForbidden:
      return NotDone::Why::kForbidden;
    case Code::kUnknown:
      return std::nullopt;
  }
  UNREACHABLE("the codec rejects all other codes");
}

net::ChangeReply to_wire(const ticket::Done& done) {
  return net::ChangeReply{done.first, done.count, done.replayed, done.times};
}
net::ErrorReply to_wire(const NotDone& not_done) {
  return {to_code(not_done.why), not_done.message, "", not_done.replayed};
}
net::ErrorReply to_wire(const ticket::Unknown& unknown) {
  return {Code::kUnknown, unknown.message, ""};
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
  if (error == nullptr) return ticket::Unknown{kUnexpected};
  if (const auto why = to_why(error->code)) return NotDone{*why, error->message, error->replayed};
  return ticket::Unknown{error->message};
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
  return to_wire(std::get<NotDone>(answer));
}

ticket::Answer to_answer(const net::Reply& reply) { return from_wire(reply); }

std::vector<ticket::Answer> to_answers(const net::Reply& reply, std::size_t count) {
  std::vector<ticket::Answer> answers;
  const auto* all = std::get_if<net::ForwardReply>(&reply);
  if (all == nullptr || all->answers.size() != count) {
    answers.assign(count, ticket::Unknown{kUnexpected});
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
  if (error == nullptr) return NotDone{NotDone::Why::kBusy, kUnexpected};
  return NotDone{to_why(error->code).value_or(NotDone::Why::kBusy), error->message};
}

}  // namespace ticketd::replica
