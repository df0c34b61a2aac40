// Tests copy-tree between two single-node clusters that run inside this process.
#include "cli/copy/copier.h"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/cli/temporary_directory.h"
#include "tests/zookeeper/members.h"

namespace ticketd::copy {
namespace {

Session::Options at(const std::string& address) {
  Session::Options options;
  options.servers = {address};
  return options;
}

/// A cluster whose virtual clock follows the real one, so that session timeouts are realistic.
class Cluster {
 public:
  ~Cluster() {
    stops_ = true;
    thread_.join();
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

  /// Sends a request, which must succeed.
  std::string ask(const Request& request) {
    const Result<Answer> answer = session_.ask(request);
    REQUIRE(answer.ok());
    REQUIRE(answer->code == kOk);
    return answer->body;
  }
  void ask_all(const std::vector<Request>& requests) { REQUIRE(session_.ask(requests).ok()); }
  void make(const std::string& path, const std::string& data = "", const Acl& acl = {}) {
    ask(create(path, data, acl.empty() ? client::open_acl() : acl, {}));
  }
  /// Returns every path below the root with its data.
  std::map<std::string, std::string> content() {
    std::map<std::string, std::string> all;
    std::vector<std::string> paths{""};
    while (!paths.empty()) {
      const std::string above = std::move(paths.back());
      paths.pop_back();
      const auto names = read_children(ask(get_children(above.empty() ? "/" : above)));
      for (const std::string& name : names.value()) {
        const std::string path = std::string(above).append("/").append(name);
        if (path == "/zookeeper") continue;
        all[path] = read_data(ask(get_data(path)))->data.value_or("null");
        paths.push_back(path);
      }
    }
    return all;
  }

 private:
  void run() {
    auto last = Clock::now();
    while (!stops_) {
      members_.loop.restart();
      members_.loop.run_for(std::chrono::milliseconds(1));
      const auto now = Clock::now();
      const auto passed = std::chrono::duration_cast<std::chrono::microseconds>(now - last);
      members_.world.run_for(static_cast<raft::Micros>(passed.count()));
      last = now;
    }
  }

  zookeeper::testing::Members members_{1};
  const std::uint16_t port_ = members_.ports.at(1)->port();
  std::atomic<bool> stops_{false};
  std::thread thread_{[this] { run(); }};
  Session session_{at(address())};
};

using Content = std::map<std::string, std::string>;

struct Copies {
  Options options() const {
    Options options;
    options.from = at(source.address());
    options.to = at(target.address());
    return options;
  }
  static Report copy(const Options& options) {
    Copier copier(options, nullptr);
    const Status done = copier.run();
    REQUIRE_MESSAGE(done.ok(), done.error().message);
    return copier.report();
  }

