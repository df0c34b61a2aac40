#include "http/routes/parameters.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/utf8.h"
#include "http/answers.h"
#include "http/routes/json_fields.h"
#include "http/target.h"

namespace ticketd::http {

namespace {

/// Maximum length of an unknown name in a message.
constexpr std::size_t kShownNameBytes = 60;

/// Returns the body from its first visible character on.
std::string_view content_of(std::string_view body) {
  if (body.starts_with(kByteOrderMark)) body.remove_prefix(kByteOrderMark.size());
  return body.substr(std::min(body.find_first_not_of(" \t\r\n"), body.size()));
}

std::string shown(std::string_view name) {
  return "'" + escaped(name.substr(0, kShownNameBytes)) + "'";
}

std::string what_it_takes(const Signature& signature) {
  std::string list;
  for (const std::string_view name : signature.names) {
    list.append(list.empty() ? "" : ", ").append(name);
  }
  return "this request takes " + (list.empty() ? "none" : list);
}

/// Returns the field with its name decoded, if that is possible.
std::string readable(const Parameter& field) {
  const Result<std::string> decoded = percent_decoded(field.name, Plus::kSpace);
  std::string text = decoded ? *decoded : std::string(field.name);
  return field.value.empty() ? text : text.append("=").append(field.value);
}

/// Returns the fields of a body in any notation, for find_mention(). Leaves out the fields of JSON
/// that are nested or null.
std::vector<std::string> fields_of(std::string_view body) {
  std::vector<std::string> fields;
  if (auto json = read_json_fields(body)) {
    for (JsonField& field : *json) {
      if (!field.is_null) fields.push_back(std::move(field.name));
    }
  } else {
    while (const auto field = take_parameter(body)) fields.push_back(readable(*field));
  }
  return fields;
}

}  // namespace

[[gnu::noinline]] void Parameters::read(const Request& request, const Signature& signature) {
  decoded_.reserve(signature.names.size());
  read_form(request.query(), signature);
  const std::string_view body = content_of(request.body);
  if (body.empty() || refusal_) return;
  if (!signature.reads_body) {
    check_unread(request, body, signature);
  } else if (body.starts_with('{')) {  // curl calls every body a form, so the content decides
    read_json(body, signature);
  } else if (request.form && is_utf8(body.substr(0, body.find('=')))) {  // not gzip or UTF-16
    read_form(body, signature);
  } else {
    fail(
        "Send the parameters in the query, as a JSON object, or as a form with the Content-Type "
        "application/x-www-form-urlencoded.",
        Status::kUnsupportedMediaType);
  }
}

void Parameters::check_unread(const Request& request, std::string_view body,
                              const Signature& signature) {
  constexpr const char* kOrRename = ". If the field is your own data, rename it";
  for (const std::string& field : fields_of(body)) {
    if (const auto found = find_mention(field, signature.names)) {
      const char* separator = request.target == request.path() ? "?" : "&";
      return fail(
          formatted("{} belongs in the query, not in the body: remove that field, and add "
                    "{}{}=VALUE to the URL{}",
                    *found, separator, *found, kOrRename));
    }
    if (const auto header = find_mention(field, signature.headers)) {
      return fail(formatted("{} belongs in a header, not in the body{}", *header, kOrRename));
    }
  }
}

void Parameters::read_form(std::string_view form, const Signature& signature) {
  while (const auto field = take_parameter(form)) {
    const auto name = std::ranges::find_if(
        signature.names, [&field](std::string_view known) { return field->is(known); });
    if (name == signature.names.end()) {
      add_unknown(readable({field->name, ""}), readable(*field), signature);
    } else if (auto value = percent_decoded(field->value, Plus::kSpace)) {
      add(*name, *std::move(value), signature);
    } else {
      fail(std::string(*name) + " " + value.error().message);
    }
    if (refusal_) return;
  }
}

void Parameters::read_json(std::string_view body, const Signature& signature) {
  const auto fields = read_json_fields(body);
  if (!fields) return fail("the body is not valid JSON: " + fields.error().message);
  has_json_field_ = !fields->empty();
  std::set<std::string_view> seen;  // including those whose value is null
  for (const auto& [given, value, is_null, nested] : *fields) {
    const auto name = std::ranges::find(signature.names, given);
    if (name == signature.names.end()) {
      // A client may send one structure with all requests to a service, and leave some fields null.
      const bool is_related = std::ranges::count(signature.related, given) > 0;
      if (!is_null || (signature.is_strict && !is_related))
        add_unknown(given, (given + ":").append(nested), signature);
    } else if (!seen.insert(*name).second) {
      fail(given + " is given more than once");
    } else if (value) {
      add(*name, *value, signature);
    } else if (!is_null) {
      fail(given + " must be a string, or a whole number without a point or an exponent");
    }
    if (refusal_) return;
  }
}

void Parameters::add(std::string_view name, std::string value, const Signature& signature) {
  if (name == signature.repeatable) return repeated_.push_back(std::move(value));
  if (std::ranges::count(decoded_, name, &Decoded::name) > 0) {
    return fail(std::string(name) + " is given more than once");
  }
  decoded_.push_back({name, std::move(value)});
}

void Parameters::add_unknown(std::string_view name, std::string_view field,
                             const Signature& signature) {
  if (const auto meant = find_mention(field, signature.names)) {
    fail(formatted("unknown parameter {}: write {} exactly so, as a parameter of its own",
                   shown(name), *meant));
  } else if (const auto other = find_mention(field, signature.related)) {
    fail(formatted("remove the parameter {}: {}", *other, what_it_takes(signature)));
  } else if (const auto header = find_mention(field, signature.headers)) {
    fail(std::string(*header) + " belongs in a header, not in the query");
  } else if (signature.is_strict) {
    fail(formatted("unknown parameter {}: {}. Correct or remove it", shown(name),
                   what_it_takes(signature)));
  }
}

std::optional<std::string> Parameters::text(std::string_view name) const {
  const auto found = std::ranges::find(decoded_, name, &Decoded::name);
  return found == decoded_.end() ? std::nullopt : std::optional(found->value);
}

std::optional<std::uint64_t> Parameters::number(std::string_view name, std::uint64_t least,
                                                std::uint64_t most) {
  const auto found = std::ranges::find(decoded_, name, &Decoded::name);
  if (found == decoded_.end()) return std::nullopt;
  const std::optional<std::uint64_t> value = whole_number(found->value);
  if (value && *value >= least && *value <= most) return value;
  fail(formatted("{} must be a whole number from {} to {}", name, least, most));
  return std::nullopt;
}

std::string Parameters::short_text(std::string_view name, std::size_t bytes_max) {
  std::string value = text(name).value_or("");
  if (value.size() <= bytes_max) return value;
  fail(formatted("{} is too long: {} bytes (limit: {})", name, value.size(), bytes_max));
  return "";
}

std::string Parameters::segment(std::string_view encoded, std::string_view what) {
  Result<std::string> decoded = percent_decoded(encoded, Plus::kPlus);
  if (!decoded) fail(std::string(what) + " " + decoded.error().message);
  return decoded ? *std::move(decoded) : "";
}

[[gnu::noinline]] void Parameters::fail(const std::string& message, Status status) {
  if (!refusal_) refusal_ = bad_request({message}, status);
}

}  // namespace ticketd::http
