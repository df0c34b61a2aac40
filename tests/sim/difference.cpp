#include "tests/sim/difference.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/text/format.h"

namespace ticketd::sim {
namespace {

// The structured binding stops compiling when the type gets another field.
#define TICKETD_FIELDS(Type, ...)                                        \
  [[gnu::cold]] void add(const std::string& prefix, const Type& whole) { \
    const auto& [__VA_ARGS__] = whole;                                   \
    add_fields(prefix, #__VA_ARGS__ ", ", __VA_ARGS__);                  \
  }

/// The paths and texts of all fields of a value. The size of a list precedes its elements, so two
/// values have the same paths up to their first difference.
class FieldTexts {
 public:
  template <class Value>
  static std::string compare(const Value& actual, const Value& expected) {
    FieldTexts one, other;
    one.add("", actual);
    other.add("", expected);
    const auto [wrong, right] = std::ranges::mismatch(one.texts_, other.texts_);
    if (wrong == one.texts_.end()) return {};
    return formatted("{} is {}, expected {}", wrong->first.substr(1), wrong->second, right->second);
  }

 private:
  TICKETD_FIELDS(series::Outcome, verdict, message, details, series, periods, documents, more,
                 now_s, paused_s, runs)
  TICKETD_FIELDS(series::Detail, name, value)
  TICKETD_FIELDS(series::Summary, name, definition, counts, last_period, last_text, is_paused,
                 is_paused_by_operator, earlier, closed, closed_until, awaited)
  TICKETD_FIELDS(series::LastNumber, period, number, text)
  TICKETD_FIELDS(series::Definition, format, start, max, restart, has_ordered_dates)
  TICKETD_FIELDS(series::Counts, issued, voids, lost)
  TICKETD_FIELDS(series::Stamp, time_s, user)
  TICKETD_FIELDS(series::Period, label, last, last_text, counts, contents, closed)
  TICKETD_FIELDS(series::Contents, latest_date, has_fingerprints, imported, gaps)
  TICKETD_FIELDS(series::Document, state, reference, period, number, text, recorded, is_recovered,
                 reason, voided, date, fingerprint, is_imported)
  TICKETD_FIELDS(series::NumberRun, period, first, count, date, format, is_new)
  TICKETD_FIELDS(lock::Outcome, verdict, locks, more, index, time_us)
  TICKETD_FIELDS(lock::View, name, number, owner, text, since_ms, expires_us, waiting)
  TICKETD_FIELDS(tree::Outcome, fate, zxid, session, epoch, results, events)
  TICKETD_FIELDS(tree::Verdict, code, path, stat)
  TICKETD_FIELDS(tree::Stat, created, modified, children_changed, created_ms, modified_ms, version,
                 children_version, acl_version, owner, data_bytes, children)
  TICKETD_FIELDS(tree::Event, kind, path, acl)
  TICKETD_FIELDS(tree::AclEntry, permissions, who)
  TICKETD_FIELDS(tree::Identity, scheme, id)
  TICKETD_FIELDS(ticket::QueryResult, found, more, applied_index)
  TICKETD_FIELDS(ticket::Found, sequence, last)

  void add(const std::string& path, const std::string& text) { put(path, '"' + text + '"'); }
  void add(const std::string& path, series::Verdict verdict) { put(path, name_of(verdict)); }
  void add(const std::string& path, series::Date date) {
    put(path, date.is_set() ? date.text() : "unset");
  }
  template <class Number>
  void add(const std::string& path, const Number& number) {
    using Printed = std::conditional_t<std::is_enum_v<Number>, int, Number>;
    put(path, std::to_string(static_cast<Printed>(number)));
  }
  template <class Value>
  void add(const std::string& path, const std::optional<Value>& value) {
    put(path, value ? "set" : "unset");
    if (value) add(path, *value);
  }
  template <class Value>
  void add(const std::string& path, const std::vector<Value>& values) {
    add(path + ".size", values.size());
    for (std::size_t i = 0; i < values.size(); ++i) add(formatted("{}[{}]", path, i), values[i]);
  }
  template <class... Fields>
  void add_fields(const std::string& path, std::string_view names, const Fields&... fields) {
    (add(next_path(path, names), fields), ...);
  }
  static std::string next_path(const std::string& path, std::string_view& names) {
    const std::string name(names.substr(0, names.find(", ")));
    names.remove_prefix(name.size() + 2);
    return path + '.' + name;
  }
  void put(const std::string& path, std::string_view text) { texts_.emplace_back(path, text); }

  std::vector<std::pair<std::string, std::string>> texts_;
};

#undef TICKETD_FIELDS

}  // namespace

std::string difference(const series::Outcome& actual, const series::Outcome& expected) {
  return FieldTexts::compare(actual, expected);
}

std::string difference(const lock::Outcome& actual, const lock::Outcome& expected) {
  return FieldTexts::compare(actual, expected);
}

std::string difference(const lock::View& actual, const lock::View& expected) {
  return FieldTexts::compare(actual, expected);
}

std::string difference(const tree::Outcome& actual, const tree::Outcome& expected) {
  return FieldTexts::compare(actual, expected);
}

std::string difference(const ticket::QueryResult& actual, const ticket::QueryResult& expected) {
  return FieldTexts::compare(actual, expected);
}

}  // namespace ticketd::sim
