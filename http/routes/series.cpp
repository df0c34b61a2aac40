#include "http/routes/series.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "http/exchange.h"
#include "http/routes/parameters.h"
#include "http/routes/series_batch.h"
#include "http/routes/series_csv.h"
#include "http/routes/series_responses.h"
#include "services/series/checks.h"

namespace ticketd::http {

namespace series_handlers {
namespace {

using access::Permission;

constexpr std::uint64_t kPageDefault = 100;
/// Upper bound for a take of a batch, and for its number with all characters escaped.
constexpr std::size_t kBatchTakeBytes = 1 << 10;

/// One request, from its parameters to the call of the service.
class Call : public Parameters {
 public:
  Call(const Exchange& exchange, std::initializer_list<std::string_view> known)
      : Parameters(exchange.request(), {.names = known, .reads_body = true, .is_strict = true}),
        exchange_(exchange) {}

  std::string name() { return segment(exchange_.key(), "the name of the series"); }
  std::string reference() { return segment(exchange_.key(1), "the reference"); }
  std::string period() {
    std::optional<std::string> label = text("period");
    if (!label) return {};
    require(series::check_period(*label));
    return *std::move(label);
  }
  std::string number_text() { return segment(exchange_.key(1), "the number"); }
  series::Date date() {
    const std::optional<std::string> written = text("date");
    return written ? value_of(series::Date::parse(*written)) : series::Date{};
  }
  std::string fingerprint() {
    std::optional<std::string> given = text("fingerprint");
    if (!given) return {};
    require(series::check_fingerprint(*given));
    return *std::move(given);
  }
  std::string reason() {
    std::string given = text("reason").value_or("");
    if (given.empty()) fail("reason is missing: add reason=TEXT, for the register");
    return given;
  }
  series::NamedParts parts() {
    return {text("format"), number("start", 0, series::kNumberMax),
            number("max", 0, series::kNumberMax), text("restart"), text("dates")};
  }
  /// Records the error of a result, and returns a default value then.
  template <class Value>
  Value value_of(Result<Value> result) {
    if (!result) require(result.error());
    return result ? *std::move(result) : Value{};
  }
  std::uint64_t limit() { return number("limit", 1, series::kPageMax).value_or(kPageDefault); }
  std::string user() const { return exchange_.principal().user_name(); }
  Format paged(Response (*page)(const Outcome& outcome, bool wants_json, bool has_after)) {
    return [page, has_after = text("after").has_value()](const Outcome& outcome, bool wants_json) {
      return page(outcome, wants_json, has_after);
    };
  }

  /// If the request is invalid, sends an error response and returns true.
  bool refuse(const series::Request& request) {
    require(series::check(request));
    if (refusal()) exchange_.answer(*refusal(), series::operation_of(request));
    return refusal().has_value();
  }

  /// `elements` is the maximum number of documents, periods or series in the response.
  void ask(series::Series& service, series::Request&& request, Format format,
           std::size_t elements = 1) {
    if (refuse(request)) return;
    const Reply reply = exchange_.later(series::operation_of(request), elements * kElementBytes);
    const services::Effect effect = describe(request).effect;
    service.ask(std::move(request),
                [reply, effect, format = std::move(format),
                 wants_json = exchange_.request().prefers_json()](const series::Answer& answer) {
                  respond(reply, answer, effect, format, wants_json);
                });
  }

 private:
  const Exchange& exchange_;
};

void declare(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"format", "start", "max", "restart", "dates"});
  const std::string name = call.name();
  series::Declare request = call.value_of(series::declaration(name, call.parts()));
  request.may_take = exchange.may(Permission::kTake, {request.series});
  request.may_advance = exchange.may(Permission::kAdvance, {request.series});
  call.ask(service, request, defined);
}

void remove(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {});
  call.ask(service, series::Delete{call.name()}, deleted);
}

void reformat(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"format", "max", "restart"});
  const std::string name = call.name();
  call.ask(service, call.value_of(series::reformatting(name, call.parts())), defined);
}

void take(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"period", "date", "fingerprint", "highest"});
  call.ask(service,
           series::Take{call.name(), call.reference(), call.period(), call.user(), call.date(),
                        call.fingerprint(), call.text("highest").value_or("")},
           numbered);
}

/// Unlike for a single take, a refusal is never a bare document, which would not name the take.
void take_many(const Exchange& exchange, series::Series& service) {
  Parameters path(Request{}, {});
  series::Request request =
      series::TakeMany{.series = path.segment(exchange.key(), "the name of the series"),
                       .user = exchange.principal().user_name()};
  auto& batch = std::get<series::TakeMany>(request);
  if (!exchange.request().query().empty())
    path.fail("a batch has no query: put all fields in the body");
  if (const auto refusal = read_batch(exchange.request().body, batch)) {
    return exchange.answer(*refusal, &series::kBatchOperation);
  }
  path.require(series::check(request));
  if (const auto& refusal = path.refusal())
    return exchange.answer(*refusal, &series::kBatchOperation);
  const Reply reply = exchange.later(&series::kBatchOperation,
                                     kElementBytes + batch.takes.size() * kBatchTakeBytes);
  const services::Effect effect = describe(request).effect;
  service.ask(std::move(request), [reply, effect](const series::Answer& answer) {
    respond(reply, answer, effect, numbered_batch, false);
  });
}

void make_void(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"reason", "fingerprint"});
  call.ask(
      service,
      series::Void{call.name(), call.reference(), call.reason(), call.user(), call.fingerprint()},
      voided);
}

void void_number(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"reason"});
  call.ask(service, series::VoidNumber{call.name(), call.number_text(), call.reason(), call.user()},
           voided);
}

template <bool kIsPaused>
void set_pause(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {});
  call.ask(service, series::SetOperatorPause{call.name(), kIsPaused}, summarized);
}

