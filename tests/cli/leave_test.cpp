#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/commands/commands.h"
#include "cli/rpc/local_node.h"
#include "replica/services.h"
#include "store/files/file.h"
#include "store/lmdb_disk.h"
#include "tests/cli/captured.h"
#include "tests/cli/scripted_cluster.h"

namespace ticketd::cli {
namespace {

using Calls = std::vector<std::string>;

constexpr std::uint64_t kMapBytes = 16 << 20;

/// The data directory of node 2, incarnation 3, with the given members.
class NodeData {
 public:
  explicit NodeData(const std::vector<raft::Member>& members, std::uint64_t incarnation = 3) {
    make(members, incarnation);
  }

  void make(const std::vector<raft::Member>& members, std::uint64_t incarnation) const {
    store::DiskOptions options;
    options.path = path();
    options.map_bytes = kMapBytes;
    options.machines = &replica::machines();
    auto lock = store::DirectoryLock::acquire(path(), true);
    auto disk = store::LmdbDisk::open(std::move(**lock), options, [](const auto&) {});
    REQUIRE(disk.ok());
    store::Identity identity;
    identity.node = raft::NodeId(2);
    identity.incarnation = raft::Incarnation(incarnation);
    identity.cluster_id = 0xabc;
    if (members.empty()) {
      REQUIRE((*disk)->set_identity(identity).ok());
    } else {
      REQUIRE((*disk)->bootstrap(identity, raft::Configuration(members)).ok());
    }
    (*disk)->close();
  }

  std::string path() const { return directory_ / "node"; }
  bool is_there() const { return store::holds_data(path()); }

  /// Locks the directory like a running node, until the result is destroyed.
  store::DirectoryLock run() const {
    auto lock = store::DirectoryLock::acquire(path(), false);
    REQUIRE((*lock)->announce("127.0.0.1:9002").ok());
    return std::move(**lock);
  }

  Answer leave(RpcClient& rpc) const {
    return captured([&] {
      return cli::leave({{path(), kMapBytes}, std::chrono::milliseconds(50)}, rpc);
    });
  }

 private:
  TemporaryDirectory directory_;
};

const std::vector<raft::Member> kThree = {voter(1, 1), voter(2, 3), voter(3, 5)};

TEST_CASE("the leave command removes a stopped node, confirms the removal, and deletes the data") {
  const NodeData data(kThree);
  ScriptedCluster cluster(kThree);
  cluster.on_removed = [&] { CHECK(data.is_there()); };
  const Answer answer = data.leave(cluster);
  CHECK(answer.code == 0);
  CHECK(contains(answer.out, "node 2 has left its cluster"));
  CHECK(cluster.calls == Calls{"members", "remove 2.3", "members"});
  CHECK(cluster.contacts == Calls{"127.0.0.1:9001", "127.0.0.1:9003"});
  CHECK(cluster.expected_cluster == 0xabc);
  CHECK(store::list_directory(data.path()) == std::vector<std::string>{"left"});
}

TEST_CASE("the leave command removes a running node, and deletes its data when the process exits") {
  const NodeData data(kThree);
  std::optional<store::DirectoryLock> process = data.run();
  ScriptedCluster cluster(kThree);
  cluster.on_pause = [&] {
    CHECK(data.is_there());
    if (cluster.pauses == 3) process.reset();
  };
  const Answer answer = data.leave(cluster);
  CHECK(answer.code == 0);
  CHECK(cluster.calls ==
        Calls{"status 127.0.0.1:9002", "members", "leave 127.0.0.1:9002", "remove 2.3", "members"});
  CHECK(cluster.contacts == Calls{"127.0.0.1:9001", "127.0.0.1:9003", "127.0.0.1:9002"});
  CHECK(cluster.pauses == 3);
  CHECK_FALSE(data.is_there());
}

TEST_CASE("the leave command fails if another node answers at the node's address") {
  const NodeData data(kThree);
  const store::DirectoryLock process = data.run();
  net::StatusReply other;
  other.cluster_id = 0xabc;
  other.self = kThree[1].id;
  for (const std::string wrong : {"node", "incarnation", "cluster"}) {
    CAPTURE(wrong);
    ScriptedCluster cluster(kThree);
    cluster.impostor = other;
    if (wrong == "node") cluster.impostor->self.node = raft::NodeId(3);
    if (wrong == "incarnation") cluster.impostor->self.incarnation = raft::Incarnation(4);
    if (wrong == "cluster") cluster.impostor->cluster_id = 0xabd;
    const Answer answer = data.leave(cluster);
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "belongs to node 2, but the node running at 127.0.0.1:9002 is"));
    CHECK(contains(answer.err, "Nothing was changed"));
    CHECK(cluster.calls == Calls{"status 127.0.0.1:9002"});
    CHECK(data.is_there());
  }
}

