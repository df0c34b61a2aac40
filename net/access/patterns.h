// Sets of sequences or locks, which are specified by names and prefixes.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace ticketd::access {

/// The subject of a request: the name of one sequence or lock, or a prefix of such names.
struct Subject {
  std::string_view name;
  bool is_prefix = false;
};

/// A set of names and prefixes. A lookup takes O(log n) time.
class Patterns {
 public:
  void add_name(std::string name) { names_.insert(std::move(name)); }
  /// Adds all names that start with `prefix`. An empty `prefix` adds all sequences, including
  /// the unnamed one.
  void add_prefix(std::string prefix);

  bool empty() const { return names_.empty() && prefixes_.empty(); }
  /// Returns true if the set contains every name that `subject` refers to.
  bool cover(const Subject& subject) const;
  /// Returns a prefix from this set that starts with `prefix`, or nullopt if there is none. For
  /// example, if the set contains "orders-", then "ord" gives "orders-".
  std::optional<std::string> narrower(std::string_view prefix) const;

 private:
  std::set<std::string, std::less<>> names_;
  /// Invariant: no element is a prefix of another. So a name can only match the last element that
  /// sorts at or before it.
  std::set<std::string, std::less<>> prefixes_;
};

}  // namespace ticketd::access
