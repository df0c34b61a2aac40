// Structured data for log lines.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace ticketd {

/// Attaches an event to all lines that this thread logs while the object exists. Names and fields
/// of events are a stable interface (docs/operating/monitoring.md). The text of a line may change.
class LogEvent {
 public:
  struct Field {
    std::string_view name;
    std::variant<std::uint64_t, std::string> value;
  };

  /// `name` and the names of the fields must be literals.
  explicit LogEvent(std::string_view name, std::vector<Field> fields = {})
      : name_(name), fields_(std::move(fields)), before_(std::exchange(current_, this)) {}
  ~LogEvent() { current_ = before_; }
  LogEvent(const LogEvent&) = delete;
  LogEvent& operator=(const LogEvent&) = delete;

  /// Returns the current thread's innermost event, or null if there is none.
  static const LogEvent* current() { return current_; }

  std::string_view name() const { return name_; }
  const std::vector<Field>& fields() const { return fields_; }

 private:
  static thread_local const LogEvent* current_;

  const std::string_view name_;
  const std::vector<Field> fields_;
  const LogEvent* const before_;
};

/// Adds the node's id to all log lines from now on. Thread-safe.
void set_logged_node(std::uint64_t id);
std::optional<std::uint64_t> logged_node();

}  // namespace ticketd
