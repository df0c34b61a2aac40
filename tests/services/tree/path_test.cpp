#include "services/tree/path.h"

#include <doctest/doctest.h>

#include <string>

namespace ticketd::tree {
namespace {

TEST_CASE("a path is invalid if it has an empty name or a character that Java clients refuse") {
  for (const char* path : {"/", "/a", "/a/b", "/...", "/\u00e9", "/a b", "/\uffef"}) {
    CAPTURE(path);
    CHECK(is_valid_path(path));
  }
  for (const char* path : {"", "a", "/a/", "//", "/a//b", "/.", "/..", "/a/../b", "/\x01", "/\x7f",
                           "/\u0085", "/\ue000", "/\ufff0", "/\U0001f600", "/\xff", "/\xc3"}) {
    CAPTURE(path);
    CHECK_FALSE(is_valid_path(path));
  }
  CHECK_FALSE(is_valid_path(std::string("/\0", 2)));
  CHECK(is_valid_path("/" + std::string(kPathBytesMax - 1, 'x')));
  CHECK_FALSE(is_valid_path("/" + std::string(kPathBytesMax, 'x')));
}

TEST_CASE("a path's parent and sequence number can be extracted") {
  CHECK(parent_path("/a/b") == "/a");
  CHECK(parent_path("/a") == "/");
  CHECK(parent_path("/").empty());
  CHECK(number_after("/n-0000000007") == 8);
  CHECK(number_after("/n12345678901") == 12'345'678'902);
  CHECK(number_after("/n99999999999999999999999") == 0xffff'ffff'ffff'ffff);
  CHECK(number_after("/n-000000007") == 0);
  CHECK(numbered("/n-", 7) == "/n-0000000007");
}

}  // namespace
}  // namespace ticketd::tree
