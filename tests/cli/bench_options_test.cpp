// The options of bench.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("the options of the bench command are parsed, and missing ones get defaults") {
  const auto bare = parsed<BenchCommand>("bench");
  CHECK(bare.load.nodes == std::vector<std::string>{"127.0.0.1:8000"});
  CHECK(bare.load.work.protocol == load::Protocol::kHttp);
  CHECK(bare.load.clients == 1);
  CHECK(bare.load.pipeline == 1);
  CHECK(bare.load.rate == 0);
  CHECK(bare.load.requests == 0);
  CHECK(bare.load.time == 10 * load::kSecond);
  CHECK(bare.load.warm_up == load::kSecond);
  CHECK(bare.load.timeout == 5 * load::kSecond);
  CHECK(bare.load.work.count == 0);
  CHECK_FALSE(bare.json);
  const auto full = parsed<BenchCommand>(
      "bench --redis a:1,b:2 --redis [::1]:3 --clients 20000 --pipeline 64 --rate 5 --time 0.25 "
      "--requests 7 --warmup 0 --sequence k --keys 10 --count 3 -o json --request-timeout 100");
  CHECK(full.load.nodes == std::vector<std::string>{"a:1", "b:2", "[::1]:3"});
  CHECK(full.load.work.protocol == load::Protocol::kRedis);
  CHECK(full.load.work.sequence == "k");
  CHECK(full.load.work.keys == 10);
  CHECK(full.load.work.count == 3);
  CHECK(full.load.clients == 20'000);
  CHECK(full.load.time == 250 * load::kMillisecond);
  CHECK(full.load.requests == 7);
  CHECK(full.load.warm_up == 0);
  CHECK(full.load.timeout == 100 * load::kMillisecond);
  CHECK(full.json);
  CHECK(parsed<BenchCommand>("bench --requests 7").load.time == 0);
  const Result<Invocation> other =
      parse_arguments({"bench", "--redis", "a:1", "--command", "INCR k", "--expect", ":"});
  REQUIRE(other.ok());
  CHECK(std::get<BenchCommand>(other->command).load.work.command == "INCR k");
  const auto page = parsed<BenchCommand>("bench --target /x?y --method POST --body {} --expect o");
  CHECK(page.load.work.target == "/x?y");
  CHECK(page.load.work.method == "POST");
  CHECK_FALSE(bare.load.work.idempotent);
  CHECK(parsed<BenchCommand>("bench --idempotent").load.work.idempotent);
  CHECK(parsed<BenchCommand>("bench --redis a:1 --series s").load.work.series == "s");
  CHECK_FALSE(bare.load.work.timestamps);
  const auto stamps = parsed<BenchCommand>("bench --redis a:1 --timestamps --count 1000");
  CHECK(stamps.load.work.timestamps);
  CHECK(stamps.load.work.count == 1000);
}

TEST_CASE("the bench command refuses invalid options and invalid combinations of options") {
  const std::vector<std::pair<const char*, const char*>> lines{
      {"--http a:1 --redis b:1", "--http cannot be combined with --redis"},
      {"--http a", "--http"},
      {"--clients 0", "--clients"},
      {"--clients 20001", "--clients"},
      {"--pipeline 10001", "--pipeline"},
      {"--rate 0", "--rate"},
      {"--time 0", "--time: must be a number of seconds from 0.001 to 86400"},
      {"--time 1.", "--time"},
      {"--time .5", "--time"},
      {"--time 1e3", "--time"},
      {"--time -1", "--time"},
      {"--warmup 86401", "--warmup"},
      {"--warmup 0.0000000001", "--warmup"},
      {"--requests 0", "--requests"},
      {"--keys 2", "--keys needs --sequence"},
      {"--redis a:1 --count 2", "--count needs --sequence"},
      {"--command X", "--command needs --redis"},
      {"--redis a:1 --target /", "--target cannot be combined with --redis"},
      {"--redis a:1 --command X --sequence k", "--command cannot be combined with --sequence"},
      {"--target x", "--target"},
      {"--target / --method HEAD", "--method"},
      {"--target / --method get", "--method"},
      {"--method GET", "--method needs --target"},
      {"--body x", "--body needs --target"},
      {"--expect x", "--expect needs --target"},
      {"--target / --count 2", "--target cannot be combined with --count"},
      {"--locks 0", "--locks"},
      {"--locks 1 --pipeline 2", "--locks cannot be combined with --pipeline"},
      {"--locks 1 --rate 2", "--locks cannot be combined with --rate"},
      {"--redis a:1 --idempotent", "--idempotent needs --sequence"},
      {"--idempotent --target /", "--target cannot be combined with --idempotent"},
      {"--idempotent --locks 1", "--locks cannot be combined with --idempotent"},
      {"--idempotent --zookeeper a:1", "--zookeeper cannot be combined with --idempotent"},
      {"--series s --idempotent", "--series cannot be combined with --idempotent"},
      {"--series s --sequence k", "--series cannot be combined with --sequence"},
      {"--series s --keys 2", "--series cannot be combined with --keys"},
      {"--series s --count 2", "--series cannot be combined with --count"},
      {"--series s --target /", "--series cannot be combined with --target"},
      {"--series s --redis a:1 --command X", "--series cannot be combined with --command"},
      {"--series s --locks 1", "--locks cannot be combined with --series"},
      {"--series s --zookeeper a:1", "--zookeeper cannot be combined with --series"},
      {"--series ..", "--series: the name of a series must not be . or .."},
      {"--timestamps --count 1001", "from 1 to 1000,"},
      {"--timestamps --sequence k", "--timestamps cannot be combined with --sequence"},
      {"--timestamps --keys 2", "--timestamps cannot be combined with --keys"},
      {"--timestamps --idempotent", "--timestamps cannot be combined with --idempotent"},
      {"--timestamps --series s", "--timestamps cannot be combined with --series"},
      {"--timestamps --locks 1", "--timestamps cannot be combined with --locks"},
      {"--timestamps --target /", "--timestamps cannot be combined with --target"},
      {"--timestamps --redis a:1 --command X", "--timestamps cannot be combined with --command"},
      {"--timestamps --zookeeper a:1", "--timestamps cannot be combined with --zookeeper"},
      {"-o xml", "--output"},
  };
  for (const auto& [line, expected] : lines) {
    CHECK(fault(std::string("bench ") + line).contains(expected));
  }
  CHECK(fault("bench --sequence " + std::string(247, 'k')).contains("246"));
  CHECK(fault("next --clients 2").contains("'bench'"));
}

}  // namespace
}  // namespace ticketd::cli
