// Options that a running node reloads.
#include "cli/daemon/reload.h"

#include <doctest/doctest.h>
#include <spdlog/spdlog.h>

#include <fstream>
#include <utility>

#include "cli/console.h"
#include "net/tls/cluster_key.h"
#include "tests/cli/captured.h"

namespace ticketd::cli {
namespace {

/// A node that was started with -p 9001 and a configuration file, which then changes.
class Running {
 public:
  explicit Running(std::string file)
      : file_(std::move(file)),
        configuration_(std::get<RunCommand>(parse()->command), [this] { return parse(); }) {}

  /// Changes and reloads the file. Returns the new options, or nullopt if they stay the same.
  std::optional<server::NodeOptions> change(std::string file) {
    file_ = std::move(file);
    std::optional<server::NodeOptions> options;
    const Answer answer = captured([&] {
      set_up_log({});
      options = configuration_.reload();
      return 0;
    });
    log = answer.err;
    return options;
  }

  std::string log;

 private:
  Result<Invocation> parse() const {
    return parse_arguments({"--config", "no/such/file", "-p", "9001"},
                           {{}, [this](const std::string&) { return Result(file_); }});
  }

  std::string file_;
  Configuration configuration_;
};

TEST_CASE("a reload applies the options that a running node can change, and logs them") {
  Running node("idempotency_age = 1m\n");
  const auto options = node.change("idempotency_age = 2m\nidempotency_keys = 5\n");
  REQUIRE(options);
  CHECK(options->idempotency_age == 120'000'000);
  CHECK(options->idempotency_keys == 5);
  CHECK(contains(node.log, "idempotency_age = 2m (no/such/file:1), previously 1m: applied"));
  CHECK(contains(node.log, "idempotency_keys = 5 (no/such/file:2), previously 2000000: applied"));
  CHECK_FALSE(node.change("idempotency_age = 2m\nidempotency_keys = 5\n"));
  CHECK(contains(node.log, "no option has changed"));
}

TEST_CASE("a reload changes the log level") {
  Running node("");
  node.change("debug = yes");
  CHECK(spdlog::default_logger()->level() == spdlog::level::debug);
  node.change("log_level = error");
  CHECK(spdlog::default_logger()->level() == spdlog::level::err);
  node.change("");
  CHECK(spdlog::default_logger()->level() == spdlog::level::info);
}

TEST_CASE("every reload logs the changed options that need a restart") {
  Running node("");
  for (int i = 0; i < 2; ++i) {
    CHECK_FALSE(node.change("http_port = 1\n"));
    CHECK(contains(
        node.log,
        "http_port = 1 (no/such/file:1), previously 8000: restart the node to apply the change"));
  }
  // The command line takes precedence over the file, so nothing changes.
  CHECK_FALSE(node.change("raft_port = 1\n"));
  CHECK(contains(node.log, "no option has changed"));
}

TEST_CASE("a reload ignores a configuration file that contains an error") {
  Running node("");
  for (const char* file :
       {"idempotency_keys = 5\nhttp_prt = 1", "idempotency_keys = 5\nhttp_port = x",
        "idempotency_keys = 5\nhttp_port = 9001"}) {
    CHECK_FALSE(node.change(file));
    CHECK(contains(node.log, "keeping the current options"));
  }
  CHECK(node.change("idempotency_keys = 5"));
}

TEST_CASE("a reload cannot open a node that listens beyond loopback by accident") {
  const std::string host = "host = 192.0.2.1\n";
  const std::string key = "cluster_key = k\n";
  const std::string access = "access = a\n";
  Running node(host + key + access);
  // The node listens where it has started, even if the file names another host.
  for (const std::string& now : {host, std::string("host = 127.0.0.1\n"), std::string()}) {
    for (const std::string& security :
         {key, access, key + access + "peer_tls = prefer\n", std::string()}) {
      CHECK_FALSE(node.change(now + security));
      const bool fails_on_loopback_too = now != host && security.contains(access);
      CHECK(contains(node.log, fails_on_loopback_too
                                   ? "an access file needs"
                                   : "the host 192.0.2.1 is not a loopback address"));
      CHECK(contains(node.log, "; keeping the current options"));
    }
  }
  CHECK(node.change(host + "open_access = yes\n"));
}

TEST_CASE("a reload on loopback needs no protection, unless the next start would") {
  Running node("cluster_key = k\naccess = a\n");
  CHECK_FALSE(node.change("host = 192.0.2.1\n"));
  CHECK(contains(node.log, "keeping the current options"));
  CHECK(node.change(""));
}

TEST_CASE("a reload on loopback never leaves an access file with a peer port in plain text") {
  const TemporaryDirectory directory;
  std::ofstream(directory / "key") << tls::new_cluster_key();
  std::ofstream(directory / "access") << "* - take\n";
  const std::string key = "cluster_key = " + directory / "key" + "\n";
  const std::string lost_key = "cluster_key = no/such/key\n";
  const std::string access = "access = " + directory / "access" + "\n";
  Running node("");
  CHECK_FALSE(node.change(access));
  CHECK(contains(node.log, "an access file needs a cluster key"));
  CHECK_FALSE(node.change(lost_key + access));
  // This reload changes the options, but the port stays in plain text until the key can be read.
  CHECK(node.change(lost_key));
  CHECK_FALSE(node.change(lost_key + access));
  CHECK(contains(node.log, "cannot read the cluster key no/such/key"));
  CHECK(node.change(key + access));
  CHECK_FALSE(node.change(access));
  CHECK_FALSE(node.change(key + access + "peer_tls = prefer\n"));
  CHECK(contains(node.log, "an access file needs `peer_tls = require`"));
  CHECK(node.change(key + "peer_tls = prefer\n"));
}

TEST_CASE("a reload does not call an open node closed while it cannot read the new files") {
  Running node("host = 192.0.2.1\nopen_access = yes\n");
  CHECK_FALSE(node.change("host = 192.0.2.1\ncluster_key = no/such/key\naccess = a\n"));
  CHECK(contains(node.log, "no/such/key"));
  CHECK_FALSE(contains(node.log, "applied"));
}

TEST_CASE("after any series of reloads, an open node is closed only by files that it can use") {
  const TemporaryDirectory directory;
  std::ofstream(directory / "key") << tls::new_cluster_key();
  std::ofstream(directory / "access") << "* - take\n";
  std::ofstream(directory / "wrong") << "wrong\n";
  const auto closed_by = [&](const std::string& key, const std::string& access) {
    return "cluster_key = " + directory / key + "\naccess = " + directory / access + "\n";
  };
  const std::string open = "open_access = yes\n";
  const std::string closed = closed_by("key", "access");
  const std::string unprotected;
  const std::vector<std::string> files = {open, closed, unprotected, closed_by("wrong", "access"),
                                          closed_by("key", "wrong")};
  const std::string host = "host = 192.0.2.1\n";
  const std::size_t count = files.size();
  for (const std::string& first : {open, closed}) {
    for (std::size_t series = 0; series < count * count * count; ++series) {
      Running node(host + first);
      bool is_open = first == open;
      std::string history = first;
      for (const std::size_t place : {std::size_t{1}, count, count * count}) {
        const std::string& file = files[series / place % count];
        history += "then:\n" + file;
        CAPTURE(history);
        // A closed node accepts the name of a wrong file, because it keeps its rules and keys.
        const bool applies = file == open || file == closed || (file != unprotected && !is_open);
        std::string changed = host + file;
        changed += "idempotency_keys = " + std::to_string(place);  // so that something changes
        REQUIRE(node.change(changed).has_value() == applies);
        if (applies) is_open = file == open;
      }
    }
  }
}

TEST_CASE("a reload does not log the digest of the ZooKeeper super user") {
  Running node("zookeeper_port = 1\nzookeeper_super = super:old\n");
  node.change("zookeeper_port = 1\nzookeeper_super = super:new\n");
  CHECK(contains(node.log, "zookeeper_super = (not shown)"));
  CHECK_FALSE(contains(node.log, "super:"));
}

TEST_CASE("a node without a configuration file has nothing to reload") {
  const auto parsed = parse_arguments({});
  REQUIRE(parsed.ok());
  Configuration configuration(std::get<RunCommand>(parsed->command), []() -> Result<Invocation> {
    FAIL("nothing must be read");
    return Error{};
  });
  CHECK_FALSE(configuration.reload());
}

}  // namespace
}  // namespace ticketd::cli
