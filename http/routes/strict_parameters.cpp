#include "http/routes/strict_parameters.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text/escaped.h"
#include "http/answers.h"
#include "http/routes/json_fields.h"
#include "http/target.h"

namespace ticketd::http {

namespace {

/// Maximum length of an unknown name in a message.
constexpr std::size_t kShownNameBytes = 60;

}  // namespace

StrictParameters::StrictParameters(const Request& request,
                                   std::initializer_list<std::string_view> known) {
  decoded_.reserve(known.size());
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

StrictParameters::StrictParameters(const Request& request)
    : form_(request.query()), refusal_type_(ContentType::kText) {}

void StrictParameters::add_form(std::string_view form, Names known) {
  while (const auto parameter = take_parameter(form)) {
    Result<std::string> name = percent_decoded(parameter->name, Plus::kSpace);
    if (!name) return fail("the name of a parameter " + name.error().message);
    check_known(*name, known);
    if (refusal_) return;
    Result<std::string> value = percent_decoded(parameter->value, Plus::kSpace);
    if (!value) return fail(*name + " " + value.error().message);
    add(*std::move(name), *std::move(value));
  }
}

void StrictParameters::add_json(std::string_view body, Names known) {
  const auto fields = read_json_fields(body);
  if (!fields) return fail("the body is not valid JSON");
  has_json_field_ = !fields->empty();
  std::set<std::string_view> names;  // including those whose value is null
  for (const auto& [name, value, is_null] : *fields) {
    check_known(name, known);
    if (!names.insert(name).second) fail(name + " is given more than once");
    if (!value && !is_null) fail(name + " must be a string or a whole number");
    if (refusal_) return;
    if (value) add(name, *value);
  }
}

void StrictParameters::check_known(const std::string& name, Names known) {
  if (refusal_ || std::ranges::find(known, name) != known.end()) return;
  std::string list;
  for (const std::string_view each : known) list.append(list.empty() ? "" : ", ").append(each);
  fail("unknown parameter '" + escaped(name.substr(0, kShownNameBytes)) + "': this request takes " +
       (list.empty() ? "none" : list));
}

void StrictParameters::add(std::string name, std::string value) {
  if (std::ranges::count(decoded_, name, &Decoded::name) > 0)
    return fail(name + " is given more than once");
  decoded_.push_back({std::move(name), std::move(value)});
}

std::optional<std::string> StrictParameters::text(std::string_view name) {
  const auto found = std::ranges::find(decoded_, name, &Decoded::name);
  if (found != decoded_.end()) return found->value;
  if (form_.empty()) return std::nullopt;
  auto value = single(form_, name);
  if (!value) fail(value.error().message);
  return value ? *std::move(value) : std::nullopt;
}

std::optional<std::uint64_t> StrictParameters::number(std::string_view name, std::uint64_t least,
                                                      std::uint64_t most) {
  const auto value = number_in(text(name), name, least, most);
  if (!value) fail(value.error().message);
  return value ? *value : std::nullopt;
}

std::string StrictParameters::segment(std::string_view encoded, std::string_view what) {
  Result<std::string> decoded = percent_decoded(encoded, Plus::kPlus);
  if (!decoded) fail(std::string(what) + " " + decoded.error().message);
  return decoded ? *std::move(decoded) : "";
}

void StrictParameters::require(const ticketd::Status& valid) {
  if (!valid) fail(valid.error().message);
}

void StrictParameters::fail(const std::string& message, Status status) {
  if (refusal_) return;
  refusal_ = bad_request({message}, status);
  refusal_->type = refusal_type_;
}

}  // namespace ticketd::http
