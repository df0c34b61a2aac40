// Reloads the configuration of a running node after SIGHUP.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/result.h"
#include "cli/options/options.h"

namespace ticketd::cli {

/// Parses the command line again, with the current contents of the configuration file.
using ReadAgain = std::function<Result<Invocation>()>;

/// The configuration of a running node. Not thread-safe.
class Configuration {
 public:
  Configuration(const RunCommand& command, ReadAgain read_again);

  /// Logs the settings that differ from the defaults, and the ignored environment variables.
  void log() const;
  /// Reloads the configuration file, if there is one, logs the changes, and sets the log level.
  /// Returns the node's new options if any of the changes take effect immediately. After an error,
  /// nothing changes.
  std::optional<server::NodeOptions> reload();

 private:
  /// Fails if the running node would be open by accident with these options.
  Status check_protection(const server::NodeOptions& node) const;

  /// The settings with which the node is running.
  std::vector<Setting> settings_;
  const std::string file_;
  const std::vector<std::string> ignored_;
  const ReadAgain read_again_;
  /// The host on which the node listens. A reload does not change it.
  const std::string host_;
  const bool stays_on_loopback_;
  /// True while an access file is in effect, and so the peer port requires TLS.
  bool has_access_file_;
};

}  // namespace ticketd::cli
