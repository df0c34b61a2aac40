// Generates the manual pages in man(7) format.
#include <algorithm>
#include <iterator>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "base/version.h"
#include "cli/options/help.h"
#include "cli/options/option_table.h"
#include "cli/options/package_files.h"

namespace ticketd::cli {
namespace {

constexpr const char* kAbout =
    "ticketd is both the server and its command-line client. A cluster of three or five nodes "
    "agrees on every number that it issues, so no number is issued twice, even if a node fails. "
    "Clients take tickets over HTTP, with the protocols of Redis and ZooKeeper, or with this "
    "program.";

constexpr const char* kSyntax =
    "This file sets the options of a node. To use it, run `ticketd --config FILE` or set the "
    "variable TICKETD_CONFIG to its path. Options have the same long names as on the command "
    "line. Commands for an existing node or cluster read the installed service's file "
    "automatically, unless an option selects another node.\n"
    "\n"
    "Each line is NAME = VALUE, without quotes. A # at the beginning of a line or after a blank "
    "starts a comment. Options that take no value on the command line are set to yes or no. "
    "In names, - "
    "and _ are the same. Unknown names are errors.\n"
    "\n"
    "Times and sizes accept units: 500ms, 1.5s, 10m, 1h30m, 7d; 512M, 10G, 1T (1G is 1024M). "
    "Without a unit, TIME is seconds, MS is milliseconds, and MB is megabytes.\n"
    "\n"
    "Each option can also be set in the environment, as in TICKETD_RAFT_PORT. The command line "
    "takes precedence over the environment, and the environment over the file. `ticketd config` "
    "prints all options with their values, and where each comes from. `ticketd --config FILE "
    "--check-config` checks a file.\n"
    "\n"
    "A node reloads the file on SIGHUP. Options that are marked below take effect immediately. For "
    "other changed options, the log says that the node must be restarted. If the file has an "
    "error, nothing changes.\n";

/// Escapes text so that man prints it literally.
std::string plain(std::string_view text) {
  constexpr std::pair<char, const char*> kSpecial[] = {
      {'\\', "\\e"}, {'-', "\\-"}, {'\'', "\\(aq"}, {'`', "\\(ga"}, {'^', "\\(ha"}, {'~', "\\(ti"}};
  std::string out;
  for (const char c : text) {
    const auto* special = std::find_if(std::begin(kSpecial), std::end(kSpecial),
                                       [&](const auto& pair) { return pair.first == c; });
    out += special == std::end(kSpecial) ? std::string(1, c) : special->second;
  }
  // Escape a dot at the beginning of a line. Otherwise the line would be read as a formatting
  // command.
  return out.starts_with('.') ? "\\&" + out : out;
}

std::string bold(const std::string& text) { return "\\fB" + plain(text) + "\\fR"; }
std::string italic(const std::string& text) { return "\\fI" + plain(text) + "\\fR"; }

/// Formats a text that consists of paragraphs and examples. In the text, the lines of examples are
/// indented.
std::string prose(std::string_view text) {
  std::istringstream lines{std::string(text)};
  std::string out;
  bool example = false;
  bool gap = false;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty()) {
      gap = true;
      continue;
    }
    if (example != line.starts_with("  ")) {
      example = !example;
      out += example ? ".PP\n.RS 4\n.nf\n" : ".fi\n.RE\n.PP\n";
    } else if (gap) {
      out += ".PP\n";
    }
    gap = false;
    out += plain(example ? line.substr(2) : line) + "\n";
  }
  return out + (example ? ".fi\n.RE\n" : "");
}

std::string head(const std::string& name, const std::string& section, const std::string& about) {
  return formatted(".TH {} {} \"\" \"ticketd {}\"\n.nh\n.ad l\n.SH NAME\n{}\n", name, section,
                   version(), about);
}

std::string meaning(const OptionRow& row) {
  std::string text = plain(row.text);
  if (row.fallback != nullptr) text += " [" + plain(row.fallback) + "]";
  return text + "\n";
}

std::string option(const OptionRow& row) {
  std::string out = ".TP\n";
  if (row.letter != 0) out += bold(std::string("-") + row.letter) + ", ";
  out += bold(spelled(row));
  if (row.value != nullptr) out += " " + italic(row.value);
  return out + "\n" + meaning(row);
}

std::string options() {
  std::string out;
  std::vector<std::string_view> groups;
  for (const OptionRow& first : kOptions) {
    if (std::ranges::contains(groups, first.group)) continue;
    groups.emplace_back(first.group);
    out += ".SS " + plain(first.group) + "\n";
    for (const OptionRow& row : kOptions) {
      if (groups.back() == row.group) out += option(row);
    }
  }
  return out;
}

}  // namespace

std::string man_page() {
  std::string out =
      head("TICKETD", "1", "ticketd \\- ids, locks and invoice numbers from a cluster");
  out += ".SH SYNOPSIS\n" + bold("ticketd") + " [" + italic("command") + "] [" + italic("options") +
         "]\n.SH DESCRIPTION\n" + prose(kAbout) + ".SH COMMANDS\n";
  for (const CommandRow& row : command_rows()) {
    out += ".SS " + plain(command_line(row)) + "\n" + prose(row.details);
  }
  out += ".SH OPTIONS\n" + options() + ".SH NOTES\n" + prose(help_notes());
  return out + ".SH SEE ALSO\n" + bold("ticketd.conf") + "(5)\n";
}

std::string config_man_page() {
  std::string out =
      head("TICKETD.CONF", "5", "ticketd.conf \\- options of a ticketd node in a file");
  out += ".SH DESCRIPTION\n" + prose(kSyntax) + ".SH OPTIONS\n";
  for (const OptionRow& row : kOptions) {
    if (!is_setting(row)) continue;
    out += ".TP\n" + bold(row.name) + " = " +
           (row.value == nullptr ? "yes|no" : italic(row.value)) + "\n" + meaning(row);
    if (row.scope == Scope::kReloaded) out += ".br\nA running node applies changes after SIGHUP.\n";
  }
  out += ".SH EXAMPLE\n" +
         prose(
             "  # the first of three nodes\n  path = /var/lib/ticketd\n  host = 0.0.0.0\n"
             "  advertise = tickets-1.example\n  redis_port = 7000\n"
             "  cluster_key = /etc/ticketd/cluster.key\n  access = /etc/ticketd/access\n");
  return out + ".SH SEE ALSO\n" + bold("ticketd") + "(1)\n";
}

}  // namespace ticketd::cli
