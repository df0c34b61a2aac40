// Checks /openapi.json against the program.
#include "http/openapi.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "services/series/register.h"
#include "services/series/request.h"
#include "services/ticket/change.h"
#include "services/ticket/query.h"
#include "tests/difference.h"
#include "tests/http/routes.h"

namespace ticketd::http {
namespace {

using Json = nlohmann::json;

const Json& document() {
  static const Json json = Json::parse(openapi_json());
  return json;
}

/// Returns the value that `json` refers to, or `json` itself if it is not a reference.
const Json& resolved(const Json& json) {
  return json.contains("$ref")
             ? document().at(Json::json_pointer(json["$ref"].get<std::string>().substr(1)))
             : json;
}

template <class Visit>
void visit_all(const Json& json, const Visit& visit) {
  visit(json);
  if (json.is_structured()) {
    for (const Json& inner : json) {
      visit_all(inner, visit);
    }
  }
}

std::string lower(std::string_view text) {
  std::string result(text);
  std::transform(result.begin(), result.end(), result.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return result;
}

/// Returns the parameter with this location and name, or null.
const Json& parameter(const Json& operation, const std::string& where, const std::string& name) {
  for (const Json& each : operation.at("parameters")) {
    if (resolved(each)["in"] == where && resolved(each)["name"] == name) {
      return resolved(each);
    }
  }
  static const Json none;
  return none;
}

TEST_CASE("the document has OpenAPI version 3.0, and no broken references or unused components") {
  CHECK(document()["openapi"].get<std::string>().starts_with("3.0."));
  CHECK(document()["info"].contains("title"));
  CHECK(document()["info"].contains("version"));
  std::set<std::string> used;
  visit_all(document(), [&](const Json& json) {
    if (json.is_object() && json.contains("$ref")) {
      const auto target = json["$ref"].get<std::string>();
      CAPTURE(target);
      CHECK(target.starts_with("#/components/"));
      CHECK(document().contains(Json::json_pointer(target.substr(1))));
      used.insert(target);
    }
  });
  for (const Json& way : document()["security"]) {
    for (const auto& [name, scopes] : way.items())
      used.insert("#/components/securitySchemes/" + name);
  }
  for (const auto& [kind, components] : document()["components"].items()) {
    for (const auto& [name, component] : components.items()) {
      CAPTURE(name);
      CHECK(used.contains("#/components/" + kind + "/" + name));
    }
  }
}

TEST_CASE("the OpenAPI document describes exactly the program's routes") {
  std::set<std::string> routes;
  for (const Route& route : all_routes()) {
    for (const Method method : methods_of(route)) {
      routes.insert(lower(method_name(method)) + " " + std::string(route.path));
    }
  }
  std::set<std::string> described;
  for (const auto& [path, operations] : document()["paths"].items()) {
    for (const auto& [method, operation] : operations.items()) {
      described.insert(method + " " + path);
    }
  }
  CHECK(difference(described, routes) == "");
}

TEST_CASE("each HEAD is described like its GET, but without the body") {
  for (const Json& operations : document()["paths"]) {
    if (!operations.contains("get")) continue;
    Json head = operations["get"];
    head["operationId"].get_ref<std::string&>() += "Headers";
    head["summary"].get_ref<std::string&>() += ", without the body";
    head["responses"]["200"].erase("content");
    head["responses"]["200"]["description"] = "The headers of the answer to GET.";
    CHECK(operations.at("head").dump(2) == head.dump(2));
  }
}

TEST_CASE("each refusal is described with its name and its problem details") {
  Json paths = document()["paths"];
  paths.erase("/readyz");  // its 503 is a report
  visit_all(paths, [](const Json& operation) {
    if (!operation.contains("responses")) return;
    for (const auto& response : operation["responses"].items()) {
      if (response.key() < "400") continue;
      INFO(operation["operationId"].dump(), " ", response.key());
      Json refusal = resolved(response.value());
      CHECK(refusal["headers"]["Ticketd-Error"]["$ref"] == "#/components/headers/Ticketd-Error");
      CHECK(refusal["content"]["application/problem+json"]["schema"]["$ref"] ==
            "#/components/schemas/Problem");
    }
  });
}

std::set<std::string> statuses_of(const Json& operation) {
  std::set<std::string> described;
  for (const auto& [status, response] : operation["responses"].items()) described.insert(status);
  return described;
}

void check_lock_operation(const Route& route, const Json& operation) {
  std::set<std::string> expected{"200", "400", "401", "403", "415", "503"};
  if (route.method != Method::kGet) expected.insert({"409", "504"});
  if (route.method == Method::kPost) expected.insert("507");
  if (route.method == Method::kGet && route.path != "/lock") expected.insert("404");
  CHECK(difference(statuses_of(operation), expected) == "");
}

void check_series_operation(const Route& route, const Json& operation) {
  const std::map<std::string, std::set<std::string>> own{
      {"PUT /series/{name}", {"409", "504", "507"}},
      {"GET /series/{name}", {"404"}},
      {"DELETE /series/{name}", {"404", "409", "504"}},
      {"PUT /series/{name}/refs/{reference}", {"404", "409", "410", "422", "504", "507"}},
      {"POST /series/{name}/takes", {"404", "409", "410", "413", "422", "504", "507"}},
      {"GET /series/{name}/refs/{reference}", {"404", "410"}},
      {"PUT /series/{name}/refs/{reference}/void", {"404", "409", "422", "504", "507"}},
      {"GET /series/{name}/numbers", {"404"}},
      {"GET /series/{name}/numbers/{number}", {"404", "410"}},
      {"PUT /series/{name}/numbers/{number}/void", {"404", "409", "504", "507"}},
      {"PUT /series/{name}/format", {"404", "409", "504", "507"}},
      {"PUT /series/{name}/pause", {"404", "504"}},
      {"DELETE /series/{name}/pause", {"404", "409", "504"}},
      {"PUT /series/{name}/close", {"404", "409", "504", "507"}},
      {"PUT /series/{name}/periods/{period}/close", {"404", "409", "504", "507"}},
      {"PUT /series/{name}/periods/{period}", {"404", "409", "504", "507"}},
      {"GET /series", {}}};
  std::set<std::string> expected =
      own.at(std::string(method_name(route.method)) + " " + std::string(route.path));
  expected.insert({"200", "400", "401", "403", "503"});
  if (!route.takes_batch) expected.insert("415");
  CHECK(difference(statuses_of(operation), expected) == "");
}

void check_operation(const Route& route, Method method, std::set<std::string>& names) {
  const Json& operation = document()["paths"][std::string(route.path)][lower(method_name(method))];
  CAPTURE(operation["operationId"]);
  CHECK(names.insert(operation["operationId"]).second);
  if (route.path.starts_with("/lock")) return check_lock_operation(route, operation);
  if (route.path.starts_with("/series")) return check_series_operation(route, operation);
  if (route.path == "/timestamp") {
    const std::set<std::string> expected{"200", "400", "401", "403", "409", "503"};
    CHECK(difference(statuses_of(operation), expected) == "");
    CHECK(parameter(operation, "query", "count")["schema"]["maximum"] == timestamp::kCountMax);
    return;
  }
  const Json& responses = operation["responses"];
  const TicketRoute* tickets = ticket_route(route);
  const bool asks = tickets != nullptr;
  const bool changes = asks && tickets->needs != access::Permission::kRead;
  const bool shows = route.path == "/status";
  const bool is_for_all = !asks && !route.needs;
  CHECK(responses.contains("200"));
  CHECK(responses.contains("401") != is_for_all);
  CHECK(responses.contains("403") != is_for_all);
  CHECK(operation.contains("security") == is_for_all);
  CHECK(responses.contains("307") == asks);
  CHECK(responses.contains("400") == (asks || operation.contains("parameters")));
  CHECK(responses.contains("415") == (asks && tickets->signature->reads_body));
  CHECK(responses.contains("503") == (asks || shows || route.path == "/readyz"));
  CHECK(responses.contains("504") == changes);
  CHECK(responses.contains("507") == changes);
  CHECK(responses.contains("301") == (method == Method::kPost && route.path == "/"));
  CHECK(responses.contains("308") == (asks && route.method != Method::kGet));
  for (const Json& response : responses) {
    CHECK(resolved(response).contains("description"));
  }
  const bool has_body = method == Method::kPut || (method == Method::kPost && !changes);
  CHECK(operation.contains("requestBody") == has_body);
  if (route.path.ends_with("{key}")) {
    CHECK(parameter(operation, "path", "key")["required"] == true);
  }
}

TEST_CASE("every OpenAPI operation has a unique name and lists its possible responses") {
  std::set<std::string> names;
  for (const Route& route : all_routes()) {
    for (const Method method : methods_of(route)) check_operation(route, method, names);
  }
}

TEST_CASE("the parameters in the OpenAPI document have the program's limits") {
  const Json& take = document()["paths"]["/seq/{key}"]["post"];
  CHECK(parameter(take, "query", "count")["schema"]["maximum"] == ticket::kMaxCount);
  CHECK(parameter(take, "header", "Idempotency-Key")["schema"]["maxLength"] ==
        ticket::kMaxKeyBytes);
  CHECK(resolved(parameter(take, "path", "key")["schema"])["maxLength"] == ticket::kMaxNameBytes);
  const Json& list = document()["paths"]["/seq"]["get"];
  CHECK(parameter(list, "query", "limit")["schema"]["maximum"] == ticket::kMaxListed);
  CHECK(parameter(list, "query", "limit")["schema"]["default"] == ticket::Listing().limit);
  CHECK(parameter(list, "query", "after")["schema"]["maxLength"] == ticket::kMaxNameBytes);
  CHECK(parameter(list, "query", "count").is_null());
  const Json& take_lock = document()["paths"]["/lock/{key}"]["post"];
  CHECK(parameter(take_lock, "query", "ttl_ms")["schema"]["maximum"] == lock::kTtlMsMax);
  CHECK(parameter(take_lock, "query", "wait_ms")["schema"]["maximum"] == lock::kWaitMsMax);
  CHECK(parameter(take_lock, "query", "owner")["schema"]["maxLength"] == lock::kTextBytesMax);
}

/// Returns the schemas of the fields in the JSON body of a PUT.
const Json& body_fields(const std::string& path) {
  const Json& body = document().at("paths").at(path).at("put").at("requestBody");
  return body.at("content").at("application/json").at("schema").at("properties");
}

TEST_CASE("the parameters of series in the OpenAPI document have the program's limits") {
  const Json& take = document()["paths"]["/series/{name}/refs/{reference}"]["put"];
  const auto length_max = [&take](const std::string& where, const std::string& name) {
    return resolved(parameter(take, where, name)["schema"])["maxLength"].get<std::size_t>();
  };
  CHECK(length_max("path", "name") == series::kTextBytesMax);
  CHECK(length_max("path", "reference") == series::kTextBytesMax);
  CHECK(length_max("query", "period") == series::kPeriodBytesMax);
  CHECK(length_max("query", "fingerprint") == series::kFingerprintBytesMax);
  CHECK(length_max("query", "highest") == series::kTextBytesMax);
  CHECK(body_fields("/series/{name}/format")["format"]["maxLength"] == series::kFormatBytesMax);
  const Json definition = body_fields("/series/{name}");
  CHECK(definition["format"]["maxLength"] == series::kFormatBytesMax);
  // A generated client would send a default, and so replace what an administrator has set.
  for (const Json& part : definition) CHECK_FALSE(resolved(part).contains("default"));
  CHECK(definition["max"]["maximum"] == series::kNumberMax);
  CHECK(body_fields("/series/{name}/refs/{reference}/void")["reason"]["maxLength"] ==
        series::kTextBytesMax);
  for (const char* path : {"/series", "/series/{name}", "/series/{name}/numbers"}) {
    const Json& list = document()["paths"][path]["get"];
    CHECK(parameter(list, "query", "limit")["schema"]["maximum"] == series::kPageMax);
  }
}

TEST_CASE("a route of sequences reports exactly the parameters that the OpenAPI document lacks") {
  for (const TicketRoute& route : kTicketRoutes) {
    const Json& operation =
        document()["paths"][std::string(route.path)][lower(method_name(route.method))];
    std::set<std::string> described, known;
    for (const Json& each : operation["parameters"]) {
      if (resolved(each)["in"] == "query")
        described.insert(resolved(each)["name"].get<std::string>());
    }
    if (route.parse == look_up_sequences) described.insert("key");  // a POST has it in its form
    for (const std::string_view name : route.signature->names) known.emplace(name);
    CHECK(difference(described, known) == "");
  }
}

}  // namespace
}  // namespace ticketd::http
