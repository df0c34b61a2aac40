// The commands for series. Every node serves them, and none redirects.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "services/series/checks.h"
#include "services/series/series.h"

namespace ticketd::redis {

namespace {

/// Upper bound for a request and its reply, with all texts escaped.
constexpr std::size_t kSeriesCallBytes = 4 << 10;

using Keywords = std::map<std::string_view, std::string>;

/// Parses pairs such as PERIOD 2026, in any order.
Result<Keywords> keywords_of(Arguments pairs, std::initializer_list<std::string_view> known) {
  Keywords given;
  for (; !pairs.empty(); pairs = pairs.subspan(2)) {
    const auto* keyword = std::ranges::find_if(
        known, [&](std::string_view each) { return equals_ignoring_case(pairs[0], each); });
    if (pairs.size() < 2 || keyword == known.end() || !given.emplace(*keyword, pairs[1]).second) {
      return Error{"ERR syntax error"};
    }
  }
  return given;
}

std::string error_code(series::Verdict verdict) {
  switch (verdict) {
    case series::Verdict::kNoSeries:
      return "NOSERIES ";
    case series::Verdict::kVoid:
      return "VOID ";
    case series::Verdict::kPaused:
      return "PAUSED ";
    case series::Verdict::kOtherPeriod:
    case series::Verdict::kConflict:
      return "CONFLICT ";
    case series::Verdict::kForbidden:
      return "NOPERM ";
    default:
      return "ERR ";
  }
}

void reply_number(const series::Outcome& outcome, ReplyWriter& reply) {
  if (outcome.documents.empty()) return reply.null();
  const series::Document& document = outcome.documents.front();
  document.number ? reply.bulk(document.text) : reply.null();
}

void reply_declared(const series::Outcome& /*outcome*/, ReplyWriter& reply) { reply.ok(); }

void reply_refused(const series::Outcome& outcome, ReplyWriter& reply) {
  reply.error(error_code(outcome.verdict) + outcome.message);
}

void reply_lookup(const series::Outcome& found, ReplyWriter& reply) {
  const series::Outcome outcome = as_lookup(found);
  outcome.is_refused() ? reply_refused(outcome, reply) : reply_number(outcome, reply);
}

/// Writes the reply for an outcome that is not a refusal.
using ReplyOutcome = void(const series::Outcome&, ReplyWriter&);

void reply_series(const series::Answer& answer, ReplyOutcome* write, ReplyWriter& reply) {
  if (const auto* refused = std::get_if<services::Refusal>(&answer)) {
    return reply_not_done(*refused, reply);
  }
  if (const auto* unknown = std::get_if<services::Unknown>(&answer)) {
    return reply.error("UNKNOWN outcome unknown: " + unknown->message +
                       ". The request may still take effect. Repeat it at any node.");
  }
  const auto& outcome = std::get<series::Outcome>(answer);
  outcome.is_refused() ? reply_refused(outcome, reply) : write(outcome, reply);
}

struct SeriesCall : Call {
  SeriesCall(series::Request&& its_request, ReplyOutcome* its_write)
      : Call(Order::kAlone, series::operation_of(its_request), kSeriesCallBytes),
        request(std::move(its_request)),
        write(its_write) {}

  void start(Connection& connection) override {
    connection.server().series().ask(
        std::move(request),
        [this, &connection](const series::Answer& answer) { on_answer(connection, answer); });
  }
  void on_answer(Connection& connection, const series::Answer& answer) {
    connection.answer(*this, series::counted_as(answer),
                      [&](ReplyWriter& reply) { reply_series(answer, write, reply); });
  }

  series::Request request;
  ReplyOutcome* const write;
};

/// Consecutive takes run as one group, which shares a log entry.
struct TakeCall final : SeriesCall {
  using SeriesCall::SeriesCall;

  void start(Connection& connection) override {
    const auto successors = connection.take_successors(*this, services::kGroupRequestsMax - 1);
    std::vector<series::Request> takes;
    takes.reserve(1 + successors.size());
    takes.push_back(std::move(request));
    for (const auto& each : successors) {
      takes.push_back(std::move(static_cast<TakeCall&>(*each).request));
    }
    connection.server().series().ask_together(
        std::move(takes), [this, &connection](const std::vector<series::Answer>& answers) {
          for (const series::Answer& answer : answers) on_answer(connection, answer);
        });
  }
};

/// Checks the request, and returns its call.
template <class Kind = SeriesCall>
ParsedCall series_call(series::Request&& request, ReplyOutcome* write) {
  if (const Status valid = series::check(request); !valid) {
    return Error{"ERR " + valid.error().message};
  }
  return {std::make_unique<Kind>(std::move(request), write)};
}

}  // namespace

ParsedCall series_create(Arguments arguments, access::Principal& principal) {
  const Result<Keywords> given = keywords_of(arguments.subspan(2), {"FORMAT", "START", "MAX"});
  if (!given) return given.error();
  series::Declare declare{.series = std::string(arguments[1])};
  declare.omit({!given->contains("FORMAT"), !given->contains("START"), !given->contains("MAX")});
  declare.may_advance = principal.may(access::Permission::kAdvance, {declare.series});
  for (const auto& [keyword, value] : *given) {
    if (keyword == "FORMAT") {
      declare.definition.format = value;
      continue;
    }
    const std::int64_t number = parse_integer(value).value_or(-1);
    if (number < 0) {
      return Error{"ERR " + std::string(keyword) + " must be a whole number from 0 to " +
                   std::to_string(series::kNumberMax)};
    }
    (keyword == "START" ? declare.definition.start : declare.definition.max) =
        static_cast<std::uint64_t>(number);
  }
  return series_call(std::move(declare), reply_declared);
}

ParsedCall series_take(Arguments arguments, access::Principal& principal) {
  // Fill in the request in place, because moving its strings is not free.
  series::Request request(std::in_place_type<series::Take>);
  auto& take = std::get<series::Take>(request);
  if (arguments.size() > 3) {
    if (arguments.size() != 5 || !equals_ignoring_case(arguments[3], "PERIOD")) {
      return Error{"ERR syntax error"};
    }
    take.period = arguments[4];
    if (const Status valid = series::check_period(take.period); !valid) {
      return Error{"ERR " + valid.error().message};
    }
  }
  take.series = arguments[1];
  take.reference = arguments[2];
  take.user = principal.user_name();
  return series_call<TakeCall>(std::move(request), reply_number);
}

ParsedCall series_get(Arguments arguments, access::Principal& /*principal*/) {
  return series_call(series::Find{std::string(arguments[1]), {std::string(arguments[2])}},
                     reply_lookup);
}

/// The reason may follow the keyword REASON, as a period follows PERIOD.
ParsedCall series_void(Arguments arguments, access::Principal& principal) {
  if (equals_ignoring_case(arguments[3], "REASON") != (arguments.size() == 5)) {
    return Error{"ERR syntax error: the reason must be one argument"};
  }
  return series_call(series::Void{std::string(arguments[1]), std::string(arguments[2]),
                                  std::string(arguments.back()), principal.user_name()},
                     reply_number);
}

}  // namespace ticketd::redis
