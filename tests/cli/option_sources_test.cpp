// Each option may come from the command line, the environment or a file.
#include <doctest/doctest.h>

#include <map>

#include "cli/options/config_file.h"
#include "cli/options/option_table.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

constexpr const char* kFile = "ticketd.conf";

Result<Invocation> parse_with(const std::string& line, std::vector<std::string> environment,
                              const std::string& file) {
  const auto read = [file](const std::string& path) -> Result<std::string> {
    if (path != kFile) return Error{"there is no " + path};
    return file;
  };
  return parse_arguments(split(line), {std::move(environment), read});
}

RunCommand run_with(const std::string& line, const std::vector<std::string>& environment,
                    const std::string& file) {
  CAPTURE(line);
  CAPTURE(file);
  const Result<Invocation> invocation = parse_with(line, environment, file);
  REQUIRE_MESSAGE(invocation.ok(), (invocation.ok() ? "" : invocation.error().message));
  return std::get<RunCommand>(invocation->command);
}

std::string fault_with(const std::string& line, const std::vector<std::string>& environment,
                       const std::string& file) {
  const Result<Invocation> invocation = parse_with(line, environment, file);
  REQUIRE_FALSE(invocation.ok());
  return invocation.error().message;
}

Setting setting_of(const RunCommand& command, const OptionRow& row) {
  for (const Setting& setting : command.settings) {
    if (setting.option == &row) return setting;
  }
  FAIL("there is no such setting");
  return {};
}

/// Returns a valid value of the option that is not its default.
std::string sample(const OptionRow& row) {
  static const std::map<std::string, std::string> kByForm{{"DIR", "some/where"},
                                                          {"FILE", "some.file"},
                                                          {"PATH", "some.sock"},
                                                          {"OWNER", "a:b"},
                                                          {"OCTAL", "600"},
                                                          {"HOST", "localhost"},
                                                          {"PORT", "7777"},
                                                          {"HOST[:PORT]", "a.example"},
                                                          {"HOST:PORT", "a.example:9000"},
                                                          {"ANSWER", "no"},
                                                          {"USER:DIGEST", "super:x="},
                                                          {"TIME", "17s"},
                                                          {"MB", "77"},
                                                          {"MS", "160"},
                                                          {"N", "77"},
                                                          {"MODE", "accept"},
                                                          {"PATTERN", "*.example"},
                                                          {"KEYS", "invoices:*"},
                                                          {"SITE", "http://a.example"}};
  // Use the last choice, because it is never the default.
  if (row.accepts.choices != nullptr && !kByForm.contains(row.value)) {
    return std::string(row.accepts.choices).substr(std::string(row.accepts.choices).rfind(' ') + 1);
  }
  return row.value == nullptr ? "yes" : kByForm.at(row.value);
}

/// Returns the additional configuration lines that the option `name` requires.
std::string others_of(std::string_view name) {
  std::string ports = "redis_port = 7001\nzookeeper_port = 7002\n";
  if (name == "cluster") return ports + "open_access = yes\n";
  if (name == "peer_tls" || name == "access") return ports + "cluster_key = a\n";
  if (name.starts_with("peer_")) return ports + "peer_cert = a\npeer_ca = b\n";
  if (name.starts_with("tls_") || name.starts_with("client_")) return ports + "tls_cert = a\n";
  return ports;
}

TEST_CASE("spaces around the commas of a list option are ignored") {
  const RunCommand run =
      run_with("--config ticketd.conf", {"TICKETD_WEB_PAGES=http://a, https://b"},
               "cluster = a:9000, b:9000\t,c:9000\naccess = a\n"
               "peer_cert = c\npeer_ca = a\npeer_names = *.a.example, b.example\n");
  using List = std::vector<std::string>;
  CHECK(run.node.cluster == List{"a:9000", "b:9000", "c:9000"});
  CHECK(run.node.web_pages == List{"http://a", "https://b"});
  CHECK(run.node.security.peer_names == List{"*.a.example", "b.example"});
  CHECK(
      fault_with("--config ticketd.conf", {}, "cluster = a:9000,, b:9000").contains("empty entry"));
}

