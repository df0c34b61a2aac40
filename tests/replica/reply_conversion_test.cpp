#include "replica/forwarding/reply_conversion.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ticketd::replica {
namespace {

using services::Reason;
using services::Refusal;

TEST_CASE("an answer survives the conversion to a peer reply and back") {
  const ticket::Answer done = to_answer(to_reply(ticket::Answer(ticket::Done{7, 2, true})));
  CHECK(std::get<ticket::Done>(done).first == 7);
  CHECK(std::get<ticket::Done>(done).count == 2);
  CHECK(std::get<ticket::Done>(done).replayed);
  for (const Reason why :
       {Reason::kNoLeader, Reason::kBusy, Reason::kNoSpace, Reason::kOverflow, Reason::kBehind,
        Reason::kKeyReused, Reason::kKeysFull, Reason::kForbidden}) {
    const Refusal sent{why, "so", true};
    const ticket::Answer answer = to_answer(to_reply(ticket::Answer(sent)));
    REQUIRE(std::holds_alternative<Refusal>(answer));
    CHECK(std::get<Refusal>(answer).why == sent.why);
    CHECK(std::get<Refusal>(answer).message == "so");
    CHECK(std::get<Refusal>(answer).replayed);
    const auto query_answer = to_query_answer(to_reply(ticket::QueryAnswer(sent)));
    CHECK(std::get<Refusal>(query_answer).why == sent.why);
  }
  const ticket::Answer unknown = to_answer(to_reply(ticket::Answer(services::Unknown{"?"})));
  CHECK(std::get<services::Unknown>(unknown).message == "?");
}

TEST_CASE("a query result survives the conversion to a peer reply and back") {
  const ticket::QueryResult sent{{{"a", 5}, {"b", std::nullopt}}, true, 99};
  const auto received = to_query_answer(to_reply(ticket::QueryAnswer(sent)));
  REQUIRE(std::holds_alternative<ticket::QueryResult>(received));
  CHECK(std::get<ticket::QueryResult>(received).found == sent.found);
  CHECK(std::get<ticket::QueryResult>(received).more);
  CHECK(std::get<ticket::QueryResult>(received).applied_index == 99);
}

TEST_CASE("a refusal or an unexpected reply from the leader is converted to the matching answer") {
  net::ErrorReply reply;
  reply.code = Reason::kNotLeader;
  CHECK(std::get<Refusal>(to_answer(net::Reply(reply))).why == Reason::kNoLeader);
  reply.code = Reason::kRefused;
  CHECK(std::get<Refusal>(to_answer(net::Reply(reply))).why == Reason::kBusy);
  CHECK(std::holds_alternative<services::Unknown>(to_answer(net::Reply(net::DoneReply{}))));
  CHECK(std::holds_alternative<Refusal>(to_query_answer(net::Reply(net::DoneReply{}))));
}

TEST_CASE("a reply with the wrong number of results is not passed on") {
  CHECK(std::holds_alternative<services::Refusal>(to_query_answer(net::QueryReply{}, 1)));
  const std::vector<ticket::Answer> answers =
      to_answers(net::ForwardReply{{net::ChangeReply{}}}, 2);
  REQUIRE(answers.size() == 2);
  CHECK(std::holds_alternative<services::Unknown>(answers.front()));
}

}  // namespace
}  // namespace ticketd::replica
