#include "services/series/checks.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "base/text/composed.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/text_file.h"
#include "base/utf8.h"
#include "services/series/numbering/numbering.h"
#include "services/series/records.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

Status check_text(std::string_view what, std::string_view text, std::size_t bytes_max) {
  if (text.empty() || text.size() > bytes_max) {
    return Error{formatted("{} must be 1 to {} bytes long, not {}", what, bytes_max, text.size())};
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
  return Error{
      formatted("{} '{}' has an invisible character: remove it", what, escaped_with_blanks(text))};
}

Result<Format> checked_format(std::string_view text) {
  if (Status valid = check_text("the format", text, kFormatBytesMax); !valid) return valid.error();
  if (Status valid = check_visible("the format", text); !valid) return valid.error();
  if (text.starts_with(' ') || text.ends_with(' ')) {
    return Error{"the format must not begin or end with a space"};
  }
  return Format::parse(text);
}

Status check_date(Date date) {
  if (!date.is_set() || (date.is_complete() && date.exists())) return {};
  return Error{formatted("the date {} does not exist", date.text())};
}

Status check_own(const Declare& declare) {
  const Definition& definition = declare.definition;
  const Result<Format> format = checked_format(definition.format);
  if (!format) return format.error();
  const std::uint64_t max = definition.max;
  if (max > kNumberMax) return Error{formatted("max must be at most {}", kNumberMax)};
  if (definition.start > max) return Error{formatted("start must be at most {}", max)};
  if (max > format->highest_max()) return Error{std::string(kNumberRunsIntoPeriod)};
  if (declare.omitted.format) return {};
  if (format->has_period()) {
    return declare.names_restart ? Status(Error{std::string(kPeriodExcludesRestart)}) : Status();
  }
  if (declare.names_restart) return check_restart(*format, definition.restart);
  if (!format->has_month_or_day()) return {};
  return Error{
      "a format with {month} or {day} must say when its counter restarts: set restart to never, "
      "yearly, monthly or daily"};
}

Status check_own(const BeginReplacement& request) {
  const Definition& wanted = request.definition;
  const Result<Format> format = Format::parse(wanted.format);
  if (!format) return format.error();
  const bool has_restart = !format->has_period() || wanted.restart != Restart::kNever;
  return check_own(
      Declare{.series = request.series, .definition = wanted, .names_restart = has_restart});
}

Status check_own(const Reformat& reformat) {
  const Result<Format> format = checked_format(reformat.format);
  if (!format) return format.error();
  if (reformat.max <= kNumberMax) return {};
  return Error{formatted("max must be at most {}", kNumberMax)};
}

Status check_own(const Take& take) { return check_date(take.date); }

/// A TakeList has only texts of a valid length and encoding.
Status check_own(const TakeMany& request) {
  if (request.takes.size() == 0) return Error{"the batch is empty: it needs at least one take"};
  for (std::size_t i = 0; const auto& [date, period, end] : request.takes.stretches()) {
    Status valid = check_date(date);
    if (valid && !period.empty()) valid = check_period(period);
    for (; valid && i < end; ++i) {
      const std::string_view reference = request.takes.reference(i);
      if (reference.starts_with('.')) valid = check_reference(reference);
    }
    if (!valid) return valid;
  }
  return {};
}

Status check_own(const CloseUntil& close) {
  return close.date.is_set() ? check_date(close.date) : Error{"the date is missing"};
}

Status check_own(const Close& close) {
  if (close.last > kNumberMax) return Error{formatted("last must be at most {}", kNumberMax)};
  if (close.last || close.period.empty()) return {};
  return Error{"last is missing: give the last number of the period"};
}

Status check_own(const Insert& insert) {
  for (const Document& line : insert.documents) {
    Status valid = check_date(line.date);
    if (valid && !line.reference.empty()) valid = check_reference(line.reference);
    if (valid && !line.fingerprint.empty()) valid = check_fingerprint(line.fingerprint);
    for (const Stamp* stamp : {&line.recorded, &line.voided}) {
      if (valid && !stamp->user.empty()) valid = check_text("the user", stamp->user, kUserBytesMax);
    }
    if (!valid) return valid;
  }
  return {};
}

Status check_own(const Continue& request) {
  if (request.last <= kNumberMax) return {};
  return Error{formatted("last must be at most {}", kNumberMax)};
}

Status check_own(const Correct& request) {
  if (request.last <= kNumberMax && request.instead_of <= kNumberMax) return {};
  return Error{formatted("a number must be at most {}", kNumberMax)};
}

Status check_own(const LegacyInsert& add) {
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
  if constexpr (requires { request.text; }) {
    if (valid) valid = check_text("a number", request.text, kTextBytesMax);
  }
  if constexpr (requires { request.reason; }) {
    if (valid) valid = check_text("the reason", request.reason, kTextBytesMax);
  }
  if constexpr (requires { request.fingerprint; }) {
    if (valid && !request.fingerprint.empty()) valid = check_fingerprint(request.fingerprint);
  }
  if constexpr (requires { request.prefix; }) {
    if (valid && !request.prefix.empty()) {
      valid = check_text("prefix", request.prefix, kTextBytesMax);
    }
  }
  if constexpr (requires { request.after; }) {
    if (valid && !request.after.empty()) valid = check_text("after", request.after, kTextBytesMax);
  }
  if (valid) valid = check_own(request);
  if constexpr (requires { request.highest; }) {
    if (valid && !request.highest.empty()) {
      valid = check_text("highest", request.highest, kTextBytesMax);
    }
  }
  return valid;
}

Result<Restart> parse_restart(std::string_view word) {
  const auto* found = std::ranges::find(kRestartWords, word);
  if (found != kRestartWords.end()) return static_cast<Restart>(found - kRestartWords.begin());
  return Error{"restart must be never, yearly, monthly or daily"};
}

}  // namespace