TEST_CASE("each node option can be set on the command line, in the environment or in a file") {
  const std::string line = "--config ticketd.conf ";
  std::size_t settings = 0;
  for (const OptionRow& row : kOptions) {
    if (!is_setting(row)) continue;
    ++settings;
    const std::string name = row.name;
    CAPTURE(name);
    const std::string value = sample(row);
    std::string rest = others_of(name);
    const RunCommand plain = run_with(line, {}, rest);
    if (const std::size_t at = rest.find(name + " ="); at != std::string::npos) {
      rest.erase(at, rest.find('\n', at) - at + 1);
    }
    const std::string option = spelled(row) + (row.value == nullptr ? "" : "=" + value);
    const RunCommand typed = run_with(line + option, {}, rest);
    const RunCommand set = run_with(line, {variable_of(row) + "=" + value}, rest);
    const RunCommand written = run_with(line, {}, rest.append(name + " = ").append(value));
    for (const RunCommand& command : {typed, set, written}) {
      CHECK(setting_of(command, row).values == std::vector{value});
      CHECK(command.node == typed.node);
      CHECK(command.daemonize == typed.daemonize);
      CHECK(command.pid_file == typed.pid_file);
      const bool changed = command.node != plain.node || command.daemonize != plain.daemonize ||
                           command.pid_file != plain.pid_file;
      const bool is_for_log =
          row == Option("debug") || row == Option("log_level") || row == Option("log_format");
      CHECK(changed != is_for_log);
    }
    CHECK(setting_of(typed, row).origin == "command line");
    CHECK(setting_of(set, row).origin == variable_of(row));
    CHECK(setting_of(written, row).origin.starts_with("ticketd.conf:"));
  }
  CHECK(settings == run_with("", {}, "").settings.size());
}

TEST_CASE("the log level can be set on the command line, in the environment and in a file") {
  CHECK(parse_with("--log-level error", {}, "")->log.level == LogOptions::Level::kError);
  CHECK(parse_with("-g --log-level error", {}, "")->log.level == LogOptions::Level::kDebug);
  CHECK(parse_with("-g", {}, "")->log.level == LogOptions::Level::kDebug);
  CHECK(parse_with("", {"TICKETD_DEBUG=yes"}, "")->log.level == LogOptions::Level::kDebug);
  CHECK(parse_with("--config ticketd.conf", {}, "debug = yes")->log.level ==
        LogOptions::Level::kDebug);
  CHECK(parse_with("--config ticketd.conf", {}, "debug = no")->log.level ==
        LogOptions::Level::kInfo);
}

TEST_CASE("the command line overrides the environment, which overrides the configuration file") {
  struct Case {
    const char* typed;
    const char* variable;
    const char* line;
    std::uint16_t port;
    bool may_delete;
  };
  // The command line sets the port to 1, the environment to 2, and the file to 3.
  constexpr Case kCases[] = {
      {"", "", "", 9000, false},
      {"", "", "raft_port = 3", 3, false},
      {"", "TICKETD_RAFT_PORT=2", "", 2, false},
      {"", "TICKETD_RAFT_PORT=2", "raft_port = 3", 2, false},
      {"-p 1", "", "", 1, false},
      {"-p 1", "", "raft_port = 3", 1, false},
      {"-p 1", "TICKETD_RAFT_PORT=2", "", 1, false},
      {"-p 1", "TICKETD_RAFT_PORT=2", "raft_port = 3", 1, false},
      {"", "TICKETD_RAFT_PORT=", "raft_port = 3", 3, false},
      {"", "", "allow_delete = yes", 9000, true},
      {"", "TICKETD_ALLOW_DELETE=no", "allow_delete = yes", 9000, false},
      {"--allow-delete", "TICKETD_ALLOW_DELETE=no", "allow_delete = no", 9000, true},
      {"--allow-delete=no", "TICKETD_ALLOW_DELETE=yes", "allow_delete = yes", 9000, false},
      {"-p 1", "TICKETD_ALLOW_DELETE=yes", "raft_port = 3", 1, true},
  };
  for (const Case& each : kCases) {
    const std::string line = std::string(each.typed) + " --config ticketd.conf";
    const RunCommand run = run_with(line, {each.variable}, each.line);
    CHECK(run.node.raft_port == each.port);
    CHECK(run.node.allow_delete == each.may_delete);
  }
}

