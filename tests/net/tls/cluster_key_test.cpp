#include "net/tls/cluster_key.h"

#include <doctest/doctest.h>

#include <string>

namespace ticketd::tls {

namespace {

std::string error_of(const std::string& content) {
  const auto parsed = parse_cluster_keys(content, "cluster.key");
  return parsed ? "" : parsed.error().message;
}

}  // namespace

TEST_CASE("a new cluster key is random, with 43 characters after its prefix") {
  const std::string key = new_cluster_key();
  CHECK(key.size() == 46);
  CHECK(key.starts_with("ck_"));
  CHECK(key != new_cluster_key());
}

TEST_CASE("a key file may have several keys, comments, blank lines and a byte order mark") {
  const std::string first = new_cluster_key();
  const std::string second = new_cluster_key();
  const auto keys = parse_cluster_keys(
      "\xef\xbb\xbf# of the shop\r\n\r\n  " + first + " \r\n" + second, "cluster.key");
  REQUIRE(keys);
  REQUIRE(keys->keys.size() == 2);
  CHECK(keys->keys[0].token.size() == 32);
  CHECK(keys->keys[0] != keys->keys[1]);
  CHECK(keys->keys[0].identity.size() == ClusterKey::kIdentityBytes);
  CHECK(keys->identities() == keys->keys[0].identity + ", " + keys->keys[1].identity);
  CHECK(parse_cluster_keys(first, "x")->keys[0] == keys->keys[0]);
}

TEST_CASE("an error in a key file names the line, but does not reveal the key") {
  const std::string good = new_cluster_key();
  // The error must first suggest copying the key, because a new key would lock a member out of its
  // existing cluster.
  const std::string how =
      ": copy the file from another member, or create a key for a new cluster with `ticketd key`";
  CHECK(error_of("") == "cluster.key contains no cluster key" + how);
  CHECK(error_of(good + "\n" + good.substr(1)) ==
        "line 2 of cluster.key is not a cluster key" + how);
  CHECK(error_of("\xff\xfek").starts_with("cluster.key: line 1 is not UTF-16LE"));
  CHECK(error_of(good + "A").starts_with("line 1 of"));
  CHECK(error_of(good.substr(0, 45)).starts_with("line 1 of"));
  // The last base64 character of a key carries only four bits, so its unused bits must be 0.
  // Otherwise one key would have several encodings.
  CHECK(error_of(good.substr(0, 45) + "B").starts_with("line 1 of"));
  CHECK(error_of("password").find("password") == std::string::npos);
  std::string many;
  for (int i = 0; i < 17; ++i) many += good + "\n";
  CHECK(error_of(many) == "line 17 of cluster.key: a key file can hold at most 16 keys");
}

}  // namespace ticketd::tls
