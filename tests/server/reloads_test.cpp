#include "server/security/reloads.h"

#include <doctest/doctest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <sstream>
#include <utility>

namespace ticketd::server {

namespace {

namespace fs = std::filesystem;

std::mutex mutex;
std::condition_variable loaded;

/// Wraps `load`, so that eventually() checks its condition after each call.
Reloads::Load notifying(Reloads::Load load) {
  return [load = std::move(load)] {
    Status status = load();
    { const std::lock_guard lock(mutex); }
    loaded.notify_all();
    return status;
  };
}

/// Waits until the condition holds. Checks it after each load on the reload thread.
template <class Condition>
bool eventually(Condition condition) {
  std::unique_lock lock(mutex);
  return loaded.wait_for(lock, std::chrono::seconds(10), condition);
}

/// A group of two files, which are valid if they have the same content.
class FilePair {
 public:
  FilePair() {
    std::string pattern = fs::temp_directory_path() / "ticketd-reloads-XXXXXX";
    REQUIRE(mkdtemp(pattern.data()) != nullptr);
    directory = pattern;
    write("one", "1");
    write("two", "1");
  }
  ~FilePair() { fs::remove_all(directory); }
  FilePair(const FilePair&) = delete;
  FilePair& operator=(const FilePair&) = delete;

  std::string file(const std::string& name) const { return directory / name; }
  /// Replaces the file atomically.
  void write(const std::string& name, const std::string& content) const {
    std::ofstream(file("new")) << content;
    fs::rename(file("new"), file(name));
  }
  Status load() {
    ++loads;
    std::string one;
    std::string two;
    std::ifstream(file("one")) >> one;
    std::ifstream(file("two")) >> two;
    if (one.empty() || one != two) return Error{"they differ"};
    active = std::stoi(one);
    return {};
  }
  Status watch(Reloads& reloads) {
    return reloads.set("pair", {file("one"), file("two")}, notifying([this] { return load(); }));
  }

  fs::path directory;
  std::atomic<int> active = 0;
  std::atomic<int> loads = 0;
};

constexpr std::chrono::milliseconds kSoon{5};

}  // namespace

TEST_CASE("a changed file is reloaded, and an unchanged one is not read again") {
  FilePair pair;
  Reloads reloads(kSoon);
  REQUIRE(pair.watch(reloads));
  CHECK(pair.active == 1);
  // Groups are checked in alphabetical order, so a reload of "second" proves that "pair" was
  // checked.
  FilePair second;
  REQUIRE(reloads.set("second", {second.file("one")}, notifying([&] { return second.load(); })));
  second.write("one", "1");
  CHECK(eventually([&] { return second.loads == 2; }));
  CHECK(pair.loads == 1);
  pair.write("one", "2");
  pair.write("two", "2");
  CHECK(eventually([&] { return pair.active == 2; }));
  reloads.forget("second");  // blocks until the running check has finished
  CHECK(reloads.counts().at("pair").done == 1);
}

TEST_CASE("two related files are reloaded only when they are consistent with each other") {
  FilePair pair;
  Reloads reloads(kSoon);
  REQUIRE(pair.watch(reloads));
  pair.write("one", "2");
  CHECK(eventually([&] { return reloads.counts().at("pair").refused > 1; }));
  CHECK(pair.active == 1);
  pair.write("two", "2");
  CHECK(eventually([&] { return pair.active == 2; }));
}

TEST_CASE("an explicit reload reports a rejected file immediately") {
  FilePair pair;
  Reloads reloads(std::chrono::hours(1));
  REQUIRE(pair.watch(reloads));
  pair.write("one", "2");
  reloads.reload_now();
  CHECK(eventually([&] { return pair.loads == 2; }));
  reloads.forget("pair");  // blocks until the running check has finished
  CHECK(reloads.counts().at("pair").refused == 1);
}

TEST_CASE("each explicit reload reports its error, even if the previous one failed too") {
  std::ostringstream log;
  const auto before = spdlog::default_logger();
  spdlog::set_default_logger(
      std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::ostream_sink_mt>(log)));
  {
    std::atomic<int> loads = 0;
    Reloads reloads(std::chrono::hours(1));
    // The second load fails with a different error, although the file looks unchanged. This happens
    // after a chmod, which does not change the modification time.
    reloads.replace("keys", {"/dev/null"}, notifying([&]() -> Status {
                      return Error{++loads == 1 ? "no permission" : "no key"};
                    }));
    CHECK(eventually([&] { return loads == 1; }));
    reloads.forget("");  // blocks until the running check has finished
    reloads.reload_now();
    CHECK(eventually([&] { return loads == 2; }));
  }
  spdlog::set_default_logger(before);
  CHECK(log.str().contains("files: no permission;"));
  CHECK(log.str().contains("files: no key;"));
}

TEST_CASE("a changed symlink in the path of a file is detected") {
  FilePair pair;
  fs::create_directory(pair.file("a"));
  fs::create_directory(pair.file("b"));
  std::ofstream(pair.file("a/one")) << "1";
  std::ofstream(pair.file("b/one")) << "2";
  fs::create_directory_symlink("a", pair.file("now"));
  std::atomic<int> active = 0;
  Reloads reloads(kSoon);
  const std::string file = pair.file("now/one");
  REQUIRE(reloads.set("linked", {file}, notifying([&]() -> Status {
                        int content = 0;
                        std::ifstream(file) >> content;
                        active = content;
                        return {};
                      })));
  CHECK(active == 1);
  fs::create_directory_symlink("b", pair.file("next"));
  fs::rename(pair.file("next"), pair.file("now"));
  CHECK(eventually([&] { return active == 2; }));
}

TEST_CASE("replace() switches to other files as soon as they are valid") {
  FilePair pair;
  FilePair others;
  others.write("two", "7");
  Reloads reloads(kSoon);
  REQUIRE(pair.watch(reloads));
  reloads.replace("pair", {others.file("one"), others.file("two")},
                  notifying([&] { return others.load(); }));
  CHECK(eventually([&] { return reloads.counts().at("pair").refused > 0; }));
  CHECK(others.active == 0);
  others.write("one", "7");
  CHECK(eventually([&] { return others.active == 7; }));
}

TEST_CASE("if set() fails, the previous group of files stays active and can be reloaded") {
  FilePair pair;
  Reloads reloads(std::chrono::hours(1));
  REQUIRE(pair.watch(reloads));
  const Status refused = reloads.set("pair", {}, []() -> Status { return Error{"no"}; });
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message == "no");
  pair.write("one", "3");
  pair.write("two", "3");
  reloads.reload_now();
  CHECK(eventually([&] { return pair.active == 3; }));
  reloads.forget("pair");
  pair.write("one", "4");
  reloads.reload_now();
  CHECK(reloads.counts().at("pair").done == 1);
}

}  // namespace ticketd::server
