#include "cli/daemon/reload.h"

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "cli/console.h"
#include "cli/options/option_table.h"

namespace ticketd::cli {
namespace {

std::string value_of(const Setting& setting) {
  // Hide the digest, because readers of the log could use it to guess the password.
  if (*setting.option == Option("zookeeper_super")) return "(not shown)";
  std::string text;
  for (const std::string& value : setting.values) {
    text += (text.empty() ? "" : ",") + value;
  }
  return text.empty() ? "(none)" : text;
}

}  // namespace

std::vector<Change> changes(const std::vector<Setting>& before, const std::vector<Setting>& now) {
  ENSURE_EQ(before.size(), now.size());
  std::vector<Change> changes;
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (before[i].values != now[i].values) {
      const bool at_once = now[i].option->scope == Scope::kReloaded;
      changes.push_back({before[i], now[i], at_once});
    }
  }
  return changes;
}

Configuration::Configuration(const RunCommand& command, ReadAgain read_again)
    : settings_(command.settings),
      file_(command.config_file),
      ignored_(command.ignored),
      read_again_(std::move(read_again)) {}

void Configuration::log() const {
  std::string given;
  for (const Setting& setting : settings_) {
    if (!setting.given) continue;
    given += (given.empty() ? "" : ", ") + std::string(setting.option->name) + " = " +
             value_of(setting) + " (" + setting.origin + ")";
  }
  if (!given.empty()) {
    const LogEvent event("options");
    logger::info("options: {}", given);
  }
  std::string ignored;
  for (const std::string& reason : ignored_) {
    ignored += (ignored.empty() ? "" : "; ") + reason;
  }
  if (!ignored.empty()) logger::warn("ignored in the environment: {}", ignored);
}

std::optional<server::NodeOptions> Configuration::reload() {
  if (file_.empty()) return std::nullopt;
  std::error_code fault;
  const auto status = std::filesystem::status(file_, fault);
  if (std::filesystem::exists(status) && !std::filesystem::is_regular_file(status)) {
    // A pipe cannot be read twice, and reading it might block.
    logger::info("{} is not a regular file, and cannot be reloaded", file_);
    return std::nullopt;
  }
  const Result<Invocation> read = read_again_();
  if (!read) {
    logger::error("{}; keeping the current options", read.error().message);
    return std::nullopt;
  }
  const auto& command = std::get<RunCommand>(read->command);
  const std::vector<Change> found = changes(settings_, command.settings);
  bool any_at_once = false;
  for (const Change& change : found) {
    const std::string name = change.now.option->name;
    const std::string what = name + " = " + value_of(change.now) + " (" + change.now.origin + ")";
    if (!change.at_once) {
      logger::warn("{}, previously {}: restart the node to apply the change", what,
                   value_of(change.before));
      continue;
    }
    logger::info("{}, previously {}: applied", what, value_of(change.before));
    any_at_once = true;
    for (Setting& setting : settings_) {
      if (setting.option == change.now.option) setting = change.now;
    }
  }
  if (found.empty()) logger::info("reloaded {}: no option has changed", file_);
  if (!any_at_once) return std::nullopt;
  set_log_level(read->log.level);
  return command.node;
}

}  // namespace ticketd::cli
