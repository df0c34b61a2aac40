#include "redis/series_commands.h"

#include <algorithm>
#include <any>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "redis/commands.h"
#include "redis/replies/replies.h"
#include "services/series/checks.h"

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
      return Error{"syntax error"};
    }
  }
  return given;
}

// Each parser fills in a request where it will stay, because moving its strings is not free.

Status parse_declare(Arguments arguments, access::Principal& principal, series::Request& request) {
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
      return Error{std::string(keyword) + " must be a whole number from 0 to " +
                   std::to_string(series::kNumberMax)};
    }
    (keyword == "START" ? declare.definition.start : declare.definition.max) =
        static_cast<std::uint64_t>(number);
  }
  request = std::move(declare);
  return {};
}

Status parse_take(Arguments arguments, access::Principal& principal, series::Request& request) {
  auto& take = request.emplace<series::Take>();
  if (arguments.size() > 3) {
    if (arguments.size() != 5 || !equals_ignoring_case(arguments[3], "PERIOD")) {
      return Error{"syntax error"};
    }
    take.period = arguments[4];
    if (Status valid = series::check_period(take.period); !valid) return valid;
  }
  take.series = arguments[1];
  take.reference = arguments[2];
  take.user = principal.user_name();
  return {};
}

Status parse_find(Arguments arguments, access::Principal& /*principal*/, series::Request& request) {
  request = series::Find{std::string(arguments[1]), {std::string(arguments[2])}};
  return {};
}

/// The reason may follow the keyword REASON, as a period follows PERIOD.
Status parse_void(Arguments arguments, access::Principal& principal, series::Request& request) {
  if (equals_ignoring_case(arguments[3], "REASON") != (arguments.size() == 5)) {
    return Error{"syntax error: the reason must be one argument"};
  }
  request = series::Void{std::string(arguments[1]), std::string(arguments[2]),
                         std::string(arguments.back()), principal.user_name()};
  return {};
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

series::Request&& request_in(std::any& parsed) {
  return std::move(std::any_cast<series::Request&>(parsed));
}

}  // namespace

ServiceCommands series_commands(series::Series& series) {
  const auto checked = [](auto parse) {
    return [parse](Arguments arguments, access::Principal& principal) -> Result<std::any> {
      std::any parsed;
      auto& request = parsed.emplace<series::Request>();
      Status valid = parse(arguments, principal, request);
      if (valid) valid = series::check(request);
      if (!valid) return Error{"ERR " + valid.error().message};
      return parsed;
    };
  };
  const auto alone = [&series](ReplyOutcome* write) {
    return [&series, write](std::span<std::any> one, ServiceCommand::Done done) {
      series.ask(request_in(one.front()),
                 [write, done = std::move(done)](const series::Answer& answer) {
                   done(0, series::counted_as(answer),
                        [&](ReplyWriter& reply) { reply_series(answer, write, reply); });
                 });
    };
  };
  const auto together = [&series](std::span<std::any> all, ServiceCommand::Done done) {
    std::vector<series::Request> takes;
    takes.reserve(all.size());
    for (std::any& each : all) takes.push_back(request_in(each));
    series.ask_together(
        std::move(takes), [done = std::move(done)](const series::Series::Answers& answers) {
          for (std::size_t i = 0; i < answers.size(); ++i) {
            done(i, series::counted_as(answers[i]),
                 [&](ReplyWriter& reply) { reply_series(answers[i], reply_number, reply); });
          }
        });
  };
  return {{"SERIES.CREATE", {checked(parse_declare), alone(reply_declared), kSeriesCallBytes}},
          {"SERIES.TAKE",
           {checked(parse_take), together, kSeriesCallBytes, services::kGroupRequestsMax}},
          {"SERIES.GET", {checked(parse_find), alone(reply_lookup), kSeriesCallBytes}},
          {"SERIES.VOID", {checked(parse_void), alone(reply_number), kSeriesCallBytes}}};
}

}  // namespace ticketd::redis
