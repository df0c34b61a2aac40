#include "replica/status/space_advice.h"

#include <doctest/doctest.h>

namespace ticketd::replica {
namespace {

constexpr std::uint64_t kMegabyte = 1 << 20;

store::SpaceReport report(std::uint64_t map, std::uint64_t used, std::uint64_t free,
                          bool disk_short) {
  store::SpaceReport space;
  space.map_bytes = map * kMegabyte;
  space.used_bytes = used * kMegabyte;
  space.free_bytes = free * kMegabyte;
  space.disk_short = disk_short;
  space.low = free < map / 10;
  return space;
}

bool contains(const std::string& text, const std::string& part) { return text.contains(part); }

}  // namespace

TEST_CASE("the advice about --db-size depends on whether the database or the disk is full") {
  CHECK(space_warning(report(1000, 10, 990, false)).empty());
  CHECK(space_warning(report(1000, 950, 50, false)) ==
        "issuing no tickets: 950 MB of --db-size 1000 is used. Restart the nodes with a larger "
        "--db-size");
  CHECK(
      space_warning(report(1000, 0, 88, true)) ==
      "issuing no tickets: the disk has 88 MB of space left for the data. The node keeps 100 MB in "
      "reserve (a tenth of --db-size 1000). Free up disk space, or restart this node with "
      "--db-size 66");
  CHECK(space_warning(report(1000, 0, 400, true)) ==
        "the disk has 400 MB of space left for the data, which is too little for --db-size 1000; "
        "no more tickets will be issued once the free space falls below 100 MB. Free up disk "
        "space, or restart this node with --db-size 300");
}

TEST_CASE("a smaller --db-size is recommended only if the data fits into it") {
  // The data needs nearly all of the disk.
  const std::string full = space_warning(report(1000, 800, 5, true));
  CHECK(contains(full, "Free up disk space"));
  CHECK_FALSE(contains(full, "restart"));
  // The advice omits the restart if even the smallest allowed --db-size would not fit.
  CHECK_FALSE(contains(space_warning(report(1000, 0, 12, true)), "restart"));
}

TEST_CASE(
    "the error for clients names the node, and says whether its disk or its database is full") {
  CHECK(contains(lack_of_space(raft::NodeId(3), true), "the disk of node 3 "));
  CHECK_FALSE(contains(lack_of_space(raft::NodeId(3), true), "larger"));
  CHECK(contains(lack_of_space(raft::NodeId(3), false), "a larger --db-size"));
}

TEST_CASE(
    "a warning about low space is repeated only if there was plenty of space in the meantime") {
  SpaceWatch watch;
  CHECK(watch.new_warning(report(1000, 100, 900, false)).empty());
  CHECK_FALSE(watch.new_warning(report(1000, 950, 50, false)).empty());
  CHECK(watch.new_warning(report(1000, 950, 50, false)).empty());
  CHECK(watch.new_warning(report(1000, 890, 110, false)).empty());
  CHECK(watch.new_warning(report(1000, 950, 50, false)).empty());
  CHECK(watch.new_warning(report(1000, 500, 500, false)).empty());
  CHECK_FALSE(watch.new_warning(report(1000, 950, 50, false)).empty());
}

}  // namespace ticketd::replica
