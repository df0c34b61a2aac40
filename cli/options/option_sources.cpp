#include "cli/options/option_sources.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/options/config_file.h"
#include "cli/options/option_values.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

constexpr std::string_view kPrefix = "TICKETD_";
constexpr std::string_view kLibraryVariables[] = {"TICKETD_NODES", "TICKETD_RETRY_SECONDS",
                                                  "TICKETD_THROWAWAY"};

/// Returns true if the value looks like one that Kubernetes sets. For example, for a Service named
/// ticketd-http, Kubernetes sets TICKETD_HTTP_PORT=tcp://10.3.1.7:8000.
bool is_of_kubernetes(std::string_view value) {
  return value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://");
}

/// Returns why a variable is ignored, or an empty string if it sets an option.
std::string reason_to_ignore(const OptionRow* row, const std::string& name,
                             const std::string& value) {
  if (is_of_kubernetes(value)) return name + " is set by Kubernetes for a Service";
  if (row == nullptr) {
    const OptionRow* meant = meant_option(name.substr(kPrefix.size()), value, Scope::kEnvironment);
    return formatted("{} is not an option{}", name,
                     meant != nullptr ? formatted("; did you mean {}?", variable_of(*meant)) : "");
  }
  return row->scope == Scope::kCommandLine ? name + " is only allowed on the command line" : "";
}

std::vector<std::string> add_environment(Given& given,
                                         const std::vector<std::string>& environment) {
  std::vector<std::string> ignored;
  for (const std::string& variable : environment) {
    const std::size_t equals = variable.find('=');
    // Ignore empty variables. Scripts and templates use them for missing values.
    if (!variable.starts_with(kPrefix) || equals == std::string::npos ||
        equals + 1 == variable.size()) {
      continue;
    }
    const std::string name = variable.substr(0, equals);
    const std::string value = variable.substr(equals + 1);
    if (std::ranges::count(kLibraryVariables, name) > 0) continue;
    if (name == kTokenVariable) {
      given.token = value;
      continue;
    }
    const auto* found =
        std::find_if(std::begin(kOptions), std::end(kOptions),
                     [&](const OptionRow& row) { return variable_of(row) == name; });
    const OptionRow* row = found == std::end(kOptions) ? nullptr : found;
    std::string reason = reason_to_ignore(row, escaped(name), value);
    if (!reason.empty()) {
      ignored.push_back(std::move(reason));
    } else if (!given.has(*row)) {
      given.set(*row, {value}, {Origin::Source::kEnvironment, name});
    }
  }
  return ignored;
}

/// Returns true if the command should act on the node of the installed service by default. Always
/// false with --yes, so that a script cannot destroy that node by accident.
bool means_service(const Given& given, const Surroundings& surroundings) {
  constexpr Option kTelling[] = {"config", "path", "peer", "raft_port", "cluster", "verify", "yes"};
  const bool checks = given.command == CommandName::kRejoin && given.flag("check_config");
  const bool finds = checks || (kInstalledServiceCommands & only(given.command)) != 0;
  return finds && !surroundings.has_default_node &&
         std::none_of(std::begin(kTelling), std::end(kTelling),
                      [&](Option option) { return given.has(option); });
}

/// Returns true if the service's configuration names a key or certificate that this user cannot
/// read. Client commands then ignore that configuration.
bool is_closed(const Given& file, const Surroundings& surroundings) {
  constexpr Option kKeys[] = {"cluster_key", "peer_cert", "peer_key"};
  return std::any_of(std::begin(kKeys), std::end(kKeys), [&](Option option) {
    return file.has(option) && !surroundings.read_file(file.all(option).front());
  });
}

Status add_file(Given& given, const Surroundings& surroundings) {
  given.service_file = surroundings.service_file;
  const bool is_found = !surroundings.service_file.empty() && means_service(given, surroundings);
  if (!is_found && !given.has("config")) return {};
  const bool may_do_without = is_found && (kClientCommands & only(given.command)) != 0;
  const std::string name = is_found ? surroundings.service_file : given.all("config").front();
  const Result<std::string> text = surroundings.read_file(name);
  if (!text && may_do_without) return {};
  if (!text && is_found) {
    return Error{
        formatted("the service's configuration: {}. Run the command as root (sudo), or choose "
                  "another data directory with --path",
                  text.error().message)};
  }
  if (!text) return Error{given.named("config") + ": " + text.error().message};
  const Result<std::vector<ConfigLine>> lines = parse_config(*text, name);
  if (!lines) return lines.error();
  Given file;
  // An option with several lines has only one origin. Errors must point to the line that is wrong.
  std::set<const OptionRow*> wrong;
  for (const ConfigLine& line : *lines) {
    const OptionRow& row = *line.row;
    Origin origin{Origin::Source::kFile, formatted("{}:{}", name, line.number)};
    if (wrong.contains(&row)) origin = file.origin(row);
    if (row.accepts.repeats) {
      Given alone;
      alone.set(row, {line.value}, origin);
      if (Values(alone).fault()) wrong.insert(&row);
    }
    file.add(row, line.value, std::move(origin));
  }
  if (may_do_without && is_closed(file, surroundings)) return {};
  if (is_found) given.set("config", {name}, {Origin::Source::kService, {}});
  for (const OptionRow& row : kOptions) {
    if (file.has(row) && !given.has(row)) {
      given.set(row, file.all(row), file.origin(row));
    }
  }
  return {};
}

