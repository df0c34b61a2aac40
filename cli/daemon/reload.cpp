#include "cli/daemon/reload.h"

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include "base/address.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "cli/console.h"
#include "cli/options/option_table.h"
#include "cli/options/protection.h"
#include "server/security/permissions.h"
#include "server/security/security_check.h"

namespace ticketd::cli {
namespace {

std::string value_of(const Setting& setting) {
  // Hide the digest, because readers of the log could use it to guess the password.
  if (*setting.option == Option("zookeeper_super")) return "(not shown)";
  const std::string text = with_commas(setting.values);
  return text.empty() ? "(none)" : text;
}

std::string setting_text(const Setting& setting) {
  return std::string(setting.option->name) + " = " + value_of(setting) + " (" + setting.origin +
         ")";
}

}  // namespace

Configuration::Configuration(const RunCommand& command, ReadAgain read_again)
    : settings_(command.settings),
      file_(command.config_file),
      ignored_(command.ignored),
      read_again_(std::move(read_again)),
      host_(command.node.host),
      stays_on_loopback_(stays_on_loopback(host_, server::look_up)),
      has_access_file_(!command.node.security.access.empty()) {}

Status Configuration::check_protection(const server::NodeOptions& node) const {
  if (!stays_on_loopback_ && !may_face_network(node.security)) {
    return unprotected(host_, node.security);
  }
  if (has_access_file_ || node.security.access.empty()) return {};
  // A node keeps its old rules and keys while a new file is wrong. Its client ports or its peer
  // port would stay open, although its options say that it is protected.
  if (const auto keys = server::check_security_files(node.security); !keys) return keys.error();
  const auto rules = server::read_access_file(node.security.access);
  return rules ? Status() : rules.error();
}

void Configuration::log() const {
  std::string given;
  for (const Setting& setting : settings_) {
    if (!setting.given) continue;
    given += (given.empty() ? "" : ", ") + setting_text(setting);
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
  const Status usable =
      read ? check_protection(std::get<RunCommand>(read->command).node) : read.error();
  if (!usable) {
    // Further lines are advice for a node that does not run yet.
    const std::string& message = usable.error().message;
    logger::error("{}; keeping the current options", message.substr(0, message.find('\n')));
    return std::nullopt;
  }
  const auto& command = std::get<RunCommand>(read->command);
  ENSURE_EQ(settings_.size(), command.settings.size());
  bool any_changed = false;
  bool any_at_once = false;
  for (std::size_t i = 0; i < settings_.size(); ++i) {
    Setting& running = settings_[i];
    const Setting& now = command.settings[i];
    if (now.values == running.values) continue;
    any_changed = true;
    if (now.option->scope != Scope::kReloaded) {
      logger::warn("{}, previously {}: restart the node to apply the change", setting_text(now),
                   value_of(running));
      continue;
    }
    logger::info("{}, previously {}: applied", setting_text(now), value_of(running));
    any_at_once = true;
    running = now;
  }
  if (!any_changed) logger::info("reloaded {}: no option has changed", file_);
  if (!any_at_once) return std::nullopt;
  has_access_file_ = !command.node.security.access.empty();
  set_log_level(read->log.level);
  return command.node;
}

}  // namespace ticketd::cli
