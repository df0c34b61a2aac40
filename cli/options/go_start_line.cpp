#include "cli/options/go_start_line.h"

#include <tuple>

#include "base/text/format.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

/// The Go server's flags, with their defaults.
std::map<std::string, std::string> go_flags() {
  return {{"id", "1"},  {"saddr", ":11001"}, {"raddr", ":12001"},
          {"join", ""}, {"dir", "data"},     {"durability", "high"}};
}

Result<Address> parse_go_address(const std::string& text, const std::string& empty_host) {
  if (!text.starts_with(':')) return parse_address(text);
  const bool is_ipv6 = empty_host.contains(':');
  return parse_address((is_ipv6 ? "[" + empty_host + "]" : empty_host) + text);
}

/// Returns what an empty host means without --host. The Go server listens on all addresses. We do
/// so only if `raddr` shows that the cluster spans machines.
std::string implied_host(const std::string& raddr) {
  const Result<Address> peer = parse_address(raddr);
  if (!peer) return Option("host")->fallback;
  if (is_loopback(peer->host)) return peer->host;
  return raddr.starts_with('[') ? "::" : "0.0.0.0";
}

}  // namespace

std::optional<GoStartLine> GoStartLine::find(const std::vector<std::string>& arguments) {
  GoStartLine line;
  for (auto at = arguments.begin(); at != arguments.end(); ++at) {
    const std::string& word = *at;
    if (!word.starts_with('-')) return std::nullopt;
    const std::size_t dashes = word.starts_with("--") ? 2 : 1;  // Go accepts both
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals).substr(dashes);
    const bool value_may_follow = equals == std::string::npos && at + 1 != arguments.end();
    if (go_flags().contains(name)) {
      const std::string attached = equals == std::string::npos ? "" : word.substr(equals + 1);
      line.typed_[name] = value_may_follow ? *++at : attached;
      continue;
    }
    line.arguments_.push_back(word);
    const OptionRow* row = dashes == 2 ? find_option(name) : find_option(word.back());
    if (row != nullptr && row->value != nullptr && value_may_follow) {
      line.arguments_.push_back(*++at);
    }
  }
  const auto& typed = line.typed_;
  if (typed.size() == typed.count("id") + typed.count("durability")) return std::nullopt;
  line.arguments_.insert(line.arguments_.begin(), typed.contains("join") ? "join" : "start");
  return line;
}

std::string GoStartLine::flag(const std::string& name) const {
  return (typed_.contains(name) ? typed_ : go_flags()).at(name);
}

Status GoStartLine::translate(Given& given) {
  const Status set = set_options(given);
  if (set) return {};
  return Error{formatted(
      "{}. With this server's own options, the line is `{} --id NUMBER --path DIR --host HOST "
      "--raft-port PEER_PORT --redis-port REDIS_PORT`. See docs/ids/other-servers.md",
      set.error().message, typed_.contains("join") ? "ticketd join HOST:PORT" : "ticketd start")};
}

Status GoStartLine::set_options(Given& given) {
  for (const auto& [name, value] : typed_) {
    if (value.empty()) return Error{formatted("--{} needs a value", name)};
  }
  if (given.has("cluster")) return Error{given.named("cluster") + " does not fit this start line"};
  const std::string id = given.has("id") ? given.all("id").front() : flag("id");
  if (!parse_number(id, 0, UINT64_MAX)) return Error{"--id must be a number, not " + in_quotes(id)};

  const auto host =
      parse_host(given.has("host") ? given.all("host").front() : implied_host(flag("raddr")));
  if (!host) return Error{given.named("host") + ": " + host.error().message};
  const Result<Address> redis = parse_go_address(flag("saddr"), *host);
  if (!redis) return Error{"--saddr: " + redis.error().message};
  const Result<Address> peer = parse_go_address(flag("raddr"), *host);
  if (!peer) return Error{"--raddr: " + peer.error().message};
  if (peer->host != redis->host) {
    // A node that listens on all addresses advertises the host of --raddr.
    if (!is_any_address(*host) || redis->host != *host) {
      return Error{
          formatted("a node listens on one host, but --saddr means {} and --raddr means {}: write "
                    "the same host in both",
                    redis->host, peer->host)};
    }
    if (!given.has("advertise")) given.set("advertise", {peer->host}, {});
  }
  if (typed_.contains("join")) {
    const auto member = parse_go_address(flag("join"), is_any_address(*host) ? "localhost" : *host);
    if (!member) return Error{"--join: " + member.error().message};
    given.argument = to_string(*member);
  }

  if (typed_.contains("dir") || !given.has("path")) parent_ = flag("dir");
  const std::tuple<std::string, Option, std::string> meanings[] = {
      {"id", Option("id"), flag("id")},
      {"dir", Option("path"), flag("dir") + "/" + id},
      {redis->host != *host ? "saddr" : "", Option("host"), redis->host},
      {"saddr", Option("redis_port"), std::to_string(redis->port)},
      {"raddr", Option("raft_port"), std::to_string(peer->port)},
      {"durability", Option("durability"), flag("durability")},
      {"", Option("http_port"), "0"}};
  for (const auto& [name, option, value] : meanings) {
    if (given.has(option) && !typed_.contains(name)) continue;  // a default overrides nothing
    if (given.has(option) && given.origin(option).source == Origin::Source::kCommandLine) {
      return Error{formatted("--{} already sets {}", name, spelled(option))};
    }
    given.set(option, {value}, {});
  }
  return {};
}

void GoStartLine::complete(RunCommand& command, const Given& given) const {
  command.begin.is_go_line = true;
  command.begin.parent = parent_;
  command.begin.advice = formatted(" To join through a member's peer address instead, run `{}`",
                                   SuggestedCommands(given).with_options(
                                       "ticketd join HOST:PORT --id " + given.all("id").front()));
  const bool has_empty_host = flag("saddr").starts_with(':') || flag("raddr").starts_with(':');
  command.next_start =
      has_empty_host ? "an empty host means --host: listening on " + command.node.host : "";
}

}  // namespace ticketd::cli