Status check_reference(std::string_view reference) {
  return check_segment("a reference", reference, kTextBytesMax);
}

Status check_period(std::string_view label) {
  if (Status valid = check_segment("the period", label, kPeriodBytesMax); !valid) return valid;
  // "2026 " would be a second period next to "2026", with its own number 1.
  if (label.contains(' ')) return Error{"the period must not have a space"};
  return check_visible("the period", label);
}

Status check_fingerprint(std::string_view fingerprint) {
  if (is_utf8(fingerprint)) return check_text("a fingerprint", fingerprint, kFingerprintBytesMax);
  return Error{"a fingerprint must be UTF-8: write a hash in hexadecimal digits"};
}

Status check(const Request& request) {
  return std::visit([](const auto& typed) { return check_typed(typed); }, request);
}

[[gnu::flatten]] Result<bool> add_take(TakeList& takes, std::string_view reference, Date date,
                                       std::string_view fingerprint, std::string_view period) {
  Status valid = check_reference(reference);
  if (valid && !fingerprint.empty()) valid = check_fingerprint(fingerprint);
  if (valid && !period.empty()) valid = check_period(period);
  if (!valid) return valid.error();
  return takes.add(
      {link_key(0, reference).rest(), date, PackedFingerprint::of(fingerprint).bytes, period});
}

Error too_large(const TakeList& takes) {
  const std::string limit = takes.size() == TakeList::kTakesMax
                                ? grouped(TakeList::kTakesMax) + " takes"
                                : "1 MiB of references, fingerprints and periods";
  return {
      formatted("a batch may have {}: send the first {} takes, and the others in further batches",
                limit, grouped(takes.size()))};
}

std::vector<std::string> uncomposed_periods(const std::vector<Request>& requests) {
  std::set<std::string> labels;
  const auto add = [&labels](const auto& typed) {
    if constexpr (requires { typed.period; }) {
      if (!is_composed(typed.period)) labels.insert(typed.period);
    } else if constexpr (requires { typed.takes; }) {
      for (const TakeList::Stretch& stretch : typed.takes.stretches()) {
        if (!is_composed(stretch.period)) labels.insert(stretch.period);
      }
    }
  };
  for (const Request& request : requests) std::visit(add, request);
  return {labels.begin(), labels.end()};
}

Result<Declare> declaration(std::string name, const NamedParts& parts) {
  Declare declare{.series = std::move(name),
                  .names_restart = parts.restart.has_value(),
                  .names_dates = parts.dates.has_value()};
  declare.omit({!parts.format, !parts.start, !parts.max});
  const Result<Restart> restart = parse_restart(parts.restart.value_or("never"));
  if (!restart) return restart.error();
  const std::string dates = parts.dates.value_or("any");
  if (dates != "any" && dates != "ordered") return Error{"dates must be ordered or any"};
  const Definition usual;
  declare.definition = {parts.format.value_or(usual.format), parts.start.value_or(usual.start),
                        parts.max.value_or(usual.max), *restart, dates == "ordered"};
  return declare;
}

Result<Reformat> reformatting(std::string name, const NamedParts& parts) {
  if (!parts.format) return Error{"the new format is missing"};
  Reformat reformat{std::move(name), *parts.format, parts.max};
  if (!parts.restart) return reformat;
  const Result<Restart> restart = parse_restart(*parts.restart);
  if (!restart) return restart.error();
  reformat.restart = *restart;
  return reformat;
}

}  // namespace ticketd::series
