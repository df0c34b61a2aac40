// The order of answers and events when clients send reads and writes without waiting.
#include <rapidcheck.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "net/access/file.h"
#include "tests/zookeeper/members.h"

namespace ticketd::zookeeper {
namespace {

using testing::Client;
using testing::Message;
using tree::Code;
using EventKind = tree::Event::Kind;

struct Step {
  Op op = Op::kPing;
  std::string path;
  std::string data;
  bool watch = false;
};
/// The successful writes of all clients, by zxid.
using History = std::map<std::int64_t, const Step*>;

std::string event_line(EventKind kind, const std::string& path) {
  return "event " + std::to_string(static_cast<int>(kind)) + " " + path;
}
std::string answer_line(std::int32_t xid, Code code, const std::string& value) {
  return std::to_string(xid) + ": " + std::to_string(static_cast<int>(code)) + " " + value;
}

/// Reference model: computes what a client would receive from a strictly sequential server. Assumes
/// that all nodes have the same parent.
class OneAtATime {
 public:
  explicit OneAtATime(const History& history) : history_(history) {}

  /// Runs the step in the model, at the point in the history where the real server ran it (`zxid`).
  void carry_out(std::int32_t xid, const Step& step, std::int64_t zxid) {
    // No request may take effect before an earlier request of the same client.
    RC_ASSERT(zxid >= zxid_);
    const bool succeeded = history_.contains(zxid) && history_.at(zxid) == &step;
    RC_ASSERT(!succeeded || zxid > zxid_);
    catch_up(succeeded ? zxid - 1 : zxid);
    const bool exists = nodes_.contains(step.path);
    Code code = exists ? Code::kOk : Code::kNoNode;
    if (step.op == Op::kCreate) code = exists ? Code::kNodeExists : Code::kOk;
    if (step.op == Op::kPing || step.op == Op::kGetChildren) code = Code::kOk;
    RC_ASSERT(succeeded == (writes(step.op) && code == Code::kOk));
    std::string value;
    if (step.op == Op::kGetData && exists) value = nodes_.at(step.path).data;
    if (step.op == Op::kExists && exists) value = std::to_string(nodes_.at(step.path).modified);
    if (step.op == Op::kGetChildren) value = std::to_string(nodes_.size());
    if (step.watch && (exists || step.op == Op::kExists)) watched_.insert(step.path);
    catch_up(zxid);
    lines.push_back(answer_line(xid, code, value));
  }

  std::vector<std::string> lines;

 private:
  struct Node {
    std::string data;
    std::int64_t modified = 0;
  };

  void catch_up(std::int64_t zxid) {
    for (auto each = history_.upper_bound(zxid_); each != history_.upper_bound(zxid); ++each) {
      const Step& write = *each->second;
      EventKind kind = write.op == Op::kCreate ? EventKind::kCreated : EventKind::kDataChanged;
      nodes_[write.path] = {write.data, each->first};
      if (write.op == Op::kDelete) {
        kind = EventKind::kDeleted;
        nodes_.erase(write.path);
      }
      if (watched_.erase(write.path) > 0) lines.push_back(event_line(kind, write.path));
    }
    zxid_ = zxid;
  }

  const History& history_;
  std::int64_t zxid_ = 0;
  std::map<std::string, Node> nodes_;
  std::set<std::string> watched_;
};

/// A client that sends all of its steps before it reads an answer.
struct Pipeline {
  Pipeline(testing::Members& members, std::uint64_t member) : client(members, member) {}

  void send(const Step& step) {
    steps.push_back(step);
    if (step.op == Op::kCreate) {
      client.create(step.path);
    } else if (step.op == Op::kDelete) {
      client.remove(step.path);
    } else if (step.op == Op::kSetData) {
      client.set(step.path, step.data);
    } else {
      client.send(step.op, step.path, step.watch);
    }
  }

  /// Receives the answers to all steps, and adds the successful writes to `history`.
  void receive(History& history) {
    while (zxids.size() < steps.size()) {
      const Message message = client.receive().value();
      jute::Reader in(message.body);
      if (message.xid == kEventXid) {
        const EventKind kind{in.i32()};
        in.i32();
        lines.push_back(event_line(kind, in.text()));
        continue;
      }
      const Step& step = steps[zxids.size()];
      zxids.push_back(message.zxid);
      const Code code{message.error};
      if (code == Code::kOk && writes(step.op)) history[message.zxid] = &step;
      lines.push_back(answer_line(message.xid, code, code == Code::kOk ? value(step.op, in) : ""));
    }
  }

  static std::string value(Op op, jute::Reader& in) {
    if (op == Op::kGetData) return in.text();
    if (op == Op::kGetChildren) return std::to_string(in.count());
    if (op != Op::kExists) return {};
    in.i64();
    return std::to_string(in.i64());
  }

