// The exception for failed checks.
#pragma once

#include <sstream>
#include <stdexcept>
#include <string>

namespace ticketd::sim {

/// An invariant of the cluster does not hold.
class Violation : public std::runtime_error {
 public:
  explicit Violation(const std::string& what) : std::runtime_error(what) {}
};

/// Thrown where store::fatal() would end a real process. This exception counts as a violation
/// unless the test made the disk fail.
class DiskFailed : public Violation {
 public:
  using Violation::Violation;
};

/// Thrown where store::fatal_damage() would restart a real process. This exception counts as a
/// violation unless the test damaged the state table.
class DamageFound : public Violation {
 public:
  using Violation::Violation;
};

template <class... Parts>
[[noreturn, gnu::cold, gnu::noinline]] void fail(const Parts&... parts) {
  std::ostringstream out;
  (out << ... << parts);
  throw Violation(out.str());
}

/// Throws a Violation with the concatenated parts if the condition is false. The parts are
/// formatted only in that case.
template <class... Parts>
void require(bool holds, const Parts&... parts) {
  if (!holds) [[unlikely]] {
    fail(parts...);
  }
}

}  // namespace ticketd::sim
