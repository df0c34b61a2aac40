#include "services/tree/listings.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "tests/services/tree/leader.h"

namespace ticketd::tree {
namespace {

struct Listed : Used {
  Listed() { create(session, "/top", ""); }
  /// Returns the names with a space after each, or "none" if there is no list.
  std::string names(const std::string& path = "/top") {
    std::string all;
    tree.listings().list(path, [&](const Listings::Listed& listed) {
      if (listed.names == nullptr) all = "none";
      for (const std::string& name : listed.names ? *listed.names : Listings::Names()) {
        all += name + " ";
      }
    });
    return all;
  }

  const std::uint64_t session = open();
};

TEST_CASE_FIXTURE(Listed,
                  "the list of a node's children is updated when nodes are created and deleted") {
  CHECK(names().empty());
  create(session, "/top/b", "");
  create(session, "/top/a", "");
  create(session, "/top/a/below", "");
  create(session, "/topmost", "");
  CHECK(names() == "a b ");
  write(session, Delete{"/top/b"});
  CHECK(names() == "a ");
  write(session, Delete{"/top/a/below"});
  write(session, Delete{"/top/a"});
  write(session, Delete{"/top"});
  create(session, "/top", "");
  CHECK(names().empty());
}

TEST_CASE_FIXTURE(
    Listed, "a long list of children is read in parts, and includes changes made in the meantime") {
  constexpr int kNodes = 2 * static_cast<int>(Listings::kRecordsAtOnce) + 10;
  for (int i = 0; i < kNodes; ++i) create(session, "/top/" + std::to_string(100'000 + i), "");
  int reads = 0;
  host.on_cache = [&] {
    if (++reads != 2) return;
    // Change the children after the first page has been read, while the second is being read.
    create(session, "/top/000", "");  // this name belongs to the first page
    create(session, "/top/999999", "");
    write(session, Delete{"/top/100000"});
  };
  std::size_t count = 0;
  tree.listings().list("/top", [&](const Listings::Listed& listed) {
    REQUIRE(listed.names != nullptr);
    count = listed.names->size();
    CHECK(listed.names->contains("000"));
    CHECK(listed.names->contains("999999"));
    CHECK_FALSE(listed.names->contains("100000"));
  });
  CHECK(reads == 3);
  CHECK(count == kNodes + 1);
}

TEST_CASE_FIXTURE(Listed, "both the number and the length of names count toward the cache's size") {
  constexpr std::size_t kNames = 1'024;
  const std::string padding(Listings::kBytesMax / kNames - Listings::kNameBytes / 2, 'n');
  REQUIRE(names().empty());
  int reads = 0;
  host.on_cache = [&] { ++reads; };
  for (std::size_t i = 1; i <= kNames; ++i) {
    Event created;
    created.kind = Event::Kind::kCreated;
    created.path = "/top/" + std::to_string(i) + padding;
    tree.listings().note(created);
    tree.listings().settle();
    tree.listings().list("/top", [](const Listings::Listed& /*listed*/) {});
    REQUIRE(reads == (i == kNames ? 1 : 0));
  }
}

}  // namespace
}  // namespace ticketd::tree
