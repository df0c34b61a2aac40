// Commands that the output suggests to the operator.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ticketd::cli {

struct Given;

/// Builds the shell commands that ticketd suggests in its messages. Each command includes the
/// options that the user gave. For the node of the installed service, the commands use systemctl
/// and the service's configuration file instead.
class SuggestedCommands {
 public:
  SuggestedCommands() = default;
  explicit SuggestedCommands(const Given& given);

  bool is_service() const { return is_service_; }
  /// Appends the options that select the node, as in "ticketd drop --path store2".
  std::string with_options(const std::string& command) const { return command + options_; }
  std::string start() const;
  /// Returns the options that run the same command on the same node, without a question. With
  /// --yes alone, a command does not find the installed service.
  const std::string& confirmation() const { return confirmation_; }
  /// Advice to append to an error about a directory without a node. May be empty.
  std::string for_service() const;
  /// Advice to append to an error that occurs because the node is running.
  std::string stop_first() const;
  /// Advice on starting a node that has no data yet. If not empty, the text begins with a space.
  std::string beginning() const;
  /// Returns instructions for starting a new cluster with this node at `address`, and for adding
  /// the nodes whose ids are in `others`. Commands are on indented lines.
  std::string new_cluster(const std::string& address,
                          const std::vector<std::uint64_t>& others) const;
  /// Returns advice on how to start the node in the future, now that it has joined.
  std::string after_joining() const;
  /// Returns advice on how to rejoin the cluster after the node's data was destroyed.
  std::string after_drop() const;
  /// Returns advice on how to keep the node from rejoining the cluster that it has left. Empty if
  /// no action is needed.
  std::string after_leaving() const;

 private:
  /// Returns the command with which the node joins the cluster of the member at `contact`.
  std::string join(const std::string& contact, const std::string& id_and_flags) const;

  /// The data directory. Empty if it is the default one.
  std::string directory_;
  /// The options, quoted for a shell. Each begins with a space.
  std::string options_;
  std::string confirmation_ = "--yes";
  /// Configuration file of the installed service. Empty if no service is installed.
  std::string service_file_;
  /// True if the node's configuration file is service_file_.
  bool is_service_ = false;
  /// True if the node has a --cluster list.
  bool has_list_ = false;
  bool may_found_ = true;
};

}  // namespace ticketd::cli