TEST_CASE("the --config option overrides the variable TICKETD_CONFIG") {
  CHECK(run_with("", {"TICKETD_CONFIG=ticketd.conf"}, "raft_port = 3").node.raft_port == 3);
  CHECK(run_with("--config ticketd.conf", {"TICKETD_CONFIG=x"}, "raft_port = 3").node.raft_port ==
        3);
  CHECK(fault_with("", {"TICKETD_CONFIG=x"}, "") == "TICKETD_CONFIG: there is no x");
  CHECK(fault_with("--config x", {}, "") == "--config: there is no x");
}

TEST_CASE("a path with the syntax of a shell or of another file format is refused") {
  const std::pair<std::string, std::string> cases[] = {
      {"~/a", "only a shell expands"},    {"~", "only a shell expands"},
      {"~web/a", "only a shell expands"}, {"$HOME/a", "contains a variable"},
      {"/a/${B}", "contains a variable"}, {"\"/a\"", "without the quotes"},
      {"'/a", "without the quotes"},      {"\u201c/a\u201d", "without the quotes"},
      {"/a;", "ends with a separator"},   {"/a ; b", "ends with a comment"},
      {"/a // b", "ends with a comment"}, {"= /a", "write one '='"},
      {"/a\u00a0", "invisible"},          {"\u3000/a", "invisible"}};
  for (const OptionRow& row : kOptions) {
    const std::string form = row.value == nullptr ? "" : row.value;
    if (row.scope == Scope::kCommandLine || (form != "DIR" && form != "FILE" && form != "PATH")) {
      continue;
    }
    const std::string name = row.name;
    CAPTURE(name);
    for (const auto& each : cases) {
      CAPTURE(each.first);
      const std::string variable = fault_with("", {variable_of(row) + "=" + each.first}, "");
      CHECK(variable.starts_with(variable_of(row)));
      CHECK(variable.contains(each.second));
      if (!is_setting(row)) continue;
      const std::string file = fault_with("--config ticketd.conf", {}, name + " = " + each.first);
      CHECK(file.starts_with("ticketd.conf:1: "));
      CHECK(file.contains(each.second));
    }
    CHECK(fault_with("next " + spelled(row) + "=~/a", {}, "").contains("shell"));
  }
  for (const std::string value : {"/a\r", "/a\n", " /a", "/a ", "/a # b"}) {
    CHECK(fault_with("", {"TICKETD_PATH=" + value}, "").starts_with("TICKETD_PATH: "));
  }
  CHECK(fault_with("--path ~/a", {}, "").contains("move its data"));
  for (const std::string path : {"./~/a", "/a~", "/a b/c$", "/a;/", "/it's"}) {
    CHECK(run_with("", {"TICKETD_PATH=" + path}, "").node.path == path);
    CHECK(run_with("--config ticketd.conf", {}, "path = " + path).node.path == path);
  }
}

