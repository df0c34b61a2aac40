// Tests the encoding of copy-tree's requests, using the server's parser.
#include "cli/copy/messages.h"

#include <doctest/doctest.h>

#include "zookeeper/requests.h"

namespace ticketd::copy {
namespace {

const tree::Identities kNobody;

tree::Change understood(const Request& request) {
  jute::Reader in(request.body);
  const auto written = zookeeper::read_changes(request.op, in, kNobody);
  REQUIRE(written);
  CHECK(in.remaining() == 0);
  REQUIRE(written->changes.size() == 1);
  return written->changes.front();
}

TEST_CASE("a copied node gets its type from the first rule that matches its path") {
  const std::vector<KindRule> rules{{"/locks/*", {true, 0}}, {"/*/lease-*", {false, 60'000}}};
  const Acl acl{{1, "world", "anyone"}, {31, "digest", "ann:abc="}};
  const auto made = [&](const std::string& path) {
    return std::get<tree::Create>(understood(create(path, "data", acl, kind_of(path, rules))));
  };
  CHECK(made("/locks/a").kind == tree::Node::Kind::kContainer);
  CHECK(made("/locks/a/b").kind == tree::Node::Kind::kPersistent);
  CHECK(made("/locks").kind == tree::Node::Kind::kPersistent);
  const tree::Create lease = made("/x/lease-1");
  CHECK(lease.kind == tree::Node::Kind::kTtl);
  CHECK(lease.ttl_ms == 60'000);
  CHECK(lease.data == "data");
  CHECK(lease.acl == tree::Acl{{1, {"world", "anyone"}}, {31, {"digest", "ann:abc="}}});
}

TEST_CASE("copy-tree encodes its write requests in a form that the server can parse") {
  CHECK(understood(client::set_data("/a", std::nullopt)) ==
        tree::Change(tree::SetData{"/a", std::nullopt, -1}));
  CHECK(understood(client::remove("/a")) == tree::Change(tree::Delete{"/a", -1}));
  CHECK(understood(advance("/a", 7)) == tree::Change(tree::Advance{"/a", 7}));
  const Request names = use_up("/", 3);
  jute::Reader in(names.body);
  const auto written = zookeeper::read_changes(names.op, in, kNobody);
  REQUIRE(written);
  CHECK(written->changes.size() == 6);
}

TEST_CASE("children_created() uses a node's stat to compute how many children were ever created") {
  Stat stat;
  // A new root already has one child (/zookeeper), which does not count as created.
  stat.children = 1;
  stat.children_version = -1;
  CHECK(children_created(stat) == 0);
  // Three children were created, and one of them was deleted.
  stat.children = 2;
  stat.children_version = 4;
  CHECK(children_created(stat) == 3);
  // After 2^31 - 1 creations and as many deletions, the version has wrapped around to -2.
  stat.children = 0;
  stat.children_version = -2;
  CHECK(children_created(stat) == 2'147'483'647);
}

}  // namespace
}  // namespace ticketd::copy
