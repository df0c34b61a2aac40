// Translates the start lines of tidwall's ticketd, which is written in Go, into our own options:
//
//   ticketd --id 2 --saddr :11002 --raddr :12002 --join :11001
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/options/given.h"
#include "cli/options/options.h"

namespace ticketd::cli {

/// Parse arguments() in place of the line, call translate() once the environment and the
/// configuration file have been added, and pass the resulting command to complete().
class GoStartLine {
 public:
  /// Returns nullopt unless the line has --saddr, --raddr, --join or --dir, and no command word.
  static std::optional<GoStartLine> find(const std::vector<std::string>& arguments);

  /// `start` or `join`, and the options that need no translation.
  const std::vector<std::string>& arguments() const { return arguments_; }
  Status translate(Given& given);
  void complete(RunCommand& command, const Given& given) const;

 private:
  /// Returns the value of one of the Go server's flags, or its default.
  std::string flag(const std::string& name) const;
  Status set_options(Given& given);

  std::map<std::string, std::string> typed_;
  std::vector<std::string> arguments_;
  /// See server::Begin::parent.
  std::string parent_;
};

}  // namespace ticketd::cli