template <bool kHasPeriod>
void close(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"last", "until"});
  if (const std::optional<std::string> until = call.text("until")) {
    if (kHasPeriod || call.text("last"))
      call.fail("until closes by date: leave out the period and last");
    const series::Date date = call.value_of(series::Date::parse(*until));
    return call.ask(service, series::CloseUntil{call.name(), date, call.user()}, summarized);
  }
  series::Close request{.series = call.name(),
                        .last = call.number("last", 0, series::kNumberMax),
                        .user = call.user()};
  if (kHasPeriod) {
    request.period = call.segment(exchange.key(1), "the period");
    call.require(series::check_period(request.period));
  } else if (!request.last && call.has_json_field()) {
    // The null probably comes from an unset variable, and a closing cannot be undone.
    call.fail(
        "until or last is null: give it a value. To close all periods and all future ones, leave "
        "out both");
  }
  call.ask(service, request, closed);
}

void continue_period(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"last", "instead_of"});
  const auto last = call.number("last", 0, series::kNumberMax);
  if (!last) call.fail("last is missing: add last=N, the last number of the other system");
  const auto instead_of = call.number("instead_of", 0, series::kNumberMax);
  const std::string name = call.name(), period = call.segment(exchange.key(1), "the period");
  if (!instead_of) {
    return call.ask(service, series::Continue{name, period, last.value_or(0), call.user()},
                    summarized);
  }
  call.ask(service, series::Correct{name, period, last.value_or(0), *instead_of, call.user()},
           summarized);
}

void look_up(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {});
  const series::Find request{call.name(), {call.reference()}};
  call.ask(service, request, std::bind_front(found_reference, request.references.front()));
}

void look_up_number(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {});
  const series::FindNumber request{call.name(), call.number_text()};
  call.ask(service, request, std::bind_front(found_number, request.text));
}

void read_register(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"period", "after", "limit", "separator"});
  const auto after = call.number("after", 0, series::kNumberMax);
  series::Numbers request{call.name(), call.period(), after ? *after + 1 : 0, call.limit()};
  const char separator = separator_in(call);
  if (exchange.request().accept.prefers(Media::kJson, Media::kCsv)) {
    return call.ask(service, request, page_of_numbers, request.limit);
  }
  if (call.refuse(request)) return;
  const bool has_limit = call.text("limit").has_value();
  if (!has_limit) request.limit = series::kPageMax;
  send_csv(exchange, service,
           {request, has_limit, separator, exchange.request().accept.is_navigation()});
}

void show(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"after", "limit"});
  const series::Show request{call.name(), call.text("after").value_or(""), call.limit()};
  call.ask(service, request, call.paged(with_periods), request.limit + 1);
}

void list(const Exchange& exchange, series::Series& service) {
  Call call(exchange, {"prefix", "after", "limit"});
  const series::List request{call.text("prefix").value_or(""), call.text("after").value_or(""),
                             call.limit()};
  if (call.refuse(request)) return;
  if (const auto refusal =
          exchange.refuse(series::describe(request).permission, {request.prefix, true})) {
    return exchange.answer(*refusal, &series::kReadOperation);
  }
  call.ask(service, request, call.paged(page_of_series), request.limit);
}

}  // namespace
}  // namespace series_handlers

std::vector<Route> series_routes(series::Series& service) {
  using enum Method;
  namespace handlers = series_handlers;
  const auto route = [&service](Method method, std::string_view path, const series::Request& kind,
                                auto handler) {
    return Route{
        .path = path,
        .method = method,
        .answer = [&service, handler](const Exchange& exchange) { handler(exchange, service); },
        .needs = describe(kind).permission,
        .counted = operation_of(kind),
        .operations = {&series::kTakeOperation, &series::kBatchOperation, &series::kChangeOperation,
                       &series::kReadOperation}};
  };
  Route declare = route(kPut, "/series/{name}", series::Declare{}, handlers::declare);
  declare.or_needs = describe(series::Declare{.series = "", .may_take = false}).permission;
  Route list = route(kGet, "/series", series::List{}, handlers::list);
  list.has_names_in_parameters = true;
  Route batch = route(kPost, "/series/{name}/takes", series::TakeMany{}, handlers::take_many);
  batch.takes_batch = true;
  return {
      route(kPut, "/series/{name}/refs/{reference}", series::Take{}, handlers::take),
      route(kGet, "/series/{name}/refs/{reference}", series::Find{}, handlers::look_up),
      route(kPut, "/series/{name}/refs/{reference}/void", series::Void{}, handlers::make_void),
      route(kGet, "/series/{name}/numbers", series::Numbers{}, handlers::read_register),
      route(kGet, "/series/{name}/numbers/{number}", series::FindNumber{},
            handlers::look_up_number),
      route(kPut, "/series/{name}/numbers/{number}/void", series::VoidNumber{},
            handlers::void_number),
      route(kPut, "/series/{name}/format", series::Reformat{}, handlers::reformat),
      route(kPut, "/series/{name}/pause", series::SetOperatorPause{}, handlers::set_pause<true>),
      route(kDelete, "/series/{name}/pause", series::SetOperatorPause{},
            handlers::set_pause<false>),
      route(kPut, "/series/{name}/close", series::Close{}, handlers::close<false>),
      route(kPut, "/series/{name}/periods/{period}/close", series::Close{}, handlers::close<true>),
      route(kPut, "/series/{name}/periods/{period}", series::Continue{}, handlers::continue_period),
      std::move(batch),
      std::move(declare),
      route(kGet, "/series/{name}", series::Show{}, handlers::show),
      route(kDelete, "/series/{name}", series::Delete{}, handlers::remove),
      std::move(list)};
}

}  // namespace ticketd::http
