// Tests the shim's simulated disk with programs that sync correctly, and with others that do not.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>

#include "jepsen/cluster/node_shim.h"
#include "jepsen/cluster/process.h"

namespace ticketd::jepsen {
namespace {

using std::chrono::seconds;

constexpr seconds kTimeout(60);

/// Runs one program at a time, with a data directory and a shim. Reads its output from a named
/// pipe, so that tests can wait for it without polling.
class Fixture {
 public:
  explicit Fixture(std::string kind) : kind_(std::move(kind)) {
    std::filesystem::create_directories(data());
    auto shim = NodeShim::create(TICKETD_SHIM, root_ / "shim", data());
    REQUIRE_MESSAGE(shim.ok(), shim.error().message);
    shim_ = std::move(*shim);
    REQUIRE(::mkfifo(pipe().c_str(), 0600) == 0);
  }
  ~Fixture() {
    process_.reset();
    std::filesystem::remove_all(root_);
  }
  Fixture(const Fixture&) = delete;
  Fixture& operator=(const Fixture&) = delete;

  NodeShim& shim() { return *shim_; }
  std::filesystem::path data() const { return root_ / "data"; }

  void start() {
    pipe_ = Descriptor(::open(pipe().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    REQUIRE(pipe_);
    process_.emplace(launch("write", pipe()));
  }

  /// Waits until the program reports at least the number `wanted`. Returns nullopt if the program
  /// ends first.
  std::optional<std::uint64_t> wait_number(std::uint64_t wanted) {
    while (last_ < wanted) {
      if (!read_more()) return std::nullopt;
    }
    return last_;
  }

  /// Blocks the program in its next sync.
  void wait_in_sync() {
    shim_->hang(shim::kSync);
    while (shim_->hanging() == 0) {
    }
  }

  /// Kills the program. Returns the last number that it reported.
  std::uint64_t kill() {
    process_->kill();
    while (read_more()) {
    }
    return last_;
  }

  std::optional<Ending> wait_end() { return process_->wait(kTimeout); }

  /// Returns the last number in the files, or nullopt if they are damaged.
  std::optional<std::uint64_t> found() {
    const auto output = root_ / "output";
    std::filesystem::remove(output);
    Process reader = launch("read", output);
    REQUIRE(reader.wait(kTimeout).has_value());
    std::uint64_t number = 0;
    std::ifstream text(output);
    if (reader.kill() != Ending{} || !(text >> number)) return std::nullopt;
    return number;
  }

 private:
  std::filesystem::path pipe() const { return root_ / "pipe"; }

  Process launch(const char* what, const std::filesystem::path& output) {
    Launch launch;
    launch.command = {TICKETD_SHIM_PROGRAM, what, kind_, data()};
    launch.environment = shim_->environment();
    launch.log = output;
    auto process = Process::start(launch);
    REQUIRE_MESSAGE(process.ok(), process.error().message);
    return std::move(*process);
  }

  /// Returns false at the end of the output.
  bool read_more() {
    pollfd watched = {pipe_.get(), POLLIN, 0};
    const auto timeout_ms = std::chrono::milliseconds(kTimeout).count();
    REQUIRE(::poll(&watched, 1, static_cast<int>(timeout_ms)) == 1);
    char bytes[4096];
    const ssize_t count = ::read(pipe_.get(), bytes, sizeof bytes);
    if (count <= 0) return false;
    for (const char c : std::string_view(bytes, static_cast<std::size_t>(count))) {
      if (c >= '0' && c <= '9') {
        number_ = number_ * 10 + static_cast<std::uint64_t>(c - '0');
      } else {
        if (c == '\n' && number_ > 0) last_ = number_;
        number_ = 0;
      }
    }
    return true;
  }

  static inline int count_ = 0;
  std::string kind_;
  std::filesystem::path root_ =
      std::filesystem::canonical(std::filesystem::temp_directory_path()) /
      ("ticketd-shim-test-" + std::to_string(::getpid()) + "-" + std::to_string(++count_));
  std::unique_ptr<NodeShim> shim_;
  Descriptor pipe_;
  std::optional<Process> process_;
  std::uint64_t number_ = 0, last_ = 0;
};

bool ever_syncs(const std::string& kind) {
  return kind != "unsynced" && kind != "o_dsync" && kind != "lmdb_nosync";
}

/// Simulates up to `cuts` power cuts. Describes the first one that loses or tears a reported
/// number.
std::optional<std::string> first_loss(const std::string& kind, std::uint64_t cuts,
                                      std::int64_t failing_syncs = 0) {
  for (std::uint64_t cut = 0; cut < cuts; ++cut) {
    Random random(cut);
    Fixture fixture(kind);
    if (failing_syncs > 0) fixture.shim().fail(shim::kSync, EIO, 5, failing_syncs);
    fixture.start();
    REQUIRE(fixture.wait_number(random.between(1, 20)));
    // Let half of the power cuts happen during a sync. The `in_place` program syncs right after
    // each write, so a cut at a random moment would rarely find unsynced data.
    if (ever_syncs(kind) && random.chance(1, 2)) fixture.wait_in_sync();
    const std::uint64_t reported = fixture.kill();
    const auto lost = fixture.shim().cut_power(random);
    REQUIRE_MESSAGE(lost.ok(), lost.error().message);
    fixture.shim().heal();
    const auto found = fixture.found();
    if (found && *found >= reported && *found <= reported + 1) continue;
    return kind + ", seed " + std::to_string(cut) + ": told " + std::to_string(reported) +
           ", found " + (found ? std::to_string(*found) : "nothing sound") + "; lost " +
           describe(*lost);
  }
  return std::nullopt;
}

TEST_CASE("a power cut loses no data of programs that sync before they report a number") {
  for (const char* kind : {"synced", "o_dsync", "renamed", "lmdb", "retried"}) {
    CHECK(first_loss(kind, 10).value_or("") == "");
  }
}

TEST_CASE("every program that syncs incorrectly can lose data in a power cut") {
  for (const char* kind : {"unsynced", "no_directory", "in_place", "renamed_unsynced",
                           "renamed_no_directory", "lmdb_nosync", "lmdb_nometasync"}) {
    CAPTURE(std::string(kind));
    CHECK(first_loss(kind, 40));
  }
}

TEST_CASE("the data of a failed sync is lost even if the next sync succeeds") {
  CHECK(first_loss("retried", 40, 1));
}

TEST_CASE("killing a program loses no data, but a later power cut may lose its unsynced data") {
  Fixture fixture("unsynced");
  fixture.start();
  REQUIRE(fixture.wait_number(10));
  const std::uint64_t reported = fixture.kill();
  CHECK(fixture.found() >= reported);
  Random random(1);
  const auto lost = fixture.shim().cut_power(random);
  REQUIRE(lost.ok());
  CHECK(lost->sectors_at_risk > 10);
  const auto again = fixture.shim().cut_power(random);
  REQUIRE(again.ok());
  CHECK(*again == Lost{});  // data that survived the first power cut is durable
}

TEST_CASE("a test can make the n-th disk operation fail with a given error") {
  struct Case {
    shim::Operations operations;
    int error;
  };
  for (const Case& each :
       {Case{shim::kSync, EIO}, Case{shim::kWrite, EIO}, Case{shim::kGrow, ENOSPC}}) {
    Fixture fixture("synced");
    // At startup, the program makes one extra kSync call (for the directory) and one extra kGrow
    // call (to create the file). Let these succeed too.
    const std::uint64_t passes = each.operations == shim::kWrite ? 7 : 8;
    fixture.shim().fail(each.operations, each.error, passes);
    fixture.start();
    CHECK(fixture.wait_end() == Ending{each.error, 0});
    CHECK(fixture.kill() == 7);
    CHECK(fixture.shim().failed() == 1);
  }
}

TEST_CASE("a hung disk blocks calls until it is healed") {
  Fixture fixture("synced");
  fixture.start();
  REQUIRE(fixture.wait_number(5));
  fixture.shim().hang();
  while (fixture.shim().hanging() == 0) {
  }
  const std::uint64_t synced = fixture.shim().synced();
  fixture.shim().heal();
  CHECK(fixture.wait_number(synced + 5));
  CHECK(fixture.shim().hanging() == 0);
}

TEST_CASE("a slow disk delays each sync") {
  constexpr std::chrono::milliseconds kDelay(20);
  Fixture fixture("synced");
  fixture.shim().slow_syncs(kDelay);
  const auto began = std::chrono::steady_clock::now();
  fixture.start();
  REQUIRE(fixture.wait_number(4));
  CHECK(std::chrono::steady_clock::now() - began >= 5 * kDelay);  // 4 data syncs + 1 directory sync
}

}  // namespace
}  // namespace ticketd::jepsen
