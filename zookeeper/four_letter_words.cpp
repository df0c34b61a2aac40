#include "zookeeper/four_letter_words.h"

#include <sys/resource.h>
#include <sys/utsname.h>

#include <cstdio>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <system_error>

#include "base/text/format.h"
#include "base/version.h"
#include "zookeeper/server.h"

namespace ticketd::zookeeper {

namespace {

constexpr std::string_view kNotServing =
    "This ZooKeeper instance is not currently serving requests\n";

std::string hex(std::uint64_t number) { return formatted("0x{:x}", number); }

std::string decimal(double number) {
  std::string short_form = formatted("{:.4f}", number);
  short_form.erase(short_form.find_last_not_of('0') + 1);
  if (short_form.back() == '.') short_form.push_back('0');
  return short_form;
}

/// Returns a version that looks like ZooKeeper's, because tools use it to decide which commands to
/// send.
std::string version() {
  return formatted("3.8.0-ticketd-{}, built on unknown", ticketd::version());
}

std::string short_line(const Connection& client) {
  return formatted(" /{}[1](queued={},recved={},sent={})\n", client.address(), client.waiting(),
                   client.counters().received, client.counters().answered);
}

std::size_t outstanding(const Server& server) {
  std::size_t requests = 0;
  server.visit_clients([&](const Connection& client) { requests += client.waiting(); });
  return requests;
}

std::string server_lines(Server& server) {
  const Role role = server.role();
  const Counters& all = server.counters();
  // Several requests can share a log entry, so the size of a single proposal is not known.
  const char* sizes = role.mode == "leader" ? "Proposal sizes last/min/max: -1/-1/-1\n" : "";
  return formatted(
      "Latency min/avg/max: {}/{}/{}\n"
      "Received: {}\n"
      "Sent: {}\n"
      "Connections: {}\n"
      "Outstanding: {}\n"
      "Zxid: {}\n"
      "Mode: {}\n"
      "Node count: {}\n"
      "{}",
      all.latency_min_ms, decimal(all.latency_average_ms()), all.latency_max_ms, all.received,
      all.answered, server.connections(), outstanding(server), hex(server.tree().zxid()), role.mode,
      server.tree().totals().nodes, sizes);
}

std::string version_line() { return formatted("Zookeeper version: {}\n", version()); }

std::string say_stat(Server& server) {
  std::string text = version_line() + "Clients:\n";
  server.visit_clients([&](const Connection& client) { text += short_line(client); });
  return text + "\n" + server_lines(server);
}

std::string say_monitored(Server& server) {
  const Role role = server.role();
  const tree::Totals totals = server.tree().totals();
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  std::error_code ignored;
  const auto open_files =
      std::distance(std::filesystem::directory_iterator("/proc/self/fd", ignored), {});
  std::string text = "zk_version\t" + version() + "\n";
  const auto add = [&text](std::string_view name, const std::string& value) {
    text.append("zk_").append(name).append("\t").append(value).append("\n");
  };
  const auto count = [&](std::string_view name, std::uint64_t value) {
    add(name, std::to_string(value));
  };
  add("server_state", role.mode);
  count("max_latency", server.counters().latency_max_ms);
  count("min_latency", server.counters().latency_min_ms);
  add("avg_latency", decimal(server.counters().latency_average_ms()));
  count("packets_received", server.counters().received);
  count("packets_sent", server.counters().answered);
  count("num_alive_connections", server.connections());
  count("outstanding_requests", outstanding(server));
  count("znode_count", totals.nodes);
  count("watch_count", server.tree().watches().size());
  count("ephemerals_count", totals.ephemerals);
  count("approximate_data_size", totals.data_bytes);
  count("open_file_descriptor_count", static_cast<std::uint64_t>(open_files));
  count("max_file_descriptor_count", files.rlim_cur);
  count("global_sessions", totals.sessions);
  count("uptime", static_cast<std::uint64_t>(server.uptime() / std::chrono::milliseconds(1)));
  if (role.mode != "leader") return text;
  count("quorum_size", role.voters);
  count("learners", role.followers);
  count("followers", role.followers);
  count("synced_followers", role.synced);
  count("pending_syncs", 0);
  return text;
}

std::string say_environment() {
  utsname system{};
  uname(&system);
  return "Environment:\nzookeeper.version=" + version() + "\nhost.name=" + system.nodename +
         "\nos.name=" + system.sysname + "\nos.arch=" + system.machine +
         "\nos.version=" + system.release + "\n";
}

std::string say_settings(Server& server) {
  const tree::Options& limits = server.tree().options();
  return formatted(
      "clientPort={}\n"
      "tickTime={}\n"
      "maxClientCnxns={}\n"
      "minSessionTimeout={}\n"
      "maxSessionTimeout={}\n",
      server.port(), limits.timeout_min_ms / 2, server.options().limits.connections_of_address,
      limits.timeout_min_ms, limits.timeout_max_ms);
}

std::string say_clients(Server& server) {
  std::string text;
  server.visit_clients([&](const Connection& client) {
    text += short_line(client);
    text.erase(text.size() - 2);
    text += formatted(",sid={},to={},minlat={},avglat={},maxlat={})\n", hex(client.session()),
                      client.timeout_ms(), client.counters().latency_min_ms,
                      decimal(client.counters().latency_average_ms()),
                      client.counters().latency_max_ms);
  });
  return text + "\n";
}

std::string say_watches(const tree::Watches& watches) {
  return formatted("{} connections watching {} paths\nTotal watches:{}\n", watches.clients(),
                   watches.paths(), watches.size());
}

/// Formats the groups as text: each heading is followed by its lines, indented with a tab.
std::string grouped(const std::map<std::string, std::vector<std::string>>& groups) {
  std::string text;
  for (const auto& [heading, lines] : groups) {
    text += heading + "\n";
    for (const std::string& line : lines) text += "\t" + line + "\n";
  }
  return text;
}

std::string say_sessions(Server& server, const tree::Reader::Ephemerals& ephemerals) {
  const tree::Totals totals = server.tree().totals();
  std::string text = formatted(
      "SessionTracker dump:\nGlobal Sessions({}), of which on this node:\n", totals.sessions);
  server.visit_clients([&](const Connection& client) {
    text += formatted("{}\t{}ms\n", hex(client.session()), client.timeout_ms());
  });
  std::map<std::string, std::vector<std::string>> owners;
  for (const auto& [session, paths] : ephemerals) owners[hex(session) + ":"] = paths;
  return formatted(
      "{}ephemeral nodes dump:\n"
      "Sessions with Ephemerals ({}):\n"
      "{}Ephemeral nodes: {}\n",
      text, owners.size(), grouped(owners), totals.ephemerals);
}

}  // namespace

bool is_four_letter_word(std::string_view word) {
  static const std::set<std::string_view> kWords = {"ruok", "isro", "srvr", "stat", "mntr",
                                                    "envi", "conf", "cons", "wchs", "wchc",
                                                    "wchp", "dump", "srst", "crst", "reqs"};
  return kWords.contains(word);
}

bool is_probe(std::string_view word) { return word == "ruok" || word == "isro"; }

bool needs_ephemerals(std::string_view word) { return word == "dump"; }

std::string answer_word(std::string_view word, Server& server,
                        const tree::Reader::Ephemerals& ephemerals) {
  if (word == "ruok") return "imok";
  if (word == "isro") return server.tree().is_serving() ? "rw" : "null";
  if (word == "envi") return say_environment();
  if (word == "conf") return say_settings(server);
  if (!server.tree().is_serving()) return std::string(kNotServing);
  if (word == "srvr") return version_line() + server_lines(server);
  if (word == "stat") return say_stat(server);
  if (word == "mntr") return say_monitored(server);
  if (word == "cons") return say_clients(server);
  if (word == "wchs") return say_watches(server.tree().watches());
  if (word == "dump") return say_sessions(server, ephemerals);
  return decline_word(word);
}

bool lists_watches(std::string_view word) { return word == "wchc" || word == "wchp"; }

WatchList::WatchList(std::string_view word, const Server& server)
    : watches_(server.tree().watches()), by_path_(word == "wchp") {
  server.visit_clients(
      [&](const Connection& each) { sessions_[each.number()] = hex(each.session()); });
}

std::optional<std::string> WatchList::step() {
  constexpr std::size_t kWatchesAtOnce = 2'000;
  std::string_view heading;
  const auto add = [&](const std::string& path, const tree::Client& client) {
    const auto session = sessions_.find(client.number());
    if (session == sessions_.end()) return;  // the client came after the command
    if (!by_path_) {
      paths_by_session_[session->second].append("\t").append(path).append("\n");
      return;
    }
    if (std::exchange(heading, path) != path) text_.append(path).append("\n");
    text_.append("\t").append(session->second).append("\n");
  };
  if (auto next = watches_.visit(next_path_, kWatchesAtOnce, add)) {
    next_path_ = *std::move(next);
    return std::nullopt;
  }
  for (const auto& [session, paths] : paths_by_session_) {
    text_.append(session).append("\n").append(paths);
  }
  return std::move(text_);
}

std::string decline_word(std::string_view word) {
  return std::string(word) + " is not executed because it is not in the whitelist.\n";
}

}  // namespace ticketd::zookeeper
