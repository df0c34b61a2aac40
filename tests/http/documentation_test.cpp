// Checks docs/reference/http.md, docs/locks/rules.md and the pages of series against the program.
#include <doctest/doctest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "http/answers.h"
#include "http/openapi.h"
#include "http/options.h"
#include "http/status.h"
#include "net/access/rules.h"
#include "services/series/numbering/date.h"
#include "services/series/register.h"
#include "services/series/request.h"
#include "tests/difference.h"
#include "tests/http/routes.h"
#include "tests/markdown.h"

namespace ticketd::http {
namespace {

std::string page(const std::string& path = "docs/reference/http.md") {
  return markdown::read(TICKETD_SOURCE_DIR "/" + path);
}

std::string limit(const std::string& text, const std::string& name) {
  return markdown::row(text, name).at(1);
}

std::string bytes(std::size_t count) { return std::to_string(count) + " bytes"; }
std::string seconds(std::chrono::milliseconds time) {
  CHECK(time.count() % 1000 == 0);
  return std::to_string(time.count() / 1000) + " s";
}

TEST_CASE("the docs list every status with its reason phrase") {
  const std::string text = page() + page("docs/operating/monitoring.md");
  for (const Status status : {Status::kOk,
                              Status::kMovedPermanently,
                              Status::kSeeOther,
                              Status::kTemporaryRedirect,
                              Status::kPermanentRedirect,
                              Status::kBadRequest,
                              Status::kUnauthorized,
                              Status::kForbidden,
                              Status::kNotFound,
                              Status::kMethodNotAllowed,
                              Status::kRequestTimeout,
                              Status::kConflict,
                              Status::kGone,
                              Status::kContentTooLarge,
                              Status::kUnsupportedMediaType,
                              Status::kExpectationFailed,
                              Status::kUnprocessableContent,
                              Status::kHeadersTooLarge,
                              Status::kNotImplemented,
                              Status::kServiceUnavailable,
                              Status::kGatewayTimeout,
                              Status::kVersionNotSupported,
                              Status::kInsufficientStorage}) {
    const std::string named =
        "`" + std::to_string(static_cast<int>(status)) + " " + std::string(reason_phrase(status));
    CAPTURE(named);
    CHECK(text.find(named + "`") != std::string::npos);
  }
  CHECK(text.find("`503 " + std::string(leader_unavailable().reason) + "`") != std::string::npos);
}

TEST_CASE("docs/reference/http.md lists every limit with its value") {
  const std::string text = page();
  const MessageLimits message;
  const io::Limits limits = Options().limits;
  CHECK(limit(text, "request line and headers") == bytes(message.header_bytes));
  CHECK(limit(text, "body") == bytes(message.body_bytes));
  CHECK(limit(text, "the body of a batch") == bytes(message.batch_bytes));
  CHECK(limit(text, "all large batches that are arriving") == bytes(io::Budget().free_bytes));
  CHECK(limit(text, "time to receive a request") == seconds(limits.request_time));
  CHECK(limit(text, "time without a request") == seconds(limits.idle_time));
  CHECK(limit(text, "time in which the client reads nothing of a response") ==
        seconds(limits.stalled_time));
  CHECK(limit(text, "open connections") == std::to_string(limits.connections));
  CHECK(limit(text, "pending requests of one connection") == std::to_string(limits.pipeline));
  CHECK(limit(text, "unread responses on one connection") == bytes(limits.output_bytes));
  CHECK(limit(text, "reading after the last response, so that the client receives it") ==
        seconds(limits.linger_time) + ", " + bytes(limits.linger_bytes));
  CHECK(limit(text, "on shutdown, time to accept a last request on each open connection") ==
        seconds(limits.parting_time));
  CHECK(limit(text, "on shutdown, time to answer pending requests") == seconds(limits.close_time));
  CHECK(limit(text, "numbers in one request") == std::to_string(ticket::kMaxCount));
  CHECK(limit(text, "a name") == bytes(ticket::kMaxNameBytes));
  CHECK(limit(text, "total size of these names") == bytes(ticket::kMaxLookupBytes));
  CHECK(limit(text, "sequences on a page") == std::to_string(ticket::kMaxListed) + ", " +
                                                  std::to_string(ticket::Listing().limit) +
                                                  " unless asked");
  CHECK(limit(text, "an idempotency key") == bytes(ticket::kMaxKeyBytes));
}

TEST_CASE("docs/locks/rules.md lists every limit with its value") {
  const std::string text = page("docs/locks/rules.md");
  const lock::Options options;
  const auto has = [&text](const std::string& name, std::uint64_t value) {
    return std::stoull(limit(text, name)) == value;
  };
  CHECK(has("a name, an owner, a text", lock::kTextBytesMax));
  CHECK(has("`ttl_ms`", lock::kTtlMsMax));
  CHECK(has("`wait_ms`", lock::kWaitMsMax));
  CHECK(has("locks on a page", lock::kPageMax));
  CHECK(has("owners in the queue of one lock", lock::kQueueMax));
  CHECK(has("held locks", options.locks_max));
  CHECK(has("owners in all queues", options.locks_max));
  CHECK(has("free locks that remember releases", options.locks_max));
  CHECK(has("waiting requests on one node", options.waits_max));
}

TEST_CASE("docs/invoices/rules.md lists every limit with its value") {
  const std::string text = markdown::section(page("docs/invoices/rules.md"), "## Limits");
  CHECK(limit(text, "a name, a reference, a reason") == bytes(series::kTextBytesMax));
  CHECK(limit(text, "a format") == bytes(series::kFormatBytesMax));
  CHECK(limit(text, "new formats of a series") == std::to_string(series::kReformatsMax));
  CHECK(limit(text, "a period") == bytes(series::kPeriodBytesMax));
  CHECK(limit(text, "a date") == "from " + std::to_string(series::Date::kYearMin) + " on");
  CHECK(limit(text, "a fingerprint") == bytes(series::kFingerprintBytesMax));
  CHECK(limit(text, "a number") == std::to_string(series::kNumberMax));
  CHECK(limit(text, "takes in a batch") == std::to_string(series::TakeList::kTakesMax));
  CHECK(limit(text, "numbers, periods or series on a page") == std::to_string(series::kPageMax));
}

/// Returns the part of the page before its first section.
std::string overview(const std::string& text) { return text.substr(0, text.find("\n## ")); }

/// Returns the permission of each route of series, without its backticks. A route has either an
/// entry, which begins with the indented route, or a row below "Other requests".
std::map<std::string, std::string> permissions_of_series() {
  const std::string text = page("docs/invoices/http.md"), indent = "\n\n    ";
  const auto unquoted = [](const std::string& cell) { return cell.substr(1, cell.size() - 2); };
  std::map<std::string, std::string> permissions;
  for (std::size_t at = text.find(indent); at != std::string::npos; at = text.find(indent, at)) {
    at += indent.size();
    const std::string entry = text.substr(at, text.find("\n#", at) - at);
    permissions[entry.substr(0, entry.find('\n'))] = unquoted(markdown::rows(entry).at(0).at(1));
  }
  for (const markdown::Row& row : markdown::rows(markdown::section(text, "## Other requests")))
    permissions[unquoted(row.at(0))] = unquoted(row.at(2));
  return permissions;
}

TEST_CASE("docs/invoices/http.md names the permission of each route") {
  const auto permissions = permissions_of_series();
  for (const Route& route : all_routes()) {
    if (!route.path.starts_with("/series")) continue;
    const std::string name = std::string(method_name(route.method)) + " " + std::string(route.path);
    CAPTURE(name);
    CHECK((access::permission_named(permissions.at(name)) == route.needs));
  }
}

TEST_CASE("docs/reference/http.md and docs/invoices/http.md list exactly the program's routes") {
  const std::vector<std::string> names = markdown::names(overview(page()));
  std::set<std::string> named(names.begin(), names.end());
  for (const auto& [name, permission] : permissions_of_series()) named.insert(name);
  // Each page says once that HEAD works wherever GET does.
  for (const std::string& name : std::set(named)) {
    if (name.starts_with("GET ")) named.insert("HEAD " + name.substr(4));
  }
  std::set<std::string> routes;
  for (const Route& route : all_routes()) {
    for (const Method method : methods_of(route)) {
      routes.insert(std::string(method_name(method)) + " " + std::string(route.path));
    }
  }
  CHECK(difference(named, routes) == "");
}

TEST_CASE("the docs mention every parameter and header in the OpenAPI document") {
  const std::string text = page() + page("docs/operating/monitoring.md") +
                           page("docs/ids/rules.md") + page("docs/locks/rules.md") +
                           page("docs/invoices/http.md");
  const auto json = nlohmann::json::parse(openapi_json());
  for (const auto& parameter : json["components"]["parameters"]) {
    CAPTURE(parameter["name"]);
    CHECK(text.find(parameter["name"].get<std::string>()) != std::string::npos);
  }
  for (const auto& [name, header] : json["components"]["headers"].items()) {
    CAPTURE(name);
    CHECK(text.find("`" + name) != std::string::npos);
  }
}

}  // namespace
}  // namespace ticketd::http