TEST_CASE("a list with another syntax is refused with its line and the cause") {
  const std::pair<std::string, std::string> cases[] = {{"a:1 b:1", "separate entries with commas"},
                                                       {"a:1;b:1", "separate entries with commas"},
                                                       {"a:1 // b", "add nothing after them"},
                                                       {"a:1,b:1,", "empty entry"},
                                                       {"a:1,,b:1", "empty entry"},
                                                       {"[\"a:1\", \"b:1\"]", "quote"},
                                                       {"a:1,\u201cb:1\u201d", "quote"},
                                                       {"a:1,\u00a0b:1", "invisible"},
                                                       {"http://a:1", "not a URL"}};
  for (const auto& each : cases) {
    CAPTURE(each.first);
    const std::string file = fault_with(
        "--config ticketd.conf", {}, "cluster = c:1\ncluster = " + each.first + "\ncluster = d:1");
    CHECK(file.starts_with("ticketd.conf:2: "));
    CHECK(file.contains(each.second));
    CHECK(fault_with("", {"TICKETD_CLUSTER=" + each.first}, "").contains(each.second));
  }
  CHECK(fault_with("", {"TICKETD_PEER_NAMES=*.a *.b"}, "").contains("commas"));
  CHECK(run_with("--open-access", {"TICKETD_CLUSTER=a:1,\n b:1\r\n"}, "").node.cluster ==
        std::vector<std::string>{"a:1", "b:1"});
}

TEST_CASE("client commands also read node options from the environment and a config file") {
  const auto invocation =
      parse_with("status", {"TICKETD_PATH=a", "TICKETD_CONFIG=ticketd.conf"}, "raft_port = 3");
  REQUIRE(invocation.ok());
  const auto& status = std::get<StatusCommand>(invocation->command);
  CHECK(status.target.directory.path == "a");
  CHECK(status.target.raft_port == 3);
}

/// Parses a command line on a machine with an installed service, whose data is in /var/lib/ticketd.
Result<Invocation> parse_beside_service(const std::string& line,
                                        std::vector<std::string> environment = {}) {
  Surroundings surroundings;
  surroundings.environment = std::move(environment);
  surroundings.read_file = [](const std::string& path) -> Result<std::string> {
    return std::string(path == kServiceFile ? "path = /var/lib/ticketd" : "raft_port = 1");
  };
  surroundings.service_file = kServiceFile;
  return parse_arguments(split(line), surroundings);
}

std::string directory_of(const Result<Invocation>& invocation) {
  REQUIRE(invocation.ok());
  return std::visit(
      [](const auto& command) -> std::string {
        if constexpr (requires { command.target.directory; }) return command.target.directory.path;
        if constexpr (requires { command.directory; }) return command.directory.path;
        if constexpr (requires { command.path; }) return command.path;
        if constexpr (requires { command.node.path; }) return command.node.path;
        return {};
      },
      invocation->command);
}

TEST_CASE("commands use the installed service's data directory by default") {
  for (const char* line :
       {"status --check", "next", "get", "list", "upgrade", "transfer 1", "export", "remove 1",
        "import f", "backup f", "drop", "recover --forward 0", "verify",
        "restore f --id 1 --forward 0", "--check-config"}) {
    CAPTURE(line);
    CHECK(directory_of(parse_beside_service(line)) == "/var/lib/ticketd");
  }
  const auto drop = parse_beside_service("drop");
  CHECK(std::get<DropCommand>(drop->command).directory.in_words() ==
        "'/var/lib/ticketd' (/etc/ticketd/ticketd.conf:1)");
}

TEST_CASE("the service's data directory is not used if the arguments select another node") {
  for (const char* line :
       {"", "start --id 1", "join a:1 --id 1", "next --peer a:1", "drop -P store", "next -p 9001",
        "drop --yes", "leave", "status --cluster a:1", "status --config other"}) {
    CAPTURE(line);
    CHECK(directory_of(parse_beside_service(line)) == "store");
  }
  CHECK(directory_of(parse_beside_service("drop", {"TICKETD_PATH=x"})) == "x");
  CHECK(directory_of(parse_beside_service("drop", {"TICKETD_CONFIG=other"})) == "store");
  Surroundings with_store;
  with_store.service_file = kServiceFile;
  with_store.has_default_node = true;
  CHECK(directory_of(parse_arguments({"drop"}, with_store)) == "store");
}

