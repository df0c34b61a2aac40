#include "http/routes/strict_parameters.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "base/escaped.h"
#include "http/answers.h"
#include "http/target.h"

namespace ticketd::http {

namespace {

/// Maximum length of an unknown name in a message.
constexpr std::size_t kShownNameBytes = 60;

}  // namespace

StrictParameters::StrictParameters(const Request& request,
                                   std::initializer_list<std::string_view> known) {
  add_form(request.query(), known);
  const std::size_t first = request.body.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return;
  // curl calls every body a form, so the content decides.
  if (request.body[first] == '{') {
    add_json(request.body, known);
  } else if (request.form) {
    add_form(request.body, known);
  } else {
    fail(
        "Send the parameters in the query, as a JSON object, or as a form with the Content-Type "
        "application/x-www-form-urlencoded.",
        Status::kUnsupportedMediaType);
  }
}

void StrictParameters::add_form(std::string_view form, Names known) {
  while (const auto parameter = take_parameter(form)) {
    const Result<std::string> name = percent_decoded(parameter->name, Plus::kSpace);
    if (!name) return fail("the name of a parameter " + name.error().message);
    check_known(*name, known);
    if (refusal_) return;
    Result<std::string> value = percent_decoded(parameter->value, Plus::kSpace);
    if (!value) return fail(*name + " " + value.error().message);
    add(*name, *std::move(value));
  }
}

void StrictParameters::add_json(std::string_view body, Names known) {
  using nlohmann::json;
  std::set<std::string> names;
  const auto on_event = [&](int depth, json::parse_event_t event, const json& parsed) {
    if (depth == 1 && event == json::parse_event_t::key) {
      const auto& name = parsed.get_ref<const std::string&>();
      check_known(name, known);
      if (!names.insert(name).second) fail(name + " is given more than once");
    }
    return true;
  };
  const json object = json::parse(body, on_event, false);
  if (!object.is_object()) return fail("the body is not valid JSON");
  for (const auto& [name, value] : object.items()) {
    if (value.is_string() || value.is_number_integer()) {
      add(name, value.is_string() ? value.get<std::string>() : value.dump());
    } else if (!value.is_null()) {
      fail(name + " must be a string or a whole number");
    }
  }
}

void StrictParameters::check_known(const std::string& name, Names known) {
  if (refusal_ || std::ranges::find(known, name) != known.end()) return;
  std::string list;
  for (const std::string_view each : known) list.append(list.empty() ? "" : ", ").append(each);
  fail("unknown parameter '" + escaped(name.substr(0, kShownNameBytes)) + "': this request takes " +
       (list.empty() ? "none" : list));
}

void StrictParameters::add(const std::string& name, std::string value) {
  if (!values_.emplace(name, std::move(value)).second) fail(name + " is given more than once");
}

std::optional<std::string> StrictParameters::text(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::uint64_t> StrictParameters::number(const std::string& name, std::uint64_t least,
                                                      std::uint64_t most) {
  const std::optional<std::string> given = text(name);
  if (!given) return std::nullopt;
  const std::optional<std::uint64_t> value = http::number(*given);
  if (value && *value >= least && *value <= most) return value;
  fail(name + " must be a whole number from " + std::to_string(least) + " to " +
       std::to_string(most));
  return std::nullopt;
}

void StrictParameters::fail(const std::string& message, Status status) {
  if (!refusal_)
    refusal_ = Response{.status = status, .body = line(message), .type = ContentType::kUtf8};
}

}  // namespace ticketd::http
