// check_access() on directories whose permissions deny access.
#include "store/files/permissions.h"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "store/directory.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

constexpr uid_t kNobody = 65534;

/// A node's directory and its parent, both owned by an ordinary user. If the test runs as root, it
/// switches to the user `nobody` while this object exists, because permissions do not apply to
/// root.
class OrdinaryUser {
 public:
  OrdinaryUser() {
    std::filesystem::create_directory(node);
    if (user_ == 0) {
      REQUIRE(::chown(above.c_str(), kNobody, kNobody) == 0);
      REQUIRE(::chown(node.c_str(), kNobody, kNobody) == 0);
      REQUIRE(::seteuid(kNobody) == 0);
    }
  }
  ~OrdinaryUser() {
    ::chmod(above.c_str(), 0700);
    ::chmod(node.c_str(), 0700);
    (void)!::seteuid(user_);
  }
  OrdinaryUser(const OrdinaryUser&) = delete;
  OrdinaryUser& operator=(const OrdinaryUser&) = delete;

 private:
  const uid_t user_ = ::geteuid();
  const TemporaryDirectory directory_;

 public:
  const std::string above = directory_.path();
  const std::string node = above + "/node";
};

bool is_refused(const std::string& path, const std::string& reason) {
  const Status access = check_access(path);
  return !access && access.error().message.contains(reason);
}

}  // namespace

TEST_CASE("an inaccessible directory is not mistaken for an empty one") {
  const OrdinaryUser user;
  CHECK(check_access(user.node).ok());
  CHECK(check_access(user.above + "/nothing").ok());
  for (const mode_t mode : {0000U, 0500U, 0300U}) {
    REQUIRE(::chmod(user.node.c_str(), mode) == 0);
    CHECK(is_refused(user.node, "may not read and write " + user.node + ","));
  }
  REQUIRE(::chmod(user.above.c_str(), 0600) == 0);
  CHECK(is_refused(user.node, "may not enter " + user.above + ","));
}

TEST_CASE("a node needs only execute permission on the parent of its data directory") {
  const OrdinaryUser user;
  REQUIRE(::chmod(user.above.c_str(), 0100) == 0);
  CHECK(check_access(user.node).ok());
  const auto lock = DirectoryLock::acquire(user.node, true);
  REQUIRE(lock.ok());
  CHECK(lock->has_value());
}

}  // namespace ticketd::store::testing
