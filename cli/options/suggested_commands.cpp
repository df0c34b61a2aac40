#include "cli/options/suggested_commands.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/options/given.h"

namespace ticketd::cli {
namespace {

/// Returns true if a suggested command must repeat the option. --path and --config must be repeated
/// even if they come from the environment, because sudo clears the environment.
bool must_be_typed(const Given& given, Option option) {
  if (!given.has(option) || given.permits_founding(option)) return false;
  const Origin::Source source = given.origin(option).source;
  return source == Origin::Source::kCommandLine ||
         (source == Origin::Source::kEnvironment && (option == "path" || option == "config"));
}

/// Returns a prefix for the command that starts the node. If root runs this process and the
/// directory belongs to another user, the node must run as that user.
std::string as_owner(const std::string& directory) {
  struct stat status {};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &status) != 0 || status.st_uid == 0) return "";
  const passwd* owner = ::getpwuid(status.st_uid);
  return owner == nullptr ? "" : formatted("runuser -u {} -- ", owner->pw_name);
}

}  // namespace

SuggestedCommands::SuggestedCommands(const Given& given)
    : service_file_(given.service_file),
      has_list_(given.has("cluster")),
      may_found_(!given.has("found") || given.all("found").front() != "no") {
  for (const OptionRow& row : kOptions) {
    if (!must_be_typed(given, row) || (!is_setting(row) && row != Option("config"))) continue;
    for (const std::string& value : given.all(row)) {
      options_ += " " + spelled(row);
      if (row.value != nullptr) options_ += " " + shell_quoted(value);
      if (row.value == nullptr && value == "no") options_ += "=no";
    }
  }
  if (given.has("config") && given.origin("config").source == Origin::Source::kService) {
    confirmation_ += " --config " + service_file_;
  }
  if (!given.has("path")) return;
  directory_ = given.all("path").front();
  if (given.origin("path").source != Origin::Source::kFile) return;
  const std::string& file = given.all("config").front();
  std::error_code missing;
  is_service_ = file == service_file_ || std::filesystem::equivalent(file, service_file_, missing);
}

std::string SuggestedCommands::start() const {
  return is_service_ ? "systemctl start ticketd" : as_owner(directory_) + with_options("ticketd");
}

std::string SuggestedCommands::for_service() const {
  return is_service_ || service_file_.empty()
             ? ""
             : ". To use the node of the installed service, add --config " + service_file_;
}

std::string SuggestedCommands::stop_first() const {
  return is_service_ ? "stop it first with `systemctl stop ticketd`" : "stop it first";
}

std::string SuggestedCommands::join(const std::string& contact,
                                    const std::string& id_and_flags) const {
  const std::string command = formatted("ticketd join {} --id {}", contact, id_and_flags);
  // Run the command as the service's user. The service could not read files created by root.
  return is_service_ ? formatted("runuser -u ticketd -- {} --config {}", command, service_file_)
                     : with_options(command);
}

std::string SuggestedCommands::beginning() const {
  if (is_service_) {
    return formatted(
        " To let the service create or join a cluster, add this line to {} on every node, with the "
        "addresses of all nodes: cluster = HOST:PORT,HOST:PORT,HOST:PORT. A new cluster then needs "
        "`ticketd found` once",
        service_file_);
  }
  std::string advice;
  if (!service_file_.empty()) {
    advice = " To run the node of the installed service, use `systemctl start ticketd`.";
  }
  // A directory that the user chose may be a volume that is not mounted. A new cluster there would
  // issue the old numbers again, so do not suggest one. `--found no` also rules one out.
  if (!directory_.empty() || !may_found_) return advice;
  // In a clone, the default directory is a folder of sources.
  const bool is_in_clone = ::access("store/CMakeLists.txt", F_OK) == 0;
  return formatted(
      "{} To begin with a new cluster, run `{}{}`. `ticketd --help` lists the commands.", advice,
      with_options("ticketd start --id 1"), is_in_clone ? " --path one" : "");
}

std::string SuggestedCommands::new_cluster(const std::string& address,
                                           const std::vector<std::uint64_t>& others) const {
  std::string text = formatted("Start the node:\n  {}\n", start());
  if (others.empty()) return text;
  text += "If the old cluster may still serve clients, compare both clusters before you go on.\n";
  if (has_list_) {
    return formatted(
        "{}Then start the other nodes. A node joins automatically if it has no data, or if\n"
        "its log says that it must rejoin. On the remaining nodes, destroy the old data first:\n"
        "  {}\n"
        "  {}\n",
        text, with_options("ticketd drop"), start());
  }
  text +=
      "Then start the other nodes. A node joins automatically if its log says that it must "
      "rejoin.\n"
      "Start each remaining node with its command below, plus its usual options:\n";
  for (const std::uint64_t id : others) {
    // Omit this node's options, because the other nodes have their own paths and ports.
    text += "  " +
            (is_service_ ? *this : SuggestedCommands()).join(address, formatted("{} --force", id)) +
            "\n";
  }
  return text +
         (is_service_
              ? formatted("Once a node is a voter, stop it with Ctrl-C and run\n  {}\n", start())
              : "");
}

std::string SuggestedCommands::after_joining() const {
  return is_service_
             ? formatted("to hand this node over to the service, stop this process and run `{}`",
                         start())
             : formatted("from now on, start this node with `{}`", start());
}

std::string SuggestedCommands::after_drop() const {
  return "To let the node join its cluster again:\n  " +
         (has_list_ ? start() : join("HOST:PORT", "ID --replace"));
}

std::string SuggestedCommands::after_leaving() const {
  if (!has_list_) return "";
  return "The node has a --cluster list, so it would rejoin the cluster if it were restarted: " +
         std::string(is_service_ ? "run `systemctl disable ticketd`" : "do not start it");
}

}  // namespace ticketd::cli
