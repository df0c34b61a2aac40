#include "zookeeper/four_letter_words.h"

#include <sys/resource.h>
#include <sys/utsname.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <set>
#include <system_error>

namespace ticketd::zookeeper {

namespace {

constexpr std::string_view kNotServing =
    "This ZooKeeper instance is not currently serving requests\n";

std::string hex(std::uint64_t number) {
  std::array<char, 20> text{};
  std::snprintf(text.data(), text.size(), "0x%llx", static_cast<unsigned long long>(number));
  return text.data();
}

std::string decimal(double number) {
  std::array<char, 40> text{};
  std::snprintf(text.data(), text.size(), "%.4f", number);
  std::string short_form = text.data();
  short_form.erase(short_form.find_last_not_of('0') + 1);
  if (short_form.back() == '.') short_form.push_back('0');
  return short_form;
}

/// Returns a version that looks like ZooKeeper's, because tools use it to decide which commands to
/// send.
std::string version(const Facts& facts) {
  return "3.8.0-ticketd-" + facts.version + ", built on unknown";
}

std::string short_line(const Facts::Client& client) {
  return " /" + client.address + "[1](queued=" + std::to_string(client.waiting) +
         ",recved=" + std::to_string(client.counters.received) +
         ",sent=" + std::to_string(client.counters.sent) + ")\n";
}

std::string server_lines(const Facts& facts) {
  const Counters& all = facts.counters;
  return "Latency min/avg/max: " + std::to_string(all.latency_min_ms) + "/" +
         decimal(all.latency_average_ms()) + "/" + std::to_string(all.latency_max_ms) +
         "\nReceived: " + std::to_string(all.received) + "\nSent: " + std::to_string(all.sent) +
         "\nConnections: " + std::to_string(facts.connections) +
         "\nOutstanding: " + std::to_string(facts.waiting) + "\nZxid: " + hex(facts.zxid) +
         "\nMode: " + facts.role.mode + "\nNode count: " + std::to_string(facts.nodes) + "\n" +
         // Several requests can share a log entry, so the size of a single proposal is not known.
         (facts.role.mode == "leader" ? "Proposal sizes last/min/max: -1/-1/-1\n" : "");
}

std::string version_line(const Facts& facts) {
  return "Zookeeper version: " + version(facts) + "\n";
}

std::string say_stat(const Facts& facts) {
  std::string text = version_line(facts) + "Clients:\n";
  for (const Facts::Client& client : facts.clients) text += short_line(client);
  return text + "\n" + server_lines(facts);
}

std::string say_monitored(const Facts& facts) {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  std::error_code ignored;
  const auto open_files =
      std::distance(std::filesystem::directory_iterator("/proc/self/fd", ignored), {});
  std::string text = "zk_version\t" + version(facts) + "\n";
  const auto add = [&text](std::string_view name, const std::string& value) {
    text.append("zk_").append(name).append("\t").append(value).append("\n");
  };
  const auto count = [&](std::string_view name, std::uint64_t value) {
    add(name, std::to_string(value));
  };
  add("server_state", facts.role.mode);
  count("max_latency", facts.counters.latency_max_ms);
  count("min_latency", facts.counters.latency_min_ms);
  add("avg_latency", decimal(facts.counters.latency_average_ms()));
  count("packets_received", facts.counters.received);
  count("packets_sent", facts.counters.sent);
  count("num_alive_connections", facts.connections);
  count("outstanding_requests", facts.waiting);
  count("znode_count", facts.nodes);
  count("watch_count", facts.watches);
  count("ephemerals_count", facts.ephemerals);
  count("approximate_data_size", facts.data_bytes);
  count("open_file_descriptor_count", static_cast<std::uint64_t>(open_files));
  count("max_file_descriptor_count", files.rlim_cur);
  count("global_sessions", facts.sessions);
  count("uptime", facts.uptime_ms);
  if (facts.role.mode != "leader") return text;
  count("quorum_size", facts.role.voters);
  count("learners", facts.role.followers);
  count("followers", facts.role.followers);
  count("synced_followers", facts.role.synced);
  count("pending_syncs", 0);
  return text;
}

std::string say_environment(const Facts& facts) {
  utsname system{};
  uname(&system);
  return "Environment:\nzookeeper.version=" + version(facts) + "\nhost.name=" + system.nodename +
         "\nos.name=" + system.sysname + "\nos.arch=" + system.machine +
         "\nos.version=" + system.release + "\n";
}

std::string say_settings(const Facts& facts) {
  std::string text;
  for (const auto& [name, value] : facts.settings)
    text.append(name).append("=").append(value) += '\n';
  return text;
}

std::string say_clients(const Facts& facts) {
  std::string text;
  for (const Facts::Client& client : facts.clients) {
    text += short_line(client);
    text.erase(text.size() - 2);
    text += ",sid=" + hex(client.session) + ",to=" + std::to_string(client.timeout_ms) +
            ",minlat=" + std::to_string(client.counters.latency_min_ms) +
            ",avglat=" + decimal(client.counters.latency_average_ms()) +
            ",maxlat=" + std::to_string(client.counters.latency_max_ms) + ")\n";
  }
  return text + "\n";
}

std::string say_watches(const Facts& facts) {
  return std::to_string(facts.watching_clients) + " connections watching " +
         std::to_string(facts.watched_paths) +
         " paths\nTotal watches:" + std::to_string(facts.watches) + "\n";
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

std::string say_watchers(const Facts& facts, bool by_path) {
  std::map<std::string, std::vector<std::string>> groups;
  for (const auto& [path, session] : facts.watchers) {
    by_path ? groups[path].push_back(hex(session)) : groups[hex(session)].push_back(path);
  }
  return grouped(groups);
}

std::string say_sessions(const Facts& facts) {
  std::string text = "SessionTracker dump:\nGlobal Sessions(" + std::to_string(facts.sessions) +
                     "), of which on this node:\n";
  for (const Facts::Client& client : facts.clients) {
    text += hex(client.session) + "\t" + std::to_string(client.timeout_ms) + "ms\n";
  }
  std::map<std::string, std::vector<std::string>> owners;
  for (const auto& [session, paths] : facts.ephemeral_paths) owners[hex(session) + ":"] = paths;
  return text + "ephemeral nodes dump:\nSessions with Ephemerals (" +
         std::to_string(owners.size()) + "):\n" + grouped(owners) +
         "Ephemeral nodes: " + std::to_string(facts.ephemerals) + "\n";
}

}  // namespace

bool is_four_letter_word(std::string_view word) {
  static const std::set<std::string_view> kWords = {"ruok", "isro", "srvr", "stat", "mntr",
                                                    "envi", "conf", "cons", "wchs", "wchc",
                                                    "wchp", "dump", "srst", "crst", "reqs"};
  return kWords.contains(word);
}

bool is_probe(std::string_view word) { return word == "ruok" || word == "isro"; }

bool needs_clients(std::string_view word) {
  return word == "stat" || word == "cons" || word == "dump" || needs_watchers(word);
}
bool needs_watchers(std::string_view word) { return word == "wchc" || word == "wchp"; }
bool needs_ephemerals(std::string_view word) { return word == "dump"; }

std::string answer_word(std::string_view word, const Facts& facts) {
  if (word == "ruok") return "imok";
  if (word == "isro") return facts.serving ? "rw" : "null";
  if (word == "envi") return say_environment(facts);
  if (word == "conf") return say_settings(facts);
  if (!facts.serving) return std::string(kNotServing);
  if (word == "srvr") return version_line(facts) + server_lines(facts);
  if (word == "stat") return say_stat(facts);
  if (word == "mntr") return say_monitored(facts);
  if (word == "cons") return say_clients(facts);
  if (word == "wchs") return say_watches(facts);
  if (word == "wchc") return say_watchers(facts, false);
  if (word == "wchp") return say_watchers(facts, true);
  if (word == "dump") return say_sessions(facts);
  return decline_word(word);
}

std::string decline_word(std::string_view word) {
  return std::string(word) + " is not executed because it is not in the whitelist.\n";
}

}  // namespace ticketd::zookeeper