  Cluster source;
  Cluster target;
};

TEST_CASE_FIXTURE(Copies, "copy-tree copies every node, and a second run changes nothing") {
  const Acl read_only{{1, "world", "anyone"}};
  source.make("/a", "1");
  source.make("/a/b", std::string(50'000, 'x'));
  source.make("/open");
  source.make("/read-only", "2", read_only);
  CHECK(copy(options()).created == 4);
  CHECK(target.content() == source.content());
  CHECK(read_acl(target.ask(get_acl("/read-only")))->acl == read_only);
  const Report again = copy(options());
  CHECK(again.created + again.changed + again.deleted == 0);
  CHECK(again.unchanged == 5);  // including the root
}

TEST_CASE_FIXTURE(
    Copies, "a copy updates nodes that differ, and keeps nodes that exist only in the target") {
  source.make("/a", "new");
  target.make("/a", "old");
  target.make("/own", "3");
  const Report report = copy(options());
  CHECK(report.changed == 1);
  CHECK(report.only_at_target == 1);
  CHECK(target.content() == Content{{"/a", "new"}, {"/own", "3"}});
}

TEST_CASE_FIXTURE(Copies, "'--delete copied' deletes only nodes that came from the source") {
  const cli::TemporaryDirectory directory;
  Options options = this->options();
  options.removal = Removal::kCopied;
  options.record = directory / "record";
  source.make("/gone");
  source.make("/gone/below");
  source.make("/stays");
  copy(options);
  source.ask(client::remove("/gone/below"));
  source.ask(client::remove("/gone"));
  target.make("/own");
  target.make("/gone/own");
  const Report report = copy(options);
  CHECK(report.deleted == 1);
  CHECK(target.content() ==
        Content{{"/gone", ""}, {"/gone/own", ""}, {"/own", ""}, {"/stays", ""}});
}

TEST_CASE_FIXTURE(Copies, "more nodes and data than fit into one batch are copied and deleted") {
  constexpr std::size_t kMany = 5'001, kLarge = 10;
  std::vector<Request> additions, removals;
  for (std::size_t i = 0; i < kMany; ++i) {
    const std::string path = "/many/" + std::to_string(i);
    additions.push_back(create(path, "", client::open_acl(), {}));
    additions.push_back(copy::advance(path, 3));
    removals.push_back(client::remove(path));
  }
  removals.push_back(client::remove("/many"));
  source.make("/many");
  source.ask_all(additions);
  for (std::size_t i = 0; i < kLarge; ++i) {
    source.make("/" + std::to_string(i), std::string(1'000'000, 'x'));
  }
  Options options = this->options();
  options.removal = Removal::kAll;
  const Report report = copy(options);
  CHECK(report.created == 1 + kMany + kLarge);
  CHECK(report.advanced == kMany);
  source.ask_all(removals);
  CHECK(copy(options).deleted == 1 + kMany);
  CHECK((target.content() == source.content()));
}

TEST_CASE_FIXTURE(Copies, "nothing is deleted if the source is empty") {
  target.make("/a");
  Options options = this->options();
  options.removal = Removal::kAll;
  Copier copier(options, nullptr);
  const Status done = copier.run();
  REQUIRE_FALSE(done.ok());
  CHECK(done.error().message.contains("nothing was deleted"));
  CHECK(target.content() == Content{{"/a", ""}});
}

TEST_CASE_FIXTURE(Copies,
                  "after a copy, sequential node numbers continue where the source left off") {
  source.make("/queue");
  const auto next = [](Cluster& cluster) {
    const Request request =
        client::create(jute::Op::kCreate, "/queue/n-", "", client::open_acl(), client::kSequential);
    return jute::Reader(cluster.ask(request)).text();
  };
  CHECK(next(source) == "/queue/n-0000000000");
  CHECK(next(source) == "/queue/n-0000000001");
  source.ask(client::remove("/queue/n-0000000001"));
  CHECK(copy(options()).advanced == 1);
  CHECK(next(target) == "/queue/n-0000000002");
}

TEST_CASE_FIXTURE(Copies, "a dry run only counts the changes that a copy would make") {
  source.make("/a");
  source.make("/a/b");
  Options options = this->options();
  options.dry_run = true;
  CHECK(copy(options).created == 2);
  CHECK(target.content().empty());
}

TEST_CASE_FIXTURE(Copies, "in follow mode, a copy keeps transferring changes until it is stopped") {
  source.make("/a");
  std::atomic<bool> stop{false};
  Options options = this->options();
  options.follow = true;
  options.stop = &stop;
  std::thread copying([&] { copy(options); });
  const auto arrives = [&](const Content& wanted) {
    const auto end = Clock::now() + std::chrono::seconds(30);
    while (target.content() != wanted && Clock::now() < end) std::this_thread::yield();
    return target.content() == wanted;
  };
  CHECK(arrives({{"/a", ""}}));
  source.make("/b", "later");
  CHECK(arrives({{"/a", ""}, {"/b", "later"}}));
  stop = true;
  copying.join();
}

}  // namespace
}  // namespace ticketd::copy
