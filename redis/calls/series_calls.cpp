// The commands for series. Every node serves them, and none redirects.
#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/format.h"
#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "services/series/checks.h"
#include "services/series/numbering/numbering.h"
#include "services/series/series.h"
#include "services/series/text/written_take.h"

namespace ticketd::redis {

namespace {

/// Upper bound for a request and its reply, with all texts escaped.
constexpr std::size_t kSeriesCallBytes = 4 << 10;
/// Upper bound for a take of a batch and its number.
constexpr std::size_t kBatchTakeBytes = 1 << 10;

Error invalid(const Error& error) {
  return Error{error_text(Verdict::kInvalidRequest, error.message)};
}

/// The values of pairs such as PERIOD 2026, in the order of their keywords.
template <std::size_t kCount>
using Keywords = std::array<std::optional<std::string_view>, kCount>;

/// The pairs may come in any order.
template <std::size_t kCount>
Result<Keywords<kCount>> keywords_of(Arguments pairs, const std::string_view (&known)[kCount]) {
  Keywords<kCount> given;
  for (; !pairs.empty(); pairs = pairs.subspan(2)) {
    const auto* keyword = std::ranges::find_if(
        known, [&](std::string_view each) { return equals_ignoring_case(pairs[0], each); });
    const auto position = static_cast<std::size_t>(keyword - known);
    if (pairs.size() < 2 || position == kCount || given[position]) return Error{"ERR syntax error"};
    given[position] = pairs[1];
  }
  return given;
}

Result<std::optional<std::uint64_t>> number_after(std::string_view keyword,
                                                  std::optional<std::string_view> value) {
  if (!value) return std::optional<std::uint64_t>();
  const std::int64_t number = parse_integer(*value).value_or(-1);
  if (number >= 0) return std::optional(static_cast<std::uint64_t>(number));
  return invalid(
      {formatted("{} must be a whole number from 0 to {}", keyword, series::kNumberMax)});
}

/// Stores a text that may be missing, but not empty.
Status store_checked(std::optional<std::string_view> value, Status (*check)(std::string_view),
                     std::string& field) {
  if (!value) return {};
  field = *value;
  return check(field);
}

/// Reads the arguments of a void, and returns its fingerprint. The reason comes first, or follows
/// the keyword REASON.
Result<std::optional<std::string_view>> read_reason(Arguments arguments, std::string& reason) {
  const bool is_first = arguments.size() % 2 == 1;
  const auto given = keywords_of(arguments.subspan(is_first ? 1 : 0), {"REASON", "FINGERPRINT"});
  if (!given || given->front().has_value() == is_first ||
      (is_first && equals_ignoring_case(arguments[0], "REASON"))) {
    return Error{"ERR syntax error: the reason must be one argument"};
  }
  reason = is_first ? arguments[0] : *given->front();
  return given->back();
}

/// Reads the take at the front of `pairs`, and removes it. Returns false if it is malformed.
bool read_take(Arguments& pairs, series::WrittenTake& take) {
  if (pairs.size() < 2 || !equals_ignoring_case(pairs[0], "REF")) return false;
  take.reference = pairs[1];
  std::size_t end = 2;
  while (end < pairs.size() && !equals_ignoring_case(pairs[end], "REF")) end += 2;
  if (end > pairs.size()) return false;
  const auto given = keywords_of(pairs.subspan(2, end - 2), {"DATE", "FINGERPRINT", "PERIOD"});
  if (!given) return false;
  const auto& [date, fingerprint, period] = *given;
  take = {pairs[1], date, fingerprint, period};
  pairs = pairs.subspan(end);
  return true;
}

void reply_number(const series::Outcome& outcome, ReplyWriter& reply) {
  if (outcome.documents.empty()) return reply.null();
  const series::Document& document = outcome.documents.front();
  document.number ? reply.bulk(document.text) : reply.null();
}

void reply_batch(const series::Outcome& outcome, ReplyWriter& reply) {
  const std::vector<std::string> texts = series::texts_of(outcome);
  reply.array(texts.size());
  for (const std::string& text : texts) reply.bulk(text);
}

void reply_done(const series::Outcome& /*outcome*/, ReplyWriter& reply) { reply.ok(); }

void reply_refused(const series::Outcome& outcome, ReplyWriter& reply) {
  // Programs take the earliest date from the end of the reply.
  const bool has_date = outcome.verdict == Verdict::kDateOutOfOrder && !outcome.details.empty();
  reply.error(error_text(outcome.verdict, outcome.message) +
              (has_date ? " " + outcome.details.front().value : ""));
}

void reply_reference(const series::Outcome& found, ReplyWriter& reply) {
  const series::Outcome outcome = as_lookup(found);
  if (outcome.is_refused()) return reply_refused(outcome, reply);
  const bool has_reference = !outcome.documents.empty() && !outcome.documents[0].reference.empty();
  has_reference ? reply.bulk(outcome.documents[0].reference) : reply.null();
}

void reply_lookup(const series::Outcome& found, ReplyWriter& reply) {
  const series::Outcome outcome = as_lookup(found);
  outcome.is_refused() ? reply_refused(outcome, reply) : reply_number(outcome, reply);
}

/// Writes the reply for an outcome that is not a refusal.
using ReplyOutcome = void(const series::Outcome&, ReplyWriter&);

void reply_series(const series::Answer& answer, services::Effect effect, ReplyOutcome* write,
                  ReplyWriter& reply) {
  if (const auto* refused = std::get_if<services::Refusal>(&answer)) {
    return reply.error(error_text(*refused));
  }
  if (const auto* unknown = std::get_if<services::Unknown>(&answer)) {
    return reply.error(error_text(Verdict::kOutcomeUnknown,
                                  text_of(*unknown, series::advice_after_unknown(effect))));
  }
  const auto& outcome = std::get<series::Outcome>(answer);
  outcome.is_refused() ? reply_refused(outcome, reply) : write(outcome, reply);
}

std::size_t call_bytes(const series::Request& request) {
  const auto* batch = std::get_if<series::TakeMany>(&request);
  return kSeriesCallBytes + (batch == nullptr ? 0 : batch->takes.size() * kBatchTakeBytes);
}

/// Long reads run alone, because the leader accepts only a few of them at a time.
Order order_of(const series::Request& request) {
  return describe(request).effect == services::Effect::kRead ? Order::kRead : Order::kAlone;
}

struct SeriesCall : Call {
  SeriesCall(series::Request&& its_request, ReplyOutcome* its_write)
      : Call(order_of(its_request), series::operation_of(its_request), call_bytes(its_request)),
        request(std::move(its_request)),
        effect(describe(request).effect),
        write(its_write) {}

