#include "http/routes/lock_parameters.h"

#include <algorithm>
#include <utility>

#include "http/answers.h"
#include "http/routes/json_fields.h"
#include "http/target.h"
#include "services/lock/encoding.h"

namespace ticketd::http {

LockParameters::LockParameters(const Request& request) : form_(request.query()) {
  const std::size_t first = request.body.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return;
  // curl calls every body a form, so the content decides.
  const bool looks_like_json = request.body[first] == '{';
  const bool is_json = looks_like_json && read_json(request.body);
  if (request.method == Method::kGet || request.method == Method::kHead) {
    forgives_fields_ = true;
    if (!is_json && request.form) read_form(request.body);
    return;
  }
  if (!is_json && request.form) form_.append("&").append(request.body);
  if (looks_like_json) {
    forgives_fields_ = request.form && has_parameter(form_, "owner");
    if (!is_json && !forgives_fields_) fail("the body is not valid JSON");
  } else if (!request.form) {
    fail(
        "Send the parameters in the query, as a JSON object, or as a form with the Content-Type "
        "application/x-www-form-urlencoded.",
        Status::kUnsupportedMediaType);
  }
}

void LockParameters::read_form(std::string_view body) {
  while (const auto parameter = take_parameter(body)) {
    const Result<std::string> field = percent_decoded(parameter->name, Plus::kSpace);
    const Result<std::string> value = percent_decoded(parameter->value, Plus::kSpace);
    if (field) fields_.emplace(*field, value ? std::optional(*value) : std::nullopt);
  }
}

bool LockParameters::read_json(std::string_view body) {
  const auto fields = read_json_fields(body);
  if (!fields) return false;
  for (const JsonField& field : *fields) {
    if (!field.is_null) fields_.emplace(field.name, field.text);
  }
  return true;
}

std::optional<std::string> LockParameters::find(std::string_view name) {
  read_.push_back(name);
  auto in_form = single(form_, name);
  if (!in_form) {
    fail(in_form.error().message);
    return std::nullopt;
  }
  const auto field = fields_.find(name);
  if (field == fields_.end()) return *std::move(in_form);
  if (*in_form || fields_.count(name) > 1) {
    reject_field(name, std::string(name) + " is given more than once");
    return *std::move(in_form);
  }
  if (!field->second) reject_field(name, std::string(name) + " must be a string or a whole number");
  return field->second;
}

std::string LockParameters::name(std::string_view segment) {
  Result<std::string> decoded = percent_decoded(segment, Plus::kPlus);
  if (!decoded) {
    fail("the name of the lock " + decoded.error().message);
    return "";
  }
  if (const auto valid = lock::check_name(*decoded); !valid) fail(valid.error().message);
  return *std::move(decoded);
}

std::string LockParameters::owner() {
  std::string owner = text("owner");
  if (owner.empty()) fail("owner is missing: add owner=ID, with an ID that no other client uses");
  return owner;
}

std::string LockParameters::text(std::string_view name) {
  std::string value = find(name).value_or("");
  if (value.size() <= lock::kTextBytesMax) return value;
  reject(name, std::string(name) + " has " + std::to_string(value.size()) +
                   " bytes: the limit is " + std::to_string(lock::kTextBytesMax));
  return "";
}

std::optional<std::uint64_t> LockParameters::number(std::string_view name, std::uint64_t least,
                                                    std::uint64_t most) {
  const auto value = number_in(find(name), name, least, most);
  if (!value) reject(name, value.error().message);
  return value ? *value : std::nullopt;
}

void LockParameters::reject(std::string_view name, const std::string& message) {
  has_parameter(form_, name) ? fail(message) : reject_field(name, message);
}

void LockParameters::reject_field(std::string_view name, const std::string& message) {
  forgives_fields_ ? forgiven_.add(name) : fail(message);
}

void LockParameters::fail(const std::string& message, Status status) {
  if (!refusal_) refusal_ = bad_request({message}, status);
}

std::string LockParameters::ignored() const {
  IgnoredNames names = forgiven_;
  names.add_unknown(form_, read_);
  for (const auto& [field, value] : fields_) {
    if (std::ranges::find(read_, field) == read_.end()) names.add(field);
  }
  return names.text();
}

}  // namespace ticketd::http
