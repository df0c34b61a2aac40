// Converts the text of options into values.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/options/given.h"
#include "cli/options/option_table.h"
#include "cli/options/values.h"

namespace ticketd::cli {

/// Reads every option that is given, or has a default, into its field. Collects the errors, so
/// callers only have to check for an error at the end.
class Values {
 public:
  explicit Values(const Given& texts);

  const Given& given;
  Fields fields;

  /// Returns the first value as text, or the default, or an empty string.
  std::string text(Option option) const;
  std::uint64_t number(Option option);
  /// Returns the index of the value in the option's choices.
  std::size_t choice(Option option);
  std::chrono::milliseconds timeout() const {
    return std::chrono::milliseconds(fields.node.request_timeout / 1000);
  }
  bool is_json() const { return fields.output == LogOptions::Format::kJson; }

  /// Unwraps `result`. On failure, records the error along with where the option was set, and
  /// returns T{}. A default value must never fail to parse.
  template <class T>
  T parsed(Option option, Result<T> result) {
    if (result) return *std::move(result);
    wrong(given.named(option) + ": " + result.error().message);
    return T{};
  }
  void wrong(std::string message) { faults_.push_back(std::move(message)); }
  /// Returns the first error.
  std::optional<Error> fault() const {
    return faults_.empty() ? std::nullopt : std::optional(Error{faults_.front()});
  }
  const std::vector<std::string>& faults() const { return faults_; }

 private:
  void read(Option option, bool& to);
  void read(Option option, std::string& to);
  void read(Option option, std::vector<std::string>& to);
  void read(Option option, std::uint16_t& to);
  void read(Option option, Address& to);
  void read(Option option, server::Tls& to);
  template <class T>
  void read(Option option, std::optional<T>& to);
  template <class T>
  void read(Option option, T& to);

  std::vector<std::string> faults_;
};

/// Returns true if a value or the command's own rules cause an error whose message begins with
/// `subject`, such as "--count:" (options.cpp).
bool has_fault(const Given& given, const std::string& subject);

/// Sets node options whose defaults depend on other options (options_node.cpp).
void complete_node(Values& values);
/// Checks combinations of node options, after each option was validated.
void check_node(Values& values);
/// Checks the files whose names are given in the options of a node.
void check_files(const Surroundings& surroundings, Values& values);

/// Each of these functions parses the options of one command, in a file options_*.cpp.
BenchCommand bench_command(Values& values);
CopyTreeCommand copy_tree_command(Values& values);
LockCommand lock_command(Values& values, Target target);
UnlockCommand unlock_command(Values& values, Target target);

}  // namespace ticketd::cli
