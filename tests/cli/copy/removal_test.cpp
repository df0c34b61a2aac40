#include "cli/copy/removal.h"

#include <doctest/doctest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace {

/// Path of the last file that was flushed.
std::string flushed;

}  // namespace

/// Replaces the C library's fdatasync(), to record which file is flushed.
extern "C" int fdatasync(int descriptor) {
  flushed = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor));
  return static_cast<int>(::syscall(SYS_fdatasync, descriptor));
}

namespace ticketd::copy {
namespace {

TEST_CASE("a node is deleted only after all of its children") {
  const std::vector<Found> found{{"/a", 2, false},     {"/a/x", 0, false},  {"/a/y", 1, false},
                                 {"/a/y/z", 0, false}, {"/b", 1, false},    {"/b/held", 0, true},
                                 {"/c", 1, false},     {"/c/own", 0, false}};
  const auto may_delete = [](const Found& each) { return each.path != "/c/own"; };
  CHECK(removable(found, may_delete) == std::vector<std::string>{"/a/y/z", "/a/y", "/a/x", "/a"});
}

TEST_CASE("the list of copied nodes can be saved and loaded, but an unrelated file is refused") {
  const std::string file =
      std::filesystem::temp_directory_path() / ("ticketd-record-" + std::to_string(::getpid()));
  {
    Record record = Record::open(file).value();
    record.add("/a b");
    record.add("/gone");
    record.remove("/gone");
    REQUIRE(record.save().ok());
    CHECK(flushed == file + ".new");  // flushed before the rename
  }
  const Record record = Record::open(file).value();
  CHECK(record.has("/a b"));
  CHECK_FALSE(record.has("/gone"));
  std::ofstream(file) << "somebody's text\n";
  CHECK_FALSE(Record::open(file).ok());
  std::filesystem::remove(file);
}

}  // namespace
}  // namespace ticketd::copy
