#include "http/routes/ticket_answers.h"

#include <map>
#include <utility>

#include "base/check.h"
#include "base/text/json.h"
#include "http/answers.h"

namespace ticketd::http {

namespace {

/// Returns JSON like {"first":"1","last":"2","count":2}.
std::string ticket_json(std::uint64_t first, std::uint64_t count) {
  ENSURE_GT(count, 0);
  const Json json{{"first", std::to_string(first)},
                  {"last", std::to_string(first + (count - 1))},
                  {"count", count}};
  return json.text();
}

/// Returns the last issued numbers as JSON, such as {"a":1,"b":-1}, where -1 means none. If
/// `strings` is set, the numbers are quoted: {"a":"1","b":"-1"}.
std::string lookup_json(const ticket::QueryResult& result, bool strings) {
  std::map<std::string_view, Json> sorted;
  for (const ticket::Found& found : result.found) {
    const Json last = found.last ? Json(*found.last) : Json(-1);
    sorted[found.sequence] = strings ? Json(last.text()) : last;
  }
  Json json = Json::object();
  for (const auto& [sequence, last] : sorted) json.add(sequence, last);
  return json.text();
}

/// Returns JSON like {"sequences":[{"key":"a","last":"1"}],"next":"a"}. `next` is null at the end
/// of the list.
std::string page_json(const ticket::QueryResult& result) {
  Json sequences = Json::array();
  for (const ticket::Found& found : result.found) {
    sequences.push_back(
        {{"key", found.sequence}, {"last", std::to_string(found.last.value_or(0))}});
  }
  Json next;
  if (result.more && !result.found.empty()) {
    next = result.found.back().sequence;
  }
  return Json{{"sequences", std::move(sequences)}, {"next", std::move(next)}}.text();
}

}  // namespace

Response done(Shape shape, const ticket::Done& answer) {
  if (shape == Shape::kRemoved && answer.count == 0) {
    return refused(Verdict::kNoSequence, "No such sequence: it was never used, or it was deleted.");
  }
  Response response{.body = std::to_string(answer.first), .replayed = answer.replayed};
  if (shape == Shape::kRange) {
    ENSURE_GT(answer.count, 0);
    response.body += "-" + std::to_string(answer.first + (answer.count - 1));
  } else if (shape == Shape::kTicketJson) {
    response.body = ticket_json(answer.first, answer.count);
    response.type = ContentType::kJson;
  }
  return response;
}

Response found(Shape shape, const ticket::QueryResult& result) {
  Response response{.applied_index = result.applied_index};
  if (shape == Shape::kLast) {
    ENSURE_EQ(result.found.size(), 1);
    const std::optional<std::uint64_t> last = result.found[0].last;
    response.body = last ? std::to_string(*last) : "-1";
  } else {
    response.body = shape == Shape::kPage ? page_json(result)
                                          : lookup_json(result, shape == Shape::kLookupOfStrings);
    response.type = ContentType::kJson;
  }
  return response;
}

Response empty_lookup() {
  Response response = bad_request({"Cannot query an empty list of sequences"});
  response.body.pop_back();  // the first release sends no newline
  return response;
}

Response delete_forbidden() {
  return refused(Verdict::kDeleteDisabled,
                 "Deleting is disabled, because a deleted sequence starts over and repeats "
                 "its numbers. To allow it, start the nodes with --allow-delete.");
}

Response not_a_form() {
  return bad_request(
      {"Send the keys as key=a&key=b with the Content-Type application/x-www-form-urlencoded."},
      Status::kUnsupportedMediaType);
}

Response not_done(const services::Refusal& answer) {
  return answer.why == services::Reason::kNoLeader ? leader_unavailable() : refused(answer);
}

Response outcome_unknown(const services::Unknown& answer, bool may_retry) {
  return outcome_unknown(answer,
                         "A retry never repeats a number. If gaps matter, send the same "
                         "Idempotency-Key with each attempt.",
                         may_retry);
}

}  // namespace ticketd::http
