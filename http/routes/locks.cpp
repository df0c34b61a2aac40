#include "http/routes/locks.h"

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/times.h"
#include "http/answers.h"
#include "http/exchange.h"
#include "http/routes/parameters.h"
#include "services/lock/encoding.h"
#include "services/lock/locks.h"

namespace ticketd::http {

namespace {

using lock::Outcome;
using lock::View;
using metrics::Operation;

constexpr std::uint64_t kListedDefault = 100;
constexpr std::uint64_t kFencingNumberMax = std::numeric_limits<std::int64_t>::max();
/// Maximum size of one lock in a response: three strings (name, owner and text), each up to six
/// times longer after JSON escaping (\u0000).
constexpr std::size_t kViewBytes = lock::kTextBytesMax * 3 * 6 + 256;

// --- Requests ------------------------------------------------------------------------------------

constexpr std::string_view kLockNames[] = {"owner", "number", "ttl_ms", "wait_ms", "poll",
                                           "text",  "prefix", "after",  "limit"};

/// One request. Its handler reads the parameters, and then calls refuse() once.
struct LockExchange : Parameters {
  /// Strict, because an ignored `ttl=600` would let the lock expire before its holder expects it.
  LockExchange(const Exchange& of, Names names)
      : Parameters(of.request(),
                   {.names = names, .related = kLockNames, .reads_body = true, .is_strict = true}),
        exchange(of) {}

  std::string lock_name() {
    std::string name = segment(exchange.key(), "the name of the lock");
    require(lock::check_name(name));
    return name;
  }
  /// Returns an empty string if the parameter is missing.
  std::string string(std::string_view name) { return short_text(name, lock::kTextBytesMax); }
  std::string owner() {
    std::string id = string("owner");
    if (id.empty()) fail("owner is missing: add owner=ID, with an ID that no other client uses");
    return id;
  }
  std::uint64_t wait_ms() { return number("wait_ms", 0, lock::kWaitMsMax).value_or(0); }
  /// `request` is a Take or a Renew.
  void read_ttl(auto& request) {
    const auto ttl_ms = number("ttl_ms", 1, lock::kTtlMsMax);
    request.ttl_ms = ttl_ms.value_or(lock::kTtlMsDefault);
    request.is_ttl_exact = ttl_ms == lock::kTtlMsDefault;
  }

  /// If the request is invalid, sends an error response and returns true.
  bool refuse(const Operation* counted) const {
    if (!refusal()) return false;
    exchange.answer(*refusal(), counted);
    return true;
  }

