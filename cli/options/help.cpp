#include "cli/options/help.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "cli/options/option_table.h"
#include "cli/options/package_files.h"

namespace ticketd::cli {
namespace {

constexpr std::size_t kTextColumn = 32;

/// Appends a line with an option or command and its description.
void append_line(std::string& out, const std::string& typed, const std::string& text) {
  const std::string column(kTextColumn, ' ');
  out += typed + (typed.size() + 1 < kTextColumn ? column.substr(typed.size()) : "\n" + column) +
         wrapped(text, column);
}

void append_option(std::string& out, const OptionRow& row) {
  std::string typed = row.letter != 0 ? std::string("  -") + row.letter + ", " : "      ";
  typed += spelled(row);
  if (row.value != nullptr) {
    typed += std::string(" ") + row.value;
  }
  std::string text = row.text;
  if (row.fallback != nullptr) {
    text += std::string(" [") + row.fallback + "]";
  }
  append_line(out, typed, text);
}

/// Returns true for the options that every command accepts: those for nodes, security and logging.
bool is_shared(const OptionRow& row) { return row.commands == kEveryCommand; }

void append_all_options(std::string& out) {
  std::vector<std::string_view> groups;
  for (const OptionRow& row : kOptions) {
    if (!std::ranges::contains(groups, row.group)) {
      groups.push_back(row.group);
    }
  }
  for (const std::string_view group : groups) {
    out += "\n" + std::string(group) + ":\n";
    for (const OptionRow& row : kOptions) {
      if (row.group == group) append_option(out, row);
    }
  }
}

}  // namespace

std::string command_line(const CommandRow& row) {
  std::string line = "ticketd";
  if (*row.word != 0) {
    line += std::string(" ") + row.word;
  }
  if (*row.argument != 0) {
    line += std::string(" ") + row.argument;
  }
  if ((only(row.name) & Option("id")->commands) != 0) {
    line += " --id ID";
  }
  return line;
}

namespace {

constexpr const char* kOverview =
    R"(Usage: ticketd [COMMAND] [OPTIONS]      Ids, locks and invoice numbers.

Ids, locks and invoices                 Nodes and members
  next       take the next id             (none)    run the node in --path
  timestamp  take the time as an id       start     start a new cluster
  get        print the last id            join      join a cluster
  list       list the named sequences     found     make a cluster from nothing
  export     print all sequences          status    show a node and its cluster
  import     move sequences forward       transfer  make a member the leader
  lock       run a command with a lock    remove    remove a member
  unlock     release anybody's lock       leave     remove and erase this node
  series     number invoices              upgrade   use the newest log format

Tools                                   Data
  key        create a cluster key         backup    back up a running cluster
  token      create a user's token        restore   make a cluster from a backup
  config     print a node's options       recover   make a cluster from one node
  bench      measure a cluster            verify    check a stopped node's data
  copy-tree  copy from ZooKeeper          drop      destroy a node's data
  version    print the version            keep      let a fenced cluster go on
Example:  ticketd start --id 1 -P one    runs a cluster of one node, in ./one
          ticketd next rows              takes an id, in a second terminal
`ticketd help COMMAND` explains a command. `ticketd --help-all` has all options.
)";

constexpr const char* kNotes =
    R"(In long names '-' and '_' are the same. Options may stand before or after the command.
HOST is a name, an IPv4 or an IPv6 address; before a port IPv6 stands in brackets: [::1]:9000.
Times and sizes accept units: 500ms, 1.5s, 10m, 1h30m, 7d; 512M, 10G, 1T (1G is 1024M).
Without a unit, TIME and S are seconds, MS is milliseconds, and MB is megabytes.

A client command asks the members that --peer names; without it the node that runs in --path,
else the members that the data there knows, else those of --cluster, else 127.0.0.1:--raft-port.

Options of a node are also read from the environment (--raft-port is TICKETD_RAFT_PORT) and from the
file that --config names (raft_port = 9001). The command line goes before both, the environment
before the file. `ticketd config` shows what comes from where.

Exit codes: 0 ok, 1 error, 2 wrong usage, 3 this node was removed from its cluster.
`ticketd lock` has its own.

Three nodes on one machine:
  ticketd start --id 1 -P store1
  ticketd join 127.0.0.1:9000 --id 2 -P store2 -p 9001 -t 8001
  ticketd join 127.0.0.1:9000 --id 3 -P store3 -p 9002 -t 8002
  curl -X POST http://127.0.0.1:8000/
  ticketd status
  ticketd leave -P store3
)";

}  // namespace

std::string_view help_notes() { return kNotes; }

std::string help() { return kOverview; }

std::string help_all() {
  std::string out = "ticketd: a cluster that issues ids, locks and invoice numbers.\n\nUsage:\n";
  for (const CommandRow& row : command_rows()) {
    append_line(out, "  " + command_line(row), row.text);
  }
  append_all_options(out);
  out += std::string("\n") + kNotes;
  return out;
}

std::string help(CommandName command) {
  const CommandRow& row = row_of(command);
  std::string out = "Usage: " + command_line(row) + " [options]\n\n" + row.details;
  const char* heading = "\nOptions:\n";
  for (const OptionRow& option : kOptions) {
    if (is_shared(option) || (option.commands & only(command)) == 0) continue;
    out += std::exchange(heading, "");
    append_option(out, option);
  }
  return out +
         "\nEvery command also takes the options of a node, such as --path, --cluster-key and\n"
         "--config: see `ticketd --help-all`.\n";
}

}  // namespace ticketd::cli
