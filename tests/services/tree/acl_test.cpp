#include "services/tree/acl.h"

#include <doctest/doctest.h>

namespace ticketd::tree {
namespace {

const Identity kAnyone{"world", "anyone"};
const Identity kAnn{"digest", "ann:x"};
const Identity kHere{"ip", "10.1.2.3"};

TEST_CASE("an ACL that allows everything to everybody is stored as an empty ACL") {
  CHECK(accept_acl({{kAll, kAnyone}}, {}) == Acl{});
  CHECK(accept_acl({{kAll, kAnyone}, {kAll, kAnyone}}, {}) == Acl{});
  CHECK(expanded_acl({}) == Acl{{kAll, kAnyone}});
}

TEST_CASE("an ACL that is empty or has an invalid identity is refused") {
  CHECK_FALSE(accept_acl({}, {}));
  for (const Identity& who :
       {Identity{"what", "x"}, Identity{"world", "x"}, Identity{"digest", "x"},
        Identity{"digest", "a:b:c"}, Identity{"ip", "x"}, Identity{"super", ""},
        Identity{"ip", "1.2.3.4/33"}, Identity{"ip", "1.2.3.4/"}}) {
    CAPTURE(who.scheme + ":" + who.id);
    CHECK_FALSE(accept_acl({{kAll, who}}, {kAnn}));
  }
}

TEST_CASE("the size of an ACL is limited, even after `auth` has been expanded") {
  Identities many;
  for (int number = 0; number < 100; ++number) {
    many.push_back({"digest", std::to_string(number) + ":" + std::string(100, 'x')});
  }
  CHECK_FALSE(accept_acl({{kAll, {"auth", ""}}}, many));
  CHECK_FALSE(accept_acl({{kAll, {"digest", "a:" + std::string(kAclBytesMax, 'x')}}}, {}));
  const Acl apart = [] {
    Acl all;
    for (std::uint32_t number = 0; number <= kAclEntriesMax; ++number) {
      all.push_back({kAll, {"ip", "10.0.0." + std::to_string(number)}});
    }
    return all;
  }();
  CHECK_FALSE(accept_acl(apart, {}));
  CHECK(accept_acl({apart.begin() + 1, apart.end()}, {}));
  many.resize(50);
  CHECK(accept_acl({{kAll, {"auth", ""}}}, many)->size() == 50);
}

TEST_CASE("`auth` expands to the identities that a client has authenticated as") {
  const Acl asked{{kRead, {"auth", "whatever"}}};
  CHECK_FALSE(accept_acl(asked, {kHere}));
  CHECK(accept_acl(asked, {kHere, kAnn}) == Acl{{kRead, kAnn}});
}

TEST_CASE("readers_of() returns an empty ACL if everybody may read") {
  const Identity anyone{"world", "anyone"};
  CHECK(readers_of({{kRead, anyone}, {kAll, kAnn}}).empty());
  for (const Acl& acl : {Acl{{kWrite, anyone}}, Acl{{kAll, kAnn}}, Acl{{kWrite, kAnn}}}) {
    CHECK(readers_of(acl) == acl);
  }
}

TEST_CASE("a single matching entry of an ACL is enough to grant access") {
  const Acl acl{{kRead, kAnn}, {kWrite, {"ip", "10.0.0.0/8"}}, {kDelete, {"ip", "fe80::/10"}}};
  CHECK(permits(acl, kRead, {kAnn}));
  CHECK_FALSE(permits(acl, kWrite, {kAnn}));
  CHECK(permits(acl, kRead | kWrite, {kHere}));
  CHECK_FALSE(permits(acl, kWrite, {{"ip", "11.0.0.1"}}));
  CHECK(permits(acl, kDelete, {{"ip", "febf::1"}}));
  CHECK_FALSE(permits(acl, kDelete, {{"ip", "fec0::1"}}));
  CHECK_FALSE(permits(acl, kAdmin, {kAnn, kHere}));
  CHECK(permits(acl, kAdmin, {{"super", ""}}));
}

}  // namespace
}  // namespace ticketd::tree