  const Exchange& exchange;
};

// --- Responses -----------------------------------------------------------------------------------

Json json_of(const View& view, std::uint64_t now_us) {
  if (!view.is_held()) return {{"name", view.name}, {"held", false}};
  return {{"name", view.name},
          {"held", true},
          {"number", std::to_string(view.number)},
          {"owner", view.owner},
          {"text", view.text},
          {"since", utc_with_ms(view.since_ms)},
          {"expires_in_ms", view.expires_us == 0 ? Json() : Json(view.remaining_ms(now_us))},
          {"waiting", view.waiting}};
}

/// Describes the lock in one human-readable line, without a newline.
std::string text_of(const View& view, std::uint64_t now_us) {
  if (!view.is_held()) return escaped(view.name) + " is free";
  std::string text = formatted("{} is held by {} with number {} since {}", escaped(view.name),
                               escaped(view.owner), view.number, utc_with_ms(view.since_ms));
  if (view.expires_us != 0) {
    text += formatted(", expires in {} ms", view.remaining_ms(now_us));
  }
  if (view.waiting != 0) text += formatted(", {} waiting", view.waiting);
  return view.text.empty() ? text : text + ": " + escaped(view.text);
}

/// Returns a response that describes the lock in `outcome`. Plain text starts with `preface`.
Response described(Verdict verdict, const Outcome& outcome, bool as_json,
                   const std::string& preface = {}) {
  const View& view = outcome.locks.at(0);
  const std::string text = preface + text_of(view, outcome.time_us);
  Response response =
      verdict == Verdict::kDone ? Response{.body = line(text)} : refused(verdict, text);
  if (response.problem)
    response.problem->details.emplace_back("lock", json_of(view, outcome.time_us));
  return as_json ? with_json(json_of(view, outcome.time_us), std::move(response)) : response;
}

/// Returns the response to a Take or Renew request. A successful plain-text response contains only
/// the fencing number.
Response held(const Outcome& outcome, bool as_json, Verdict if_refused, const char* preface) {
  if (outcome.verdict == lock::Verdict::kQueueFull) {
    return nothing_done(Verdict::kLockQueueFull,
                        formatted("the queue of this lock is full (limit: {})", lock::kQueueMax));
  }
  if (outcome.verdict != lock::Verdict::kDone)
    return described(if_refused, outcome, as_json, preface);
  if (as_json) return described(Verdict::kDone, outcome, true);
  return {.body = std::to_string(outcome.locks.at(0).number)};
}

Response taken(const Outcome& outcome, bool as_json) {
  return held(outcome, as_json, Verdict::kLockHeld, "Not taken: ");
}

/// Like taken(), but a refusal also tells the client that it can rely on `poll`.
Response taken_with_poll(const Outcome& outcome, bool as_json) {
  Response response = taken(outcome, as_json);
  if (outcome.verdict == lock::Verdict::kRefused) {
    response.problem->details.emplace_back("keeps_place", true);
  }
  return response;
}

/// Returns the response to a Take that wanted to wait, but was not allowed to.
Response taken_at_once(const Outcome& outcome, bool as_json) {
  return outcome.verdict == lock::Verdict::kDone ? taken(outcome, as_json) : no_room_to_wait();
}

Response renewed(const Outcome& outcome, bool as_json) {
  return held(outcome, as_json, Verdict::kNotLockHolder, "Not renewed, so stop using the lock: ");
}

Response released(const Outcome& outcome, bool as_json) {
  if (outcome.verdict == lock::Verdict::kDone)
    return described(Verdict::kDone, outcome, as_json, "Done: ");
  return described(Verdict::kNotLockHolder, outcome, as_json,
                   "Not released, because your owner or number does not match the lock: ");
}

Response dequeued(const Outcome& outcome, bool as_json) {
  if (outcome.verdict == lock::Verdict::kDone) return released(outcome, as_json);
  return described(
      Verdict::kFencingNumberMissing, outcome, as_json,
      "Not released, because the fencing number is missing. You hold the lock, so add number=N: ");
}

Response shown(const Outcome& outcome, bool as_json) {
  return described(outcome.locks.at(0).is_held() ? Verdict::kDone : Verdict::kLockFree, outcome,
                   as_json);
}

Response listed(const Outcome& page, bool as_json, bool has_after) {
  if (as_json) {
    Json locks = Json::array();
    for (const View& view : page.locks) locks.push_back(json_of(view, page.time_us));
    const Json next = page.more ? Json(page.locks.back().name) : Json();
    return with_json({{"locks", std::move(locks)}, {"next", next}});
  }
  Response response;
  for (const View& view : page.locks) response.body += line(text_of(view, page.time_us));
  if (page.more) response.body += how_to_see_more(page.locks.back().name, has_after);
  return response;
}

Response first_page(const Outcome& page, bool as_json) { return listed(page, as_json, false); }
Response later_page(const Outcome& page, bool as_json) { return listed(page, as_json, true); }

/// Responds to one request when the service has answered.
struct Responder {
  using Format = Response(const Outcome& outcome, bool as_json);

  Responder(const LockExchange& given, const Operation* counted, Format* how, std::size_t locks = 1)
      : reply(given.exchange.later(counted, locks * kViewBytes)),
        format(how),
        as_json(given.exchange.request().prefers_json()),
        waits(counted == &lock::kWaitOperation) {}

  void operator()(const lock::Answer& answer) const {
    Response response = response_to(
        answer, [this](const Outcome& outcome) { return format(outcome, as_json); },
        "Repeat it with the same owner.", true);
    // Do not count it as a failure of the cluster if the client has stopped waiting.
    const bool has_given_up =
        waits && !std::holds_alternative<Outcome>(answer) && reply.client_has_left();
    if (has_given_up) response.problem->is_counted = false;
    reply.send(response, has_given_up ? metrics::Outcome::kRefused : counted_as(response.status));
  }
  lock::HasLeft has_left() const {
    return [of = reply] { return of.client_has_left(); };
  }

