// The options of a node.
#include <doctest/doctest.h>

#include "cli/options/values.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("ticketd without arguments restarts the existing node with the default options") {
  const auto run = parsed<RunCommand>("");
  const server::NodeOptions defaults;
  CHECK(run.begin.how == server::Begin::How::kRejoin);
  CHECK(run.node.path == "store");
  CHECK(run.node.host == "127.0.0.1");
  CHECK(run.node.advertise.empty());
  CHECK_FALSE(run.node.advertise_peer);
  CHECK_FALSE(run.node.advertise_http);
  CHECK_FALSE(run.node.advertise_redis);
  CHECK(run.node.http_idle_time == defaults.http_idle_time);
  CHECK(run.node.redis_idle_time == defaults.redis_idle_time);
  CHECK(run.node.raft_port == 9000);
  CHECK(run.node.http_port == 8000);
  CHECK(run.node.map_bytes == 1000ull << 20);
  CHECK(run.node.election_timeout == defaults.election_timeout);
  CHECK(run.node.heartbeat == defaults.heartbeat);
  CHECK(run.node.request_timeout == defaults.request_timeout);
  CHECK(run.node.redirect == http::RedirectMode::k301);
  CHECK(run.node.redirect_sequences == http::RedirectMode::kProxy);
  CHECK(run.node.idempotency_age == defaults.idempotency_age);
  CHECK(run.node.idempotency_keys == defaults.idempotency_keys);
  CHECK_FALSE(run.node.allow_delete);
  CHECK_FALSE(run.node.redis_port);
  CHECK_FALSE(run.node.redis_admin);
  CHECK_FALSE(run.daemonize);
  CHECK(run.pid_file.empty());
}

TEST_CASE("the limits of ZooKeeper session timeouts must be consistent") {
  const auto usual = parsed<RunCommand>("").node;
  CHECK(usual.zookeeper_timeout_min == std::chrono::seconds(4));
  CHECK(usual.zookeeper_timeout_max == std::chrono::seconds(40));
  CHECK_FALSE(usual.zookeeper_connections_of_address);
  const auto node = parsed<RunCommand>(
                        "--zookeeper-min-timeout 10 --zookeeper-max-timeout 2m "
                        "--zookeeper-client-connections 0")
                        .node;
  CHECK(node.zookeeper_timeout_min == std::chrono::seconds(10));
  CHECK(node.zookeeper_timeout_max == std::chrono::minutes(2));
  CHECK(node.zookeeper_connections_of_address == 0u);
  for (const char* wrong : {"--zookeeper-min-timeout 1s", "--zookeeper-min-timeout 41s",
                            "--zookeeper-max-timeout 2h", "--zookeeper-client-connections 10001"}) {
    CHECK(fault(wrong).find("--zookeeper-") != std::string::npos);
  }
}