TEST_CASE("the config command names the installed service's file unless it was given a file") {
  const auto text = [](const std::string& line) {
    return std::get<ConfigCommand>(parse_beside_service(line)->command).text;
  };
  const std::string without_service = parsed<ConfigCommand>("config").text;
  REQUIRE(text("config").starts_with(without_service));
  const std::string added = text("config").substr(without_service.size());
  CHECK(added.ends_with("ticketd config --config /etc/ticketd/ticketd.conf\n"));
  CHECK(parse_config(added, "added")->empty());
  CHECK(text("config --config other").find(kServiceFile) == std::string::npos);
}

TEST_CASE("client commands ignore the service's config file if they cannot read the key it names") {
  Surroundings closed;
  closed.service_file = kServiceFile;
  closed.read_file = [](const std::string& path) -> Result<std::string> {
    if (path != kServiceFile) return Error{"closed"};
    return std::string("path = /var/lib/ticketd\ncluster_key = key");
  };
  CHECK(directory_of(parse_arguments({"next"}, closed)) == "store");
  CHECK(directory_of(parse_arguments({"drop"}, closed)) == "/var/lib/ticketd");
}

TEST_CASE("an unreadable service configuration affects only the commands that need it") {
  Surroundings closed;
  closed.service_file = kServiceFile;
  const auto drop = parse_arguments({"drop"}, closed);
  REQUIRE_FALSE(drop.ok());
  CHECK(drop.error().message ==
        "the service's configuration: cannot read files here. Run the command as root (sudo), or "
        "choose another data directory with --path");
  for (const char* line : {"next", "status", "key", "token web", "backup --verify f", "bench"}) {
    CHECK(parse_arguments(split(line), closed).ok());
  }
}

TEST_CASE("command-line-only options are not accepted from the environment or a file") {
  for (const OptionRow& row : kOptions) {
    if (row.scope != Scope::kCommandLine) continue;
    const std::string name = row.name;
    CAPTURE(name);
    const std::string variable = variable_of(row);
    const RunCommand run = run_with("", {variable + "=yes"}, "");
    CHECK(run.ignored == std::vector{variable + " is only allowed on the command line"});
    CHECK(fault_with("--config ticketd.conf", {}, "\n" + name + " = yes") ==
          "ticketd.conf:2: " + name + " is not allowed in a file; use " + spelled(row) +
              " on the command line");
  }
  CHECK(fault_with("--config ticketd.conf", {}, "config = a").contains("is not allowed in a file"));
}

TEST_CASE("unknown variables that start with TICKETD_ are ignored and reported") {
  // The variables that Kubernetes sets for a Service named ticketd-http, and a typo.
  const std::vector<std::string> environment{"PATH=/bin",
                                             "TICKETD=x",
                                             "TICKETD_HTTP_SERVICE_HOST=10.3.1.7",
                                             "TICKETD_HTTP_PORT=tcp://10.3.1.7:8000",
                                             "TICKETD_RAFT_PORT=udp://10.3.1.7:8000",
                                             "TICKETD_RAFT_PRT=1",
                                             "TICKETD_REDIS_PORT="};
  const RunCommand run = run_with("", environment, "");
  CHECK(run.node == run_with("", {}, "").node);
  CHECK(run.ignored == std::vector<std::string>{
                           "TICKETD_HTTP_SERVICE_HOST is not an option",
                           "TICKETD_HTTP_PORT is set by Kubernetes for a Service",
                           "TICKETD_RAFT_PORT is set by Kubernetes for a Service",
                           "TICKETD_RAFT_PRT is not an option; did you mean TICKETD_RAFT_PORT?"});
}

