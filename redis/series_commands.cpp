#include "redis/series_commands.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>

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

Result<series::Request> parse_declare(Arguments arguments, access::Principal& principal) {
  const Result<Keywords> given = keywords_of(arguments.subspan(2), {"FORMAT", "START", "MAX"});
  if (!given) return given.error();
  series::Declare declare{.series = std::string(arguments[1]), .is_explicit = !given->empty()};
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
  return series::Request(std::move(declare));
}

Result<series::Request> parse_take(Arguments arguments, access::Principal& principal) {
  Result<Keywords> given = keywords_of(arguments.subspan(3), {"PERIOD"});
  if (!given) return given.error();
  if (!given->empty()) {
    if (Status valid = series::check_period(given->at("PERIOD")); !valid) return valid.error();
  }
  return series::Request(series::Take{std::string(arguments[1]), std::string(arguments[2]),
                                      (*given)["PERIOD"], principal.user_name()});
}

Result<series::Request> parse_find(Arguments arguments, access::Principal& /*principal*/) {
  return series::Request(series::Find{std::string(arguments[1]), {std::string(arguments[2])}});
}

/// The reason may follow the keyword REASON, as a period follows PERIOD.
Result<series::Request> parse_void(Arguments arguments, access::Principal& principal) {
  if (equals_ignoring_case(arguments[3], "REASON") != (arguments.size() == 5)) {
    return Error{"syntax error: the reason must be one argument"};
  }
  return series::Request(series::Void{std::string(arguments[1]), std::string(arguments[2]),
                                      std::string(arguments.back()), principal.user_name()});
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

void reply_series(const series::Request& request, const series::Answer& answer,
                  ReplyWriter& reply) {
  if (const auto* refused = std::get_if<services::Refusal>(&answer)) {
    return reply_not_done(*refused, reply);
  }
  if (const auto* unknown = std::get_if<services::Unknown>(&answer)) {
    return reply.error("UNKNOWN outcome unknown: " + unknown->message +
                       ". The request may still take effect. Repeat it at any node.");
  }
  series::Outcome outcome = std::get<series::Outcome>(answer);
  if (std::holds_alternative<series::Find>(request)) outcome = as_lookup(std::move(outcome));
  if (outcome.is_refused()) return reply.error(error_code(outcome.verdict) + outcome.message);
  if (std::holds_alternative<series::Declare>(request)) return reply.ok();
  if (outcome.documents.empty()) return reply.null();
  const series::Document& document = outcome.documents.front();
  document.number ? reply.bulk(document.text) : reply.null();
}

}  // namespace

ServiceCommands series_commands(series::Series& series) {
  const auto with = [&series](auto parse) {
    return
        [&series, parse](Arguments arguments, access::Principal& principal) -> Result<ServiceCall> {
          Result<series::Request> request = parse(arguments, principal);
          const Status valid = request ? series::check(*request) : request.error();
          if (!valid) return Error{"ERR " + valid.error().message};
          auto run = [&series, asked = *std::move(request)](ServiceCall::Done done) {
            series.ask(asked, [asked, done = std::move(done)](const series::Answer& answer) {
              done(series::counted_as(answer),
                   [&](ReplyWriter& reply) { reply_series(asked, answer, reply); });
            });
          };
          return ServiceCall{std::move(run), kSeriesCallBytes};
        };
  };
  return {{"SERIES.CREATE", with(parse_declare)},
          {"SERIES.TAKE", with(parse_take)},
          {"SERIES.GET", with(parse_find)},
          {"SERIES.VOID", with(parse_void)}};
}

}  // namespace ticketd::redis