TEST_CASE("the start command accepts every node option in its long form") {
  const auto run = parsed<RunCommand>(
      "start --daemonize --id 7 --path p --host localhost --raft_port 1 --http_port 2 --db_size 10 "
      "--pid_file f --debug --advertise ::1 --election_timeout 1000 --heartbeat 300 "
      "--request_timeout 60000 --redirect proxy --force --idempotency_age 90m "
      "--idempotency_keys 100000000 --allow_delete --redis_port 3 --redis_admin "
      "--web_pages http://a --web_pages https://b");
  CHECK(run.begin.how == server::Begin::How::kStart);
  CHECK(run.begin.node == raft::NodeId(7));
  CHECK(run.begin.force);
  CHECK(run.daemonize);
  CHECK(run.pid_file == "f");
  CHECK(run.node.path == "p");
  CHECK(run.node.host == "localhost");
  CHECK(run.node.advertise == "::1");
  CHECK(run.node.raft_port == 1);
  CHECK(run.node.http_port == 2);
  CHECK(run.node.map_bytes == 10u << 20);
  CHECK(run.node.election_timeout == 1'000'000);
  CHECK(run.node.heartbeat == 300'000);
  CHECK(run.node.request_timeout == 60'000'000);
  CHECK(run.node.redirect == http::RedirectMode::kProxy);
  CHECK(run.node.redirect_sequences == http::RedirectMode::kProxy);
  CHECK(run.node.idempotency_age == 5'400'000'000);
  CHECK(run.node.idempotency_keys == 100'000'000);
  CHECK(run.node.allow_delete);
  CHECK(run.node.redis_port == 3);
  CHECK(run.node.redis_admin);
  CHECK(run.node.web_pages == std::vector<std::string>{"http://a", "https://b"});
}

TEST_CASE("the address of a web site is normalized to the form that browsers send") {
  for (const std::string site :
       {"http://shop.example", "https://shop.example:8443", "http://[::1]:8000", "http://10.0.0.1"}) {
    CHECK(parse_site(site).value() == site);
    CHECK(parse_site(site + "/").value() == site);
  }
  CHECK(parse_site("HTTP://Shop.example").value() == "http://shop.example");
  for (const char* wrong : {"", "/", "shop.example", "http://", "http://a/b", "ftp://a", "null",
                            "http://a:80", "https://a:443", "http://a b", "http://u@a", "*"}) {
    CHECK_FALSE(parse_site(wrong).ok());
  }
}

TEST_CASE("the --redirect option applies to both named sequences and the unnamed sequence") {
  const auto run = parsed<RunCommand>("--redirect 308");
  CHECK(run.node.redirect == http::RedirectMode::k308);
  CHECK(run.node.redirect_sequences == http::RedirectMode::k308);
}

TEST_CASE("a duration is in seconds unless it has a suffix for another unit") {
  const auto age = [](const std::string& text) {
    return parsed<RunCommand>("--idempotency-age " + text).node.idempotency_age / 1'000'000;
  };
  CHECK(age("1") == 1);
  CHECK(age("90") == 90);
  CHECK(age("90s") == 90);
  CHECK(age("2m") == 120);
  CHECK(age("3h") == 10'800);
  CHECK(age("3650d") == 315'360'000);
  CHECK(age("315360000") == 315'360'000);
}

TEST_CASE("an idle timeout can be set to 0, which disables it") {
  const auto node = parsed<RunCommand>("--http-idle-timeout 0 --redis-idle-timeout 2m").node;
  CHECK(node.http_idle_time == std::chrono::seconds(0));
  CHECK(node.redis_idle_time == std::chrono::minutes(2));
  CHECK(parsed<RunCommand>("--http-idle-timeout 0s").node.http_idle_time.count() == 0);
}

TEST_CASE("each protocol may have its own advertised host and port") {
  const auto node = parsed<RunCommand>(
                        "--advertise a --advertise-peer b.example:19000 --advertise-http [::1]:80 "
                        "--advertise-redis ::1 --redis-port 7000")
                        .node;
  CHECK(node.advertise == "a");
  CHECK(node.advertise_peer == Address{"b.example", 19000});
  CHECK(node.advertise_http == Address{"::1", 80});
  CHECK(node.advertise_redis == Address{"::1", 0});
  CHECK(parsed<RunCommand>("--advertise-peer b").node.advertise_peer == Address{"b", 0});
  CHECK(parsed<RunCommand>("--advertise-peer [::1]").node.advertise_peer == Address{"::1", 0});
}

TEST_CASE("the join command accepts the address of a member, before or after its options") {
  const auto run = parsed<RunCommand>("join [::1]:9000 --id 18446744073709551615 --replace");
  CHECK(run.begin.how == server::Begin::How::kJoin);
  CHECK(run.begin.contact == "[::1]:9000");
  CHECK(run.begin.node == raft::NodeId(18446744073709551615u));
  CHECK(run.begin.replace);
  CHECK_FALSE(run.begin.learner);
  CHECK(parsed<RunCommand>("join [::1]:9000 --id 4 --learner").begin.learner);
  CHECK(parsed<RunCommand>("--id 0 join host.example:1").begin.contact == "host.example:1");
  CHECK(parsed<RunCommand>("join --id 0 host.example:1").begin.contact == "host.example:1");
}

TEST_CASE("durability is high by default") {
  CHECK(parsed<RunCommand>("").node.durability == Durability::kHigh);
  for (const Durability level : {Durability::kHigh, Durability::kMedium, Durability::kLow}) {
    const std::string line = std::string("--durability ") + to_string(level);
    CHECK(parsed<RunCommand>(line).node.durability == level);
  }
}

TEST_CASE("unusual but valid node options are accepted, such as port 0 or host 0.0.0.0") {
  parsed<RunCommand>("-p 0 -t 0");
  parsed<RunCommand>("-H 0.0.0.0 --advertise tickets.example --open-access");
  parsed<RunCommand>("-H :: --advertise 10.0.0.1 --open-access");
  parsed<RunCommand>("--election-timeout 99 --heartbeat 33");
}

TEST_CASE("a node with a --cluster list listens at an address that the other nodes can reach") {
  CHECK(parsed<RunCommand>("--cluster 127.0.0.1:1,localhost:2").node.host == "127.0.0.1");
  CHECK(parsed<RunCommand>("--cluster [fd00::1]:1,[fd00::2]:1 --open-access").node.host == "::");
  CHECK(parsed<RunCommand>("--cluster [fd00::1]:1 -H fd00::1 --open-access").node.host ==
        "fd00::1");
}

}  // namespace
}  // namespace ticketd::cli