/// Checks the text of the arguments and variables. parse_config() does that for the file.
Status check_texts(const Given& given) {
  for (const OptionRow& row : kOptions) {
    // A list in a variable may have several lines. Its entries are checked when they are parsed.
    if (row.accepts.repeats || !given.has(row)) continue;
    const bool is_variable = given.origin(row).source == Origin::Source::kEnvironment;
    const Status checked = (is_variable ? check_plain : check_tilde)(row, given.all(row).front());
    if (!checked) return Error{given.named(row) + ": " + checked.error().message};
  }
  return {};
}

Status check_switches(const Given& given) {
  for (const OptionRow& row : kOptions) {
    if (row.value != nullptr) continue;
    for (const std::string& value : given.all(row)) {
      if (value != "yes" && value != "no") {
        return Error{formatted("{}: must be yes or no, not '{}'", given.named(row), value)};
      }
    }
  }
  return {};
}

/// A file or a variable also applies to a later start, at which the volume may be missing.
Status check_found(const Given& given) {
  if (!given.permits_founding("found") ||
      given.origin("found").source == Origin::Source::kCommandLine) {
    return {};
  }
  return Error{given.named("found") +
               ": yes is only allowed on the command line, because a node that has lost its data "
               "would repeat all numbers. Remove this setting. For a new cluster, run `ticketd "
               "found` once, or add --found yes to the first start"};
}

/// Returns a time or a size in the form that scripts expect from `ticketd config`: a bare number.
/// A TIME may also be a whole number with one letter. Returns any other value unchanged.
std::string canonical(const OptionRow& row, const std::string& text) {
  const std::string_view form = row.value == nullptr ? "" : row.value;
  if (form == "MS" || form == "MB") {
    const auto number = (form == "MS" ? parse_milliseconds : parse_megabytes)(text, 0, UINT64_MAX);
    if (number) return std::to_string(*number);
  }
  if (form == "TIME" && text.find_first_not_of("0123456789") < text.size() - 1) {
    if (const auto time = parse_duration(text)) return std::to_string(time->count());
  }
  return text;
}

}  // namespace

Result<std::vector<std::string>> add_sources(Given& given, const Surroundings& surroundings) {
  std::vector<std::string> ignored = add_environment(given, surroundings.environment);
  if (Status checked = check_texts(given); !checked) return checked.error();
  if (Status added = add_file(given, surroundings); !added) return added.error();
  if (Status checked = check_switches(given); !checked) return checked.error();
  if (Status checked = check_found(given); !checked) return checked.error();
  return ignored;
}

std::vector<Setting> settings_of(const Given& given) {
  std::vector<Setting> settings;
  for (const OptionRow& row : kOptions) {
    if (!is_setting(row)) continue;
    Setting setting{&row, given.all(row), given.origin(row).place, given.has(row)};
    for (std::string& value : setting.values) value = canonical(row, value);
    if (!setting.given) {
      setting.origin = "default";
      if (row.value == nullptr) setting.values = {"no"};
      if (row.fallback != nullptr) setting.values = {row.fallback};
    }
    settings.push_back(std::move(setting));
  }
  return settings;
}

namespace {

constexpr std::size_t kOriginColumn = 40;

std::string with_origin(std::string line, const std::string& origin) {
  line.resize(std::max(line.size() + 1, kOriginColumn), ' ');
  return line + "# " + origin + "\n";
}

}  // namespace

std::string config_text(const Given& given, const std::vector<std::string>& ignored) {
  std::string text;
  for (const Setting& setting : settings_of(given)) {
    const OptionRow& row = *setting.option;
    if (given.permits_founding(row)) {
      text += with_origin("# --found yes", "command line, for one start only");
      continue;
    }
    for (const std::string& value : setting.values) {
      text += with_origin(config_line(row, value), setting.origin);
    }
    if (setting.values.empty()) {
      text += with_origin(std::string("# ") + row.name + " = " + row.value, "not set");
    }
  }
  for (const std::string& reason : ignored) {
    text += formatted("# ignored in the environment: {}\n", reason);
  }
  if (!given.service_file.empty() && !given.has("config")) {
    text += "# The installed service has its own options. To see them, run:\n";
    text += formatted("#   ticketd config --config {}\n", shell_quoted(given.service_file));
  }
  return text;
}

}  // namespace ticketd::cli