TEST_CASE("a command can read the identity of a node from its data while the node runs") {
  const NodeData data(kThree);
  int ready[2];
  int done[2];
  REQUIRE(::pipe(ready) == 0);
  REQUIRE(::pipe(done) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    ::close(done[1]);
    store::DiskOptions options;
    options.path = data.path();
    options.map_bytes = kMapBytes;
    options.machines = &replica::machines();
    auto disk = store::LmdbDisk::open(data.run(), options, [](const auto&) {});
    char byte = disk.ok() ? 'y' : 'n';
    byte = ::write(ready[1], &byte, 1) == 1 ? byte : 'n';
    while (::read(done[0], &byte, 1) > 0) {
    }
    ::_exit(0);
  }
  ::close(ready[1]);
  char opened = 0;
  CHECK(::read(ready[0], &opened, 1) == 1);
  CHECK(opened == 'y');
  const Result<store::Identity> identity = read_identity(data.path());
  REQUIRE_MESSAGE(identity.ok(), (identity ? "" : identity.error().message));
  CHECK(identity->node == raft::NodeId(2));
  CHECK(identity->incarnation == raft::Incarnation(3));
  CHECK(identity->cluster_id == 0xabc);
  ::close(done[1]);
  ::waitpid(child, nullptr, 0);
  for (const int end : {ready[0], done[0]}) {
    ::close(end);
  }

  const TemporaryDirectory nothing;
  CHECK(contains(read_identity(nothing / "").error().message, "cannot read which node"));
}

TEST_CASE("the leave command keeps the data if another node has taken over the directory") {
  const NodeData data(kThree);
  std::optional<store::DirectoryLock> process = data.run();
  ScriptedCluster cluster(kThree);
  cluster.on_pause = [&] {
    if (!process) return;
    REQUIRE(store::destroy(*std::exchange(process, std::nullopt)).ok());
    data.make(kThree, 77);
  };
  const Answer answer = data.leave(cluster);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "a different node, node 2, incarnation 77"));
  CHECK(data.is_there());
}

TEST_CASE("the leave command changes nothing if there is no leader") {
  const NodeData data(kThree);
  for (const bool runs : {false, true}) {
    CAPTURE(runs);
    std::optional<store::DirectoryLock> process;
    if (runs) process = data.run();
    ScriptedCluster cluster(kThree);
    cluster.leader_reachable = false;
    const Answer answer = data.leave(cluster);
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "nothing was changed"));
    CHECK(cluster.calls.back() == "members");
    CHECK(data.is_there());
  }
}

TEST_CASE("the leave command keeps the data if the removal is refused") {
  const NodeData data(kThree);
  ScriptedCluster cluster(kThree);
  cluster.removes = false;
  cluster.removal_answer =
      net::Reply(refusal(services::Reason::kRefused, "no live majority"));
  const Answer answer = data.leave(cluster);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "no live majority. No data was destroyed"));
  CHECK(cluster.calls == Calls{"members", "remove 2.3", "members"});
  CHECK(data.is_there());
}

TEST_CASE("the leave command succeeds if the node was removed but the reply was lost") {
  const NodeData data(kThree);
  ScriptedCluster cluster(kThree);
  cluster.removal_answer = Result<net::Reply>(Error{"no reply; it may have been done"});
  CHECK(data.leave(cluster).code == 0);
  CHECK_FALSE(data.is_there());
}