  Client client;
  std::vector<Step> steps;
  /// The zxid in the header of each answer.
  std::vector<std::int64_t> zxids;
  std::vector<std::string> lines;
};

/// Returns a random number below `end`. Uses the full range regardless of RapidCheck's test size.
int below(int end) { return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange(0, end)); }

Step any_step(const std::string& parent, int number) {
  const Op op = *rc::gen::weightedElement<Op>({{3, Op::kCreate},
                                               {2, Op::kDelete},
                                               {6, Op::kSetData},
                                               {6, Op::kGetData},
                                               {3, Op::kExists},
                                               {1, Op::kGetChildren},
                                               {1, Op::kPing}});
  Step step{op, op == Op::kGetChildren ? parent : parent + "/" + std::to_string(below(3)), "",
            (op == Op::kGetData || op == Op::kExists) && below(2) == 0};
  if (op == Op::kSetData) {
    step.data = std::to_string(number) + std::string(below(6) == 0 ? tree::kInlineDataMax : 0, '.');
  }
  return step;
}

TEST_CASE(
    "pipelined reads and writes get the same answers and events as from a sequential server") {
  testing::Members members(3);
  const std::uint64_t leader = members.await_leader();
  int cases = 0;
  CHECK(rc::check("mixed pipelines", [&] {
    const std::string parent = "/" + std::to_string(++cases);
    Client founder(members, leader);
    RC_ASSERT(founder.error_of(founder.create(parent)) == 0);
    Pipeline here(members, leader);
    Pipeline there(members, leader % 3 + 1);
    for (int left = *rc::gen::inRange(1, 150); left > 0; --left) {
      (below(2) == 0 ? here : there).send(any_step(parent, left));
      if (below(12) == 0) members.run_for(static_cast<raft::Micros>(below(4'000)));
      if (below(40) > 0) continue;
      for (const auto& [id, node] : members.nodes) node.disk->clear_cache();
    }
    History history;
    for (Pipeline* each : {&here, &there}) each->receive(history);
    for (const Pipeline* each : {&here, &there}) {
      OneAtATime model(history);
      for (std::size_t i = 0; i < each->steps.size(); ++i) {
        model.carry_out(static_cast<std::int32_t>(i + 1), each->steps[i], each->zxids[i]);
      }
      RC_ASSERT(each->lines == model.lines);
    }
  }));
}

/// Sends 64 writes, each followed by a read. Returns the number of log entries that they needed.
std::uint64_t entries_for(Op read, std::size_t data_bytes, bool is_cached = true) {
  testing::Members members(1);
  Client client(members, 1);
  REQUIRE(client.error_of(client.create("/written")) == 0);
  REQUIRE(client.error_of(client.create("/read")) == 0);
  REQUIRE(client.error_of(client.set("/read", std::string(data_bytes, 'd'))) == 0);
  members.at(1).disk->prefetch_time = 0;
  if (!is_cached) members.at(1).disk->clear_cache();
  const services::StateStore& state = members.at(1).services->tree.state();
  const raft::Index before = state.position().index;
  std::vector<std::int32_t> xids;
  for (int pair = 0; pair < 64; ++pair) {
    xids.push_back(client.set("/written", ""));
    xids.push_back(client.send(read, "/read"));
  }
  for (const std::int32_t xid : xids) REQUIRE(client.error_of(xid) == 0);
  return state.position().index.value - before.value;
}

TEST_CASE("writes share a log entry even if there are reads of small nodes between them") {
  for (const Op read : {Op::kGetData, Op::kExists, Op::kPing}) CHECK(entries_for(read, 10) < 16);
  CHECK(entries_for(Op::kGetData, 10, false) < 16);
}

TEST_CASE("a deferred read returns no data if the client loses its permission while it waits") {
  testing::Members members(1);
  tree::Tree& tree = members.at(1).services->tree;
  const Options options;
  auto opened = Server::open(members.loop, options);
  REQUIRE(opened);
  members.ports[1] = *std::move(opened);
  members.ports[1]->start(tree, [] { return Role{"leader", 1, 0, 0}; });
  Client client(members, 1);
  REQUIRE(client.error_of(client.create("/a")) == 0);
  client.set("/a", "first");
  const std::int32_t read = client.send(Op::kGetData, "/a");
  client.set("/a", "second");
  // Neither write is committed, because virtual time does not advance here.
  REQUIRE(io::testing::run_until(members.loop, [&] { return tree.request_counts().waiting == 2; }));
  options.guard->install(*access::parse_rules("* - observe", "file"));
  while (const auto message = client.receive()) REQUIRE(message->xid != read);
}

TEST_CASE("only a limited number of reads are deferred, and reads of large nodes never are") {
  CHECK(entries_for(Op::kGetData, 10) >= 4);
  CHECK(entries_for(Op::kGetData, tree::kInlineDataMax + 1) == 64);
}

TEST_CASE("the pending requests of a connection are limited by number and by bytes") {
  io::Limits limits = Options().limits;
  SUBCASE("by number") { limits.pipeline = 3; }
  SUBCASE("by bytes") { limits.output_bytes = 2'500; }
  testing::Members members(1, limits);
  const tree::Tree& tree = members.at(1).services->tree;
  Client client(members, 1);
  for (int i = 0; i < 5; ++i) client.set("/", std::string(1'000, 'd'));
  REQUIRE(io::testing::run_until(members.loop, [&] { return tree.request_counts().waiting >= 3; }));
  members.loop.poll();
  CHECK(tree.request_counts().waiting == 3);
  for (std::int32_t xid = 1; xid <= 5; ++xid) CHECK(client.error_of(xid) == 0);
}

TEST_CASE("no read is deferred while a connection has too many unsent bytes") {
  io::Limits limits = Options().limits;
  limits.output_bytes = tree::kInlineDataMax;
  testing::Members members(1, limits);
  const tree::Tree& tree = members.at(1).services->tree;
  Client client(members, 1);
  REQUIRE(client.error_of(client.set("/", std::string(tree::kInlineDataMax + 1, 'd'))) == 0);
  const std::uint64_t before = tree.totals().nodes;
  client.create("/a");
  client.send(Op::kGetData, "/");
  client.create("/b");
  client.send(Op::kPing, "");
  client.create("/c");
  REQUIRE(io::testing::run_until(members.loop, [&] { return tree.request_counts().waiting == 1; }));
  members.loop.poll();
  members.world.run_for(100'000);  // without the event loop, which would send the answers
  CHECK(tree.totals().nodes <= before + 2);
  CHECK(members.run_until([&] { return tree.totals().nodes == before + 3; }));
}

}  // namespace
}  // namespace ticketd::zookeeper
