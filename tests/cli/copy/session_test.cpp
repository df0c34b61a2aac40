// Sessions with a fake ZooKeeper server.
#include "cli/copy/session.h"

#include <doctest/doctest.h>

#include "cli/copy/copier.h"
#include "tests/cli/copy/fake_zookeeper.h"

namespace ticketd::copy {
namespace {

using Nodes = FakeZookeeper::Nodes;

Session::Options at(const FakeZookeeper& server) {
  Session::Options options;
  options.servers = {server.address()};
  return options;
}

TEST_CASE("sending pings does not make a ZooKeeper session reconnect") {
  FakeZookeeper server(Nodes{{"/", {}}});
  Session session(at(server));
  for (int round = 0; round < 3; ++round) {
    CHECK(session.listen(Clock::now()).ok());
    CHECK(session.ask(get_stat("/")).value().code == kOk);
  }
  CHECK(server.connections == 1);
}

TEST_CASE("the delay between reconnection attempts of a ZooKeeper session grows") {
  FakeZookeeper server;
  server.is_broken = true;
  Session session(at(server));
  const auto began = Clock::now();
  CHECK(session.ask(get_stat("/")).value().code == kConnectionLoss);
  CHECK(server.connections == 3);
  CHECK(Clock::now() - began >= std::chrono::milliseconds(100 + 200));
  CHECK(session.ask(get_stat("/")).value().code == kConnectionLoss);
  CHECK(server.connections == 6);
  CHECK(Clock::now() - began >= std::chrono::milliseconds(100 + 200 + 400 + 800 + 1'600));
}

TEST_CASE("a dry run of copy-tree finds the nodes that would fail, without reading their data") {
  const Acl kerberos{{31, "sasl", "hdfs@EXAMPLE"}};
  FakeZookeeper source(Nodes{{"/", {0, {"closed", "fits", "hers", "long", "longer"}}},
                             {"/closed", {0, {}, {{16, "world", "anyone"}}, true}},
                             {"/fits", {1'048'000}},
                             {"/hers", {0, {}, kerberos}},
                             {"/long", {1'048'570}},
                             {"/longer", {3'000'000}}});
  FakeZookeeper target;
  Options options;
  options.from = at(source);
  options.to = at(target);
  options.dry_run = true;
  Copier copier(options, nullptr);
  REQUIRE(copier.run().ok());
  const Report& report = copier.report();
  CHECK(report.created == 2);
  std::map<std::string, std::string> reasons;
  for (const Failure& failure : report.failures) reasons.emplace(failure.path, failure.why);
  REQUIRE(reasons.size() == 4);
  CHECK(reasons["/closed"].contains("--from-auth"));
  CHECK(reasons["/hers"].contains("InvalidACL"));
  CHECK(reasons["/long"].contains("1048570 bytes"));
  CHECK(reasons["/longer"].contains("3000000 bytes"));
  CHECK(source.data_reads == 0);
}

TEST_CASE("a copy reads a limited number of nodes and of bytes before it writes them") {
  int batch = 0;
  std::int32_t data_bytes = 0;
  SUBCASE("of nodes") { batch = 5'000; }
  SUBCASE("of bytes") {
    batch = 16;
    data_bytes = 512 << 10;
  }
  Nodes nodes;
  for (int i = 0; i <= batch; ++i) {
    nodes["/"].children.push_back(std::to_string(i));
    nodes["/" + std::to_string(i)].data_bytes = data_bytes;
  }
  const FakeZookeeper source(nodes);
  std::atomic<int> read_ahead{0};
  const FakeZookeeper target({{"/", {}}}, [&](jute::Op op) {
    if (op == jute::Op::kCreate && read_ahead == 0) read_ahead = source.data_reads.load();
  });
  Options options;
  options.from = at(source);
  options.to = at(target);
  CHECK(Copier(options, nullptr).run().ok());
  CHECK(read_ahead == 1 + batch);  // the root comes first
}

}  // namespace
}  // namespace ticketd::copy