TEST_CASE("the leave command keeps the data if the removal cannot be confirmed") {
  const NodeData data(kThree);
  for (const bool answered : {false, true}) {
    ScriptedCluster cluster(kThree);
    cluster.removes = false;
    if (!answered) {
      cluster.removal_answer = Result<net::Reply>(Error{"no reply; it may have been done"});
    }
    const Answer answer = data.leave(cluster);
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, answered ? "not confirmed" : "may have been done"));
    CHECK(data.is_there());
  }
}

TEST_CASE("the leave command deletes the data of a node that was already removed") {
  const NodeData data(kThree);
  // The node's id now belongs to a later incarnation, which must not be removed.
  ScriptedCluster cluster({voter(1, 1), voter(2, 8)});
  CHECK(data.leave(cluster).code == 0);
  CHECK(cluster.calls == Calls{"members"});
  CHECK_FALSE(data.is_there());
}

TEST_CASE("the last voter cannot leave its cluster, and the error suggests 'ticketd drop'") {
  const std::vector<raft::Member> one = {voter(2, 3)};
  SUBCASE("if the last voter is stopped, 'leave' fails without contacting the cluster") {
    const NodeData data(one);
    ScriptedCluster cluster(one);
    const Answer answer = data.leave(cluster);
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "ticketd drop"));
    CHECK(cluster.calls.empty());
    CHECK(data.is_there());
  }
  SUBCASE("if the last voter is running, 'leave' fails after reading the member list") {
    const NodeData data(one);
    const store::DirectoryLock process = data.run();
    ScriptedCluster cluster(one);
    const Answer answer = data.leave(cluster);
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "ticketd drop"));
    CHECK(cluster.calls == Calls{"status 127.0.0.1:9002", "members"});
    CHECK(data.is_there());
  }
}

TEST_CASE("the leave command keeps the data of a node whose process does not exit") {
  const NodeData data(kThree);
  const store::DirectoryLock process = data.run();
  ScriptedCluster cluster(kThree);
  const Answer answer = data.leave(cluster);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "process " + std::to_string(::getpid()) + " is still running"));
  CHECK(data.is_there());
}

TEST_CASE("a node that is in no cluster cannot leave, and the error suggests 'ticketd drop'") {
  const NodeData data({}, 0);
  ScriptedCluster cluster(kThree);
  const Answer answer = data.leave(cluster);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "ticketd drop"));
  CHECK(cluster.calls.empty());
  CHECK(data.is_there());
}

TEST_CASE("the commands 'leave' and 'drop' fail if there is no data") {
  const TemporaryDirectory directory;
  ScriptedCluster cluster(kThree);
  const Answer left = captured([&] {
    return leave({{directory / "none", kMapBytes}, std::chrono::milliseconds(50)}, cluster);
  });
  CHECK(left.code == 1);
  CHECK(contains(left.err, "No database available"));
  const Answer dropped = captured([&] { return drop({{directory / "none"}, true}); });
  CHECK(dropped.code == 1);
  CHECK(contains(dropped.err, "No database available"));
  CHECK_FALSE(std::filesystem::exists(directory / "none"));
}

TEST_CASE("the drop command destroys data only after confirmation, and only of a stopped node") {
  const NodeData data(kThree);
  const Answer unasked = captured([&] { return drop({{data.path()}, false}); });
  CHECK(unasked.code == 1);
  CHECK(contains(unasked.err, "--yes"));
  CHECK(data.is_there());
  {
    const store::DirectoryLock process = data.run();
    const Answer running = captured([&] { return drop({{data.path()}, true}); });
    CHECK(running.code == 1);
    CHECK(contains(running.err, "pid " + std::to_string(::getpid())));
    CHECK(data.is_there());
  }
  CHECK(captured([&] { return drop({{data.path()}, true}); }).code == 0);
  CHECK_FALSE(std::filesystem::exists(data.path()));
}

}  // namespace
}  // namespace ticketd::cli