  Reply reply;
  Format* format;
  bool as_json;
  bool waits;
};

// --- Handlers ------------------------------------------------------------------------------------

void take_lock(LockExchange& given, lock::Locks& locks) {
  lock::Take take{given.lock_name(), given.owner()};
  given.read_ttl(take);
  take.wait_ms = given.wait_ms();
  take.poll = given.number("poll", 1, kFencingNumberMax).value_or(0);
  take.text = given.string("text");
  const Operation* counted = take.wait_ms == 0 ? &lock::kChangeOperation : &lock::kWaitOperation;
  if (given.refuse(counted)) return;
  if (take.wait_ms != 0 && !given.exchange.begin_waiting()) {
    take.wait_ms = 0;  // the lock may be free, or this may be its holder's renewal
    return locks.ask(std::move(take), Responder(given, counted, taken_at_once));
  }
  const Responder responder(given, counted, take.poll != 0 ? taken_with_poll : taken);
  locks.take(std::move(take), responder.has_left(), responder);
}

void renew_lock(LockExchange& given, lock::Locks& locks) {
  lock::Renew renew{given.lock_name(), given.owner(),
                    given.number("number", 1, kFencingNumberMax).value_or(0)};
  given.read_ttl(renew);
  if (renew.number == 0) given.fail("number is missing: add number=N, your lock's fencing number");
  if (given.refuse(&lock::kChangeOperation)) return;
  locks.ask(std::move(renew), Responder(given, &lock::kChangeOperation, renewed));
}

/// Releases the lock. A request without a fencing number instead cancels the owner's wait.
void release_lock(LockExchange& given, lock::Locks& locks) {
  const std::string name = given.lock_name();
  const std::string owner = given.owner();
  const auto number = given.number("number", 1, kFencingNumberMax);
  if (given.refuse(&lock::kChangeOperation)) return;
  const Responder responder(given, &lock::kChangeOperation, number ? released : dequeued);
  if (!number) return locks.ask(lock::Leave{name, owner}, responder);
  locks.ask(lock::Release{name, owner, *number}, responder);
}

void show_lock(LockExchange& given, lock::Locks& locks) {
  const std::string name = given.lock_name();
  const auto number = given.number("number", 0, kFencingNumberMax);
  const std::uint64_t wait_ms = given.wait_ms();
  if (wait_ms != 0 && !number) {
    given.fail(
        "wait_ms requires number=N, where N is the lock's last known fencing number (0 for a free "
        "lock)");
  }
  const Operation* counted = wait_ms == 0 ? &lock::kReadOperation : &lock::kWaitOperation;
  if (given.refuse(counted)) return;
  if (wait_ms != 0 && !given.exchange.begin_waiting()) {
    return given.exchange.later(counted, 0).send(no_room_to_wait(), metrics::Outcome::kNotDone);
  }
  const Responder responder(given, counted, shown);
  if (wait_ms == 0) return locks.ask(lock::Show{name}, responder);
  locks.watch(name, *number, wait_ms, responder.has_left(), responder);
}

void list_locks(LockExchange& given, lock::Locks& locks) {
  const lock::List list{given.string("prefix"), given.string("after"),
                        given.number("limit", 1, lock::kPageMax).value_or(kListedDefault)};
  if (given.refuse(&lock::kReadOperation)) return;
  if (const auto refusal = given.exchange.refuse(access::Permission::kLock, {list.prefix, true})) {
    return given.exchange.answer(*refusal, &lock::kReadOperation);
  }
  const bool has_after = given.text("after").has_value();
  locks.ask(list, Responder(given, &lock::kReadOperation, has_after ? later_page : first_page,
                            list.limit));
}

}  // namespace

std::vector<Route> lock_routes(lock::Locks& locks) {
  const auto route = [&locks](std::string_view path, Method method, auto handler,
                              std::vector<std::string_view> names) {
    const auto answer = [&locks, handler, names = std::move(names)](const Exchange& exchange) {
      LockExchange given(exchange, names);
      handler(given, locks);
    };
    // Holders must be able to renew and release even at the limit of connections.
    return Route{
        .path = path,
        .method = method,
        .answer = answer,
        .needs = access::Permission::kLock,
        .has_names_in_parameters = path == "/lock",
        .counted = method == Method::kGet ? &lock::kReadOperation : &lock::kChangeOperation,
        .is_essential = method == Method::kPut || method == Method::kDelete,
        .operations = {&lock::kChangeOperation, &lock::kReadOperation, &lock::kWaitOperation}};
  };
  return {route("/lock/{key}", Method::kPost, take_lock,
                {"owner", "ttl_ms", "wait_ms", "poll", "text"}),
          route("/lock/{key}", Method::kPut, renew_lock, {"owner", "number", "ttl_ms"}),
          route("/lock/{key}", Method::kDelete, release_lock, {"owner", "number"}),
          route("/lock/{key}", Method::kGet, show_lock, {"number", "wait_ms"}),
          route("/lock", Method::kGet, list_locks, {"prefix", "after", "limit"})};
}

}  // namespace ticketd::http
