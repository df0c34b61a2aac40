#include <unistd.h>

#include <algorithm>
#include <array>
#include <concepts>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "redis/replies/replies.h"
#include "redis/server.h"

namespace ticketd::redis {

namespace {

/// The Redis version whose behavior clients can expect.
constexpr std::string_view kRedisVersion = "7.0.0";

std::string line(std::string_view name, std::string_view value) {
  return std::string(name) + ":" + std::string(value) + "\r\n";
}

template <std::integral Number>
std::string line(std::string_view name, Number value) {
  return line(name, std::string_view(std::to_string(value)));
}

// --- INFO ----------------------------------------------------------------------------------------

std::string server_lines(const Server& server, const NodeView&) {
  return line("redis_version", kRedisVersion) + line("ticketd_version", server.options().version) +
         line("redis_mode", "cluster") + line("process_id", getpid()) +
         line("tcp_port", server.port()) +
         line("uptime_in_seconds", server.uptime() / std::chrono::seconds(1));
}

std::string client_lines(const Server& server, const NodeView&) {
  return line("connected_clients", server.connections()) +
         line("maxclients", server.options().limits.connections);
}

std::string stats_lines(const Server& server, const NodeView&) {
  return line("total_connections_received", server.total_connections()) +
         line("total_commands_processed", server.total_commands());
}

std::string replication_lines(const Server&, const NodeView& view) {
  const Member* self = view.find(view.self);
  const std::string applied = line("master_repl_offset", self != nullptr ? self->applied_index : 0);
  if (view.leader == view.self) {
    const auto replicas = live_replicas(view);
    std::string lines = line("role", "master") + line("connected_slaves", replicas.size());
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      const Replica& replica = replicas[i];
      lines += line(formatted("slave{}", i),
                    formatted("ip={},port={},state=online,offset={}", replica.address.host,
                              replica.address.port, replica.applied_index));
    }
    return lines + applied;
  }
  std::string lines = line("role", "slave");
  const Member* leader = view.leading();
  const auto address = leader != nullptr ? parse_address(leader->redis) : Error{""};
  if (address.ok()) {
    lines += line("master_host", address->host) + line("master_port", address->port);
  }
  return lines + line("master_link_status", leader != nullptr ? "up" : "down") + applied;
}

std::string cluster_lines(const Server&, const NodeView&) {
  return line("cluster_enabled", 1);
}

std::string keyspace_lines(const Server&, const NodeView& view) {
  const std::string& sequences = view.stats.at("sequences");
  return sequences == "0" ? "" : line("db0", "keys=" + sequences + ",expires=0,avg_ttl=0");
}

std::string raft_lines(const Server&, const NodeView& view) {
  std::string lines;
  for (const auto& [name, value] : view.stats) {
    lines += line("raft_" + name, value);
  }
  return lines;
}

struct Section {
  std::string_view name;
  std::string (*lines)(const Server& server, const NodeView& view);
};

constexpr Section kSections[] = {
    {"Server", server_lines},           {"Clients", client_lines},  {"Stats", stats_lines},
    {"Replication", replication_lines}, {"Cluster", cluster_lines}, {"Raft", raft_lines},
    {"Keyspace", keyspace_lines},
};

bool is_asked(const Section& section, Arguments arguments) {
  return arguments.size() == 1 ||
         std::any_of(arguments.begin() + 1, arguments.end(), [&](std::string_view argument) {
           const std::string asked = in_lower_case(argument);
           return asked == in_lower_case(section.name) || asked == "all" || asked == "default" ||
                  asked == "everything";
         });
}

// --- COMMAND -------------------------------------------------------------------------------------

std::vector<std::string_view> words(std::string_view text) {
  std::vector<std::string_view> result;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    result.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return result;
}

/// Writes the fields that Redis 7 returns: name, arity (negative for a minimum), flags, positions
/// of the first and last key, step between keys, ACL categories, tips, key specifications,
/// subcommands.
void reply_command_info(const Command& command, ReplyWriter& reply) {
  const auto least = static_cast<std::int64_t>(command.least);
  const bool in_pairs = command.keys == Command::Keys::kPairs;
  const bool to_the_end = in_pairs || command.keys == Command::Keys::kAll;
  const std::int64_t first_key = to_the_end || command.keys == Command::Keys::kFirst ? 1 : 0;
  reply.array(10);
  reply.bulk(in_lower_case(command.name));
  reply.integer(command.least == command.most ? least : -least);
  const auto flags = words(command.flags);
  reply.set(flags.size());
  for (const std::string_view flag : flags) {
    reply.simple(flag);
  }
  reply.integer(first_key);
  reply.integer(to_the_end ? -1 : first_key);
  reply.integer(in_pairs ? 2 : first_key);
  reply.set(0);
  reply.array(0);
  reply.array(0);
  reply.array(0);
}

void reply_command_infos(Arguments names, ReplyWriter& reply) {
  reply.array(names.size());
  for (const std::string_view name : names) {
    const Command* command = find_command(name);
    command == nullptr ? reply.null() : reply_command_info(*command, reply);
  }
}

void reply_all_commands(ReplyWriter& reply) {
  reply.array(commands().size());
  for (const Command& command : commands()) {
    reply_command_info(command, reply);
  }
}

void reply_command_names(ReplyWriter& reply) {
  reply.array(commands().size());
  for (const Command& command : commands()) {
    reply.bulk(in_lower_case(command.name));
  }
}

/// Replies with the keys of a command. `arguments` is that command, including its name.
void reply_keys_of(Arguments arguments, ReplyWriter& reply) {
  const Command* command = arguments.empty() ? nullptr : find_command(arguments[0]);
  if (command == nullptr) {
    return reply.error("ERR Invalid command specified");
  }
  if (!accepts_count(*command, arguments)) {
    return reply.error("ERR Invalid number of arguments specified for command");
  }
  const KeyList keys = keys_of(*command, arguments);
  if (keys.empty()) {
    return reply.error("ERR The command has no key arguments");
  }
  reply.array(keys.size());
  for (const std::string_view key : keys) {
    reply.bulk(key);
  }
}

// --- CONFIG --------------------------------------------------------------------------------------

struct Setting {
  std::string name;
  std::string value;
};

/// The settings that some programs, such as redis-benchmark, request before they start.
std::array<Setting, 4> settings(const Options& options) {
  return {{{"appendonly", "yes"},
           {"databases", "1"},
           {"maxclients", std::to_string(options.limits.connections)},
           {"save", ""}}};
}

}  // namespace

