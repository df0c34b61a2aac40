#include "services/series/checks.h"

#include <string>
#include <variant>

#include "base/escaped.h"
#include "base/text_file.h"
#include "base/utf8.h"
#include "services/series/format.h"

namespace ticketd::series {

namespace {

Status check_text(std::string_view what, std::string_view text, std::size_t bytes_max) {
  if (text.empty() || text.size() > bytes_max) {
    return Error{std::string(what) + " must be 1 to " + std::to_string(bytes_max) +
                 " bytes long, not " + std::to_string(text.size())};
  }
  if (!is_utf8(text)) return Error{std::string(what) + " must be UTF-8"};
  return {};
}

/// Clients remove "." and ".." from a path, so HTTP could never reach such a name.
Status check_segment(std::string_view what, std::string_view text, std::size_t bytes_max) {
  if (text == "." || text == "..") return Error{std::string(what) + " must not be . or .."};
  return check_text(what, text, bytes_max);
}

/// Formats and periods become part of the text that clients print as it is.
Status check_visible(std::string_view what, std::string_view text) {
  if (!has_raw_bytes(text) && hidden_blank_in(text).empty()) return {};
  return Error{std::string(what) + " '" + escaped_with_blanks(text) +
               "' has an invisible character: remove it"};
}

Status check_own(const Declare& declare) {
  const auto& [text, start, max] = declare.definition;
  if (Status valid = check_text("the format", text, kFormatBytesMax); !valid) return valid;
  if (Status valid = check_visible("the format", text); !valid) return valid;
  if (text.starts_with(' ') || text.ends_with(' ')) {
    return Error{"the format must not begin or end with a space"};
  }
  const Result<Format> format = Format::parse(text);
  if (!format) return format.error();
  if (max > kNumberMax) return Error{"max must be at most " + std::to_string(kNumberMax)};
  if (start > max) return Error{"start must be at most " + std::to_string(max)};
  if (format->is_unambiguous(max)) return {};
  return Error{
      "two numbers could print alike in this format: put a character such as - between {period} "
      "and {number}, or pad the number and set a max that fits, such as {number:5} with 99999"};
}

Status check_own(const Void& request) {
  return check_text("the reason", request.reason, kTextBytesMax);
}

Status check_own(const Continue& request) {
  if (request.last <= kNumberMax) return {};
  return Error{"last must be at most " + std::to_string(kNumberMax)};
}

Status check_own(const Correct& request) {
  if (request.last <= kNumberMax && request.instead_of <= kNumberMax) return {};
  return Error{"a number must be at most " + std::to_string(kNumberMax)};
}

Status check_own(const Add& add) {
  for (const Used& used : add.numbers) {
    if (used.reference.empty()) continue;
    if (Status valid = check_reference(used.reference); !valid) return valid;
  }
  return {};
}

Status check_own(const Find& find) {
  for (const std::string& reference : find.references) {
    if (Status valid = check_reference(reference); !valid) return valid;
  }
  return {};
}

template <class Other>
Status check_own(const Other& /*request*/) {
  return {};
}

/// Checks the fields that several kinds of requests have, then the others.
template <class Typed>
Status check_typed(const Typed& request) {
  Status valid;
  if constexpr (requires { request.series; }) {
    valid = check_segment("the name of a series", request.series, kTextBytesMax);
  }
  if constexpr (requires { request.reference; }) {
    if (valid) valid = check_reference(request.reference);
  }
  if constexpr (requires { request.period; }) {
    if (valid && !request.period.empty()) valid = check_period(request.period);
  }
  if constexpr (requires { request.user; }) {
    if (valid && !request.user.empty()) valid = check_text("the user", request.user, kUserBytesMax);
  }
  if constexpr (requires { request.prefix; }) {
    if (valid && !request.prefix.empty()) {
      valid = check_text("prefix", request.prefix, kTextBytesMax);
    }
  }
  if constexpr (requires { request.after; }) {
    if (valid && !request.after.empty()) valid = check_text("after", request.after, kTextBytesMax);
  }
  return valid ? check_own(request) : valid;
}

}  // namespace

Status check_reference(std::string_view reference) {
  return check_segment("a reference", reference, kTextBytesMax);
}

Status check_period(std::string_view label) {
  if (Status valid = check_segment("the period", label, kPeriodBytesMax); !valid) return valid;
  // "2026 " would be a second period next to "2026", with its own number 1.
  if (label.find(' ') != std::string_view::npos) return Error{"the period must not have a space"};
  return check_visible("the period", label);
}

Status check(const Request& request) {
  return std::visit([](const auto& typed) { return check_typed(typed); }, request);
}

}  // namespace ticketd::series