TEST_CASE("the variables of the libraries set no option, and are not reported") {
  const RunCommand run = run_with(
      "", {"TICKETD_NODES=http://a", "TICKETD_RETRY_SECONDS=1", "TICKETD_THROWAWAY=http://a"}, "");
  CHECK(run.node == run_with("", {}, "").node);
  CHECK(run.ignored.empty());
}

TEST_CASE("an invalid value of an option is reported with the place where it was set") {
  CHECK(fault_with("-p x", {}, "").starts_with("--raft-port: must be a whole number"));
  CHECK(fault_with("", {"TICKETD_RAFT_PORT=x"}, "").starts_with("TICKETD_RAFT_PORT: must be"));
  CHECK(fault_with("--config ticketd.conf", {}, "#\nraft_port = x")
            .starts_with("ticketd.conf:2: raft_port: must be"));
  CHECK(fault_with("status", {"TICKETD_DEBUG=1"}, "") ==
        "TICKETD_DEBUG: must be yes or no, not '1'");
  CHECK(fault_with("--allow-delete=maybe", {}, "") ==
        "--allow-delete only accepts yes or no as its value");
  // Overridden values are not validated.
  CHECK(run_with("-p 1", {"TICKETD_RAFT_PORT=x"}, "").node.raft_port == 1);
}

TEST_CASE("--help and --version work with an invalid configuration") {
  CHECK(parse_with("--help --config x", {"TICKETD_DEBUG=1"}, "").ok());
  CHECK(parse_with("--version", {"TICKETD_CONFIG=x"}, "").ok());
}

TEST_CASE("a timeout counts as given, unless a file only repeats its default") {
  const auto is_given = [](const std::string& arguments, const std::string& file) {
    return run_with("--config ticketd.conf" + arguments, {}, file).node.is_election_timeout_given;
  };
  CHECK(is_given(" --election-timeout 500", ""));
  CHECK(is_given("", "election_timeout = 600"));
  CHECK_FALSE(is_given(" --slow-request 100", "election_timeout = 500"));
}

TEST_CASE("the config command prints a valid configuration file with the source of each option") {
  const std::string line = " --config ticketd.conf --redis-port 1 -P a#b";
  const std::vector<std::string> environment{"TICKETD_HTTP_PORT=2", "TICKETD_PORT=tcp://a:1"};
  const std::string file = "raft_port = 3";
  const auto shown = parse_with("config" + line, environment, file);
  REQUIRE(shown.ok());
  const std::string& text = std::get<ConfigCommand>(shown->command).text;
  CHECK(text.contains("\nredis_port = 1                          # command line\n"));
  CHECK(text.contains("\nhttp_port = 2                           # TICKETD_HTTP_PORT\n"));
  CHECK(text.contains("\nraft_port = 3                           # ticketd.conf:1\n"));
  CHECK(text.contains("\nheartbeat = 50                          # default\n"));
  CHECK(text.contains("\n# pid_file = FILE                       # not set\n"));
  CHECK(text.ends_with(
      "# ignored in the environment: TICKETD_PORT is set by Kubernetes for a Service\n"));
  const RunCommand again = run_with("--config ticketd.conf", {}, text);
  CHECK(again.node == run_with(line, environment, file).node);
  CHECK(again.node.path == "a#b");
  // With --check-config, any command prints the same text instead of running.
  const auto checked = parse_with("drop --yes --check-config" + line, environment, file);
  REQUIRE(checked.ok());
  CHECK(std::get<ConfigCommand>(checked->command).text == text);
}

TEST_CASE("a configuration check also reports options that contradict each other") {
  for (const std::string line : {"config", "--check-config", "status --check-config"}) {
    CHECK(fault_with(line + " --config ticketd.conf", {}, "raft_port = 8000") ==
          "--raft-port and --http-port are both 8000");
  }
}

}  // namespace
}  // namespace ticketd::cli
