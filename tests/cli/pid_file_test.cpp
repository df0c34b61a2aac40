#include "cli/daemon/pid_file.h"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

#include "tests/cli/temporary_directory.h"

namespace ticketd::cli {
namespace {

std::string reason(const Result<PidFile>& refused) {
  REQUIRE_FALSE(refused.ok());
  return refused.error().message;
}

TEST_CASE("a pid file exists from publish() until its PidFile object is destroyed") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  {
    auto file = PidFile::reserve(path);
    REQUIRE(file.ok());
    CHECK_FALSE(std::filesystem::exists(path));
    REQUIRE(file->write().ok());
    REQUIRE(file->publish().ok());
    CHECK(read_file(path) == std::to_string(::getpid()) + "\n");
  }
  CHECK(std::filesystem::is_empty(directory / ""));
}

TEST_CASE("reserving the pid file of a running process fails, and the error names that process") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  auto file = PidFile::reserve(path);
  REQUIRE(file->write().ok());
  REQUIRE(file->publish().ok());
  const std::string refusal = reason(PidFile::reserve(path));
  CHECK(refusal.find("belongs to the running process " + std::to_string(::getpid())) !=
        std::string::npos);
}

TEST_CASE("two nodes cannot start with the same pid file") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  {
    auto first = PidFile::reserve(path);
    REQUIRE(first.ok());
    CHECK(reason(PidFile::reserve(path)).find("that is starting") != std::string::npos);
    REQUIRE(first->write().ok());
    REQUIRE(first->publish().ok());
    CHECK(reason(PidFile::reserve(path)).find("belongs to the running") != std::string::npos);
    CHECK(read_file(path) == std::to_string(::getpid()) + "\n");
  }
  CHECK(std::filesystem::is_empty(directory / ""));
  CHECK(PidFile::reserve(path).ok());
  CHECK(std::filesystem::is_empty(directory / ""));
}

TEST_CASE("a crash during startup does not keep the next process from using the pid file") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  const pid_t child = ::fork();
  if (child == 0) {
    auto file = PidFile::reserve(path);
    const bool written = file.ok() && file->write().ok();
    ::_exit(written ? 0 : 1);  // simulate a crash by skipping the destructors
  }
  int status = 1;
  ::waitpid(child, &status, 0);
  CHECK(status == 0);
  CHECK(std::filesystem::exists(path + ".starting"));
  auto file = PidFile::reserve(path);
  REQUIRE(file.ok());
  REQUIRE(file->write().ok());
  REQUIRE(file->publish().ok());
  CHECK(read_file(path) == std::to_string(::getpid()) + "\n");
}

TEST_CASE("the parent process does not remove its daemon's pid file") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  {
    auto parents = PidFile::reserve(path);
    REQUIRE(parents.ok());
    const pid_t child = ::fork();
    if (child == 0) {
      ::_exit(parents->write().ok() && parents->publish().ok() ? 0 : 1);
    }
    int status = 1;
    ::waitpid(child, &status, 0);
    REQUIRE(status == 0);
    CHECK(read_file(path) == std::to_string(child) + "\n");
  }
  CHECK(std::filesystem::exists(path));
}

TEST_CASE("publish() fails if it cannot move the pid file into place") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  auto file = PidFile::reserve(path);
  REQUIRE(file->write().ok());
  std::filesystem::create_directory(path);
  CHECK(file->publish().error().message.find("cannot move it into place") != std::string::npos);
}

TEST_CASE("the pid file of a crashed process is replaced, even if its pid is in use again") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  for (const char* content : {"1\n", "1", ""}) {
    std::ofstream(path, std::ios::trunc) << content;
    auto file = PidFile::reserve(path);
    REQUIRE(file.ok());
    CHECK(read_file(path) == content);
    REQUIRE(file->write().ok());
    REQUIRE(file->publish().ok());
    CHECK(read_file(path) == std::to_string(::getpid()) + "\n");
  }
}

TEST_CASE("a file that does not contain a pid is refused as a pid file, and left unchanged") {
  const TemporaryDirectory directory;
  const std::string path = directory / "precious";
  std::ofstream(path) << "root:x:0:0\n";
  CHECK(reason(PidFile::reserve(path)).find("does not contain a process id") != std::string::npos);
  CHECK(read_file(path) == "root:x:0:0\n");
}

TEST_CASE("a missing directory for the pid file is reported before the node starts") {
  const TemporaryDirectory directory;
  CHECK(reason(PidFile::reserve(directory / "missing/pid")).find("missing") != std::string::npos);
}

TEST_CASE("a process does not remove a file that has replaced its own pid file") {
  const TemporaryDirectory directory;
  const std::string path = directory / "pid";
  {
    auto file = PidFile::reserve(path);
    REQUIRE(file->write().ok());
    REQUIRE(file->publish().ok());
    std::filesystem::remove(path);
    std::ofstream(path) << "1\n";
  }
  CHECK(read_file(path) == "1\n");
}

}  // namespace
}  // namespace ticketd::cli