  void start(Connection& connection) override {
    connection.server().series().ask(
        std::move(request),
        [this, &connection](const series::Answer& answer) { on_answer(connection, answer); });
  }
  void on_answer(Connection& connection, const series::Answer& answer) {
    connection.answer(*this, series::counted_as(answer),
                      [&](ReplyWriter& reply) { reply_series(answer, effect, write, reply); });
  }

  series::Request request;
  const services::Effect effect;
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
  if (const Status valid = series::check(request); !valid) return invalid(valid.error());
  return {std::make_unique<Kind>(std::move(request), write)};
}

}  // namespace

ParsedCall series_create(Arguments arguments, access::Principal& principal) {
  const auto given =
      keywords_of(arguments.subspan(2), {"FORMAT", "START", "MAX", "RESTART", "DATES"});
  if (!given) return given.error();
  const auto& [format, start_text, max_text, restart, dates] = *given;
  const auto start = number_after("START", start_text), max = number_after("MAX", max_text);
  if (!max || !start) return max ? start.error() : max.error();
  using Text = std::optional<std::string>;
  Result<series::Declare> declare = series::declaration(
      std::string(arguments[1]), {Text(format), *start, *max, Text(restart), Text(dates)});
  if (!declare) return invalid(declare.error());
  declare->may_advance = principal.may(access::Permission::kAdvance, {declare->series});
  return series_call(*std::move(declare), reply_done);
}

ParsedCall series_reformat(Arguments arguments, access::Principal& /*principal*/) {
  const auto given = keywords_of(arguments.subspan(2), {"FORMAT", "MAX", "RESTART"});
  if (!given) return given.error();
  const auto& [format, max_text, restart] = *given;
  const auto max = number_after("MAX", max_text);
  if (!max) return max.error();
  using Text = std::optional<std::string>;
  Result<series::Reformat> reformat = series::reformatting(
      std::string(arguments[1]), {.format = Text(format), .max = *max, .restart = Text(restart)});
  return reformat ? series_call(*std::move(reformat), reply_done) : invalid(reformat.error());
}

ParsedCall series_take(Arguments arguments, access::Principal& principal) {
  const auto given =
      keywords_of(arguments.subspan(3), {"PERIOD", "DATE", "FINGERPRINT", "HIGHEST"});
  if (!given) return given.error();
  const auto& [period, date_text, fingerprint, highest] = *given;
  // Fill in the request in place, because moving its strings is not free.
  series::Request request(std::in_place_type<series::Take>);
  auto& take = std::get<series::Take>(request);
  Status valid = store_checked(period, series::check_period, take.period);
  if (valid) valid = store_checked(fingerprint, series::check_fingerprint, take.fingerprint);
  if (!valid) return invalid(valid.error());
  if (date_text) {
    const Result<series::Date> date = series::Date::parse(*date_text);
    if (!date) return invalid(date.error());
    take.date = *date;
  }
  if (highest) take.highest = *highest;
  take.series = arguments[1];
  take.reference = arguments[2];
  take.user = principal.user_name();
  return series_call<TakeCall>(std::move(request), reply_number);
}

ParsedCall series_take_many(Arguments arguments, access::Principal& principal) {
  constexpr const char* kSyntax =
      "syntax error: a take is REF reference [DATE date] [FINGERPRINT text] [PERIOD label], and "
      "HIGHEST comes before the first one";
  series::TakeMany batch{.series = std::string(arguments[1]), .user = principal.user_name()};
  Arguments pairs = arguments.subspan(2);
  if (equals_ignoring_case(pairs[0], "HIGHEST")) {
    batch.highest = pairs[1];
    pairs = pairs.subspan(2);
  }
  while (!pairs.empty()) {
    series::WrittenTake take;
    const Result<bool> fits =
        read_take(pairs, take) ? add_written(batch.takes, take) : Error{kSyntax};
    if (!fits) return invalid({refuse_written(take, batch.takes.size(), fits.error()).message});
    if (!*fits) return invalid(series::too_large(batch.takes));
  }
  return series_call(std::move(batch), reply_batch);
}

ParsedCall series_get(Arguments arguments, access::Principal& /*principal*/) {
  return series_call(series::Find{std::string(arguments[1]), {std::string(arguments[2])}},
                     reply_lookup);
}

ParsedCall series_get_number(Arguments arguments, access::Principal& /*principal*/) {
  return series_call(series::FindNumber{std::string(arguments[1]), std::string(arguments[2])},
                     reply_reference);
}

ParsedCall series_void(Arguments arguments, access::Principal& principal) {
  series::Void request{std::string(arguments[1]), std::string(arguments[2]), "",
                       principal.user_name()};
  const auto fingerprint = read_reason(arguments.subspan(3), request.reason);
  if (!fingerprint) return fingerprint.error();
  const Status valid = store_checked(*fingerprint, series::check_fingerprint, request.fingerprint);
  return valid ? series_call(std::move(request), reply_number) : invalid(valid.error());
}

ParsedCall series_void_number(Arguments arguments, access::Principal& principal) {
  series::VoidNumber request{std::string(arguments[1]), std::string(arguments[2]), "",
                             principal.user_name()};
  const auto read = read_reason(arguments.subspan(3), request.reason);
  return read ? series_call(std::move(request), reply_number) : read.error();
}

ParsedCall series_close(Arguments arguments, access::Principal& principal) {
  const auto given = keywords_of(arguments.subspan(2), {"PERIOD", "LAST", "UNTIL"});
  if (!given) return given.error();
  const auto& [period, last_text, until] = *given;
  if (until) {
    if (period || last_text) return invalid({"UNTIL closes by date: leave out PERIOD and LAST"});
    const Result<series::Date> date = series::Date::parse(*until);
    if (!date) return invalid(date.error());
    return series_call(series::CloseUntil{std::string(arguments[1]), *date, principal.user_name()},
                       reply_done);
  }
  const auto last = number_after("LAST", last_text);
  if (!last) return last.error();
  series::Close close{std::string(arguments[1]), "", *last, principal.user_name()};
  const Status valid = store_checked(period, series::check_period, close.period);
  return valid ? series_call(std::move(close), reply_done) : invalid(valid.error());
}

ParsedCall series_pause(Arguments arguments, access::Principal& /*principal*/) {
  return series_call(series::SetOperatorPause{std::string(arguments[1]), true}, reply_done);
}

ParsedCall series_resume(Arguments arguments, access::Principal& /*principal*/) {
  return series_call(series::SetOperatorPause{std::string(arguments[1]), false}, reply_done);
}

}  // namespace ticketd::redis