void reply_info(Arguments arguments, const Server& server, ReplyWriter& reply) {
  const NodeView view = server.operations().view();
  std::string text;
  for (const Section& section : kSections) {
    if (is_asked(section, arguments)) {
      text.append(text.empty() ? "" : "\r\n").append("# ").append(section.name).append("\r\n");
      text.append(section.lines(server, view));
    }
  }
  reply.text(text);
}

void reply_config(Arguments arguments, const Server& server, ReplyWriter& reply) {
  if (!equals_ignoring_case(arguments[1], "GET")) {
    return reply.error(unknown_subcommand(arguments[1]));
  }
  if (arguments.size() < 3) {
    return reply.error(kWrongArguments);
  }
  std::vector<Setting> asked;
  for (const Setting& setting : settings(server.options())) {
    if (std::any_of(arguments.begin() + 2, arguments.end(), [&](std::string_view pattern) {
          return pattern == "*" || in_lower_case(pattern) == setting.name;
        })) {
      asked.push_back(setting);
    }
  }
  reply.map(asked.size());
  for (const Setting& setting : asked) {
    reply.bulk(setting.name);
    reply.bulk(setting.value);
  }
}

void reply_command(Arguments arguments, ReplyWriter& reply) {
  if (arguments.size() == 1) {
    return reply_all_commands(reply);
  }
  const Arguments rest = arguments.subspan(2);
  const auto is = [&](std::string_view name) { return equals_ignoring_case(arguments[1], name); };
  if (is("COUNT") && rest.empty()) {
    reply.integer(static_cast<std::int64_t>(commands().size()));
  } else if (is("INFO")) {
    rest.empty() ? reply_all_commands(reply) : reply_command_infos(rest, reply);
  } else if (is("LIST") && rest.empty()) {
    reply_command_names(reply);
  } else if (is("DOCS")) {
    reply.map(0);
  } else if (is("GETKEYS") && !rest.empty()) {
    reply_keys_of(rest, reply);
  } else if (is("COUNT") || is("LIST") || is("GETKEYS")) {
    reply.error(kWrongArguments);
  } else {
    reply.error(unknown_subcommand(arguments[1]));
  }
}

}  // namespace ticketd::redis
