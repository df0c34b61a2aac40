// Runs the workloads against a fake cluster, with and without planted bugs.
#include "jepsen/ticket/workload.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <asio/post.hpp>
#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "jepsen/nemesis/nemesis.h"
#include "jepsen/ticket/plugin.h"
#include "tests/jepsen/histories.h"

namespace ticketd::jepsen {
namespace {

/// Bugs of the fake cluster.
enum class Bug { kNone, kTwice, kSkip, kStale, kForgetKeys, kNoAnswer, kOutOfOrder };

/// The fake cluster's sequences and idempotency keys. Used by the clients' thread only.
struct FakeCluster {
  Bug bug = Bug::kNone;
  Random random{9};
  std::map<std::string, std::uint64_t> next;
  std::map<std::string, Reply> by_key;

  Reply answer(const TicketRequest& request) {
    std::uint64_t& number =
        next.try_emplace(request.sequence, request.sequence.empty()).first->second;
    const bool misbehaves = random.chance(1, 10);
    Reply reply;
    reply.type = EventType::kOk;
    if (request.function == Function::kRead) {
      // A stale read goes back far enough that no concurrent operation can explain its result.
      reply.end = misbehaves && bug == Bug::kStale && number > 50 ? number - 50 : number;
      return reply;
    }
    if (!request.key.empty() && !(misbehaves && bug == Bug::kForgetKeys)) {
      const auto known = by_key.find(request.key);
      if (known != by_key.end()) return known->second;
    }
    if (misbehaves && bug == Bug::kTwice && number > 1) --number;
    if (misbehaves && bug == Bug::kSkip) ++number;
    reply.begin = number;
    reply.end = number += request.count;
    if (!request.key.empty()) by_key[request.key] = reply;
    return reply;
  }
};

/// Some requests fail, and some have an unknown outcome.
class FakeClient : public TicketClient {
 public:
  FakeClient(asio::io_context& loop, FakeCluster& cluster) : loop_(loop), cluster_(cluster) {}

  void ask(std::uint32_t node, Requests requests, Clock::time_point, Callback on_reply) override {
    std::vector<Reply> replies;
    for (const TicketRequest& request : requests) replies.push_back(reply_to(request, node));
    const auto plain = [](const TicketRequest& request) {
      return request.function == Function::kTake && request.count == 1 && !request.unsupported;
    };
    if (cluster_.bug == Bug::kOutOfOrder && plain(requests.front()) && plain(requests.back())) {
      std::swap(replies.front(), replies.back());
    }
    asio::post(loop_, [on_reply = std::move(on_reply), replies = std::move(replies)] {
      for (std::size_t which = 0; which < replies.size(); ++which) on_reply(which, replies[which]);
    });
  }

  bool keeps_order() const override { return true; }

  void cut() override {}

 private:
  Reply reply_to(const TicketRequest& request, std::uint32_t node) {
    Reply reply;
    const std::uint64_t fate = cluster_.random.below(20);
    if (fate == 0 || request.invalid()) {
      reply.type = EventType::kFail;
      reply.error = "refused";
    } else if (fate != 1) {
      reply = cluster_.answer(request);
      reply.node = node;
    }
    if (fate <= 2 && reply.type != EventType::kFail) reply = {EventType::kInfo, 0, 0, 0, "lost"};
    reply.malformed = cluster_.bug == Bug::kNoAnswer && reply.type == EventType::kInfo;
    return reply;
  }

  asio::io_context& loop_;
  FakeCluster& cluster_;
};

struct Outcomes {
  Verdict verdict;
  std::string summary;
  std::size_t left = 0;
  Tally tally;
  std::vector<std::string> malformed;
};

Outcomes run_against(Bug bug, std::vector<WorkloadKind> kinds) {
  const std::filesystem::path file = std::filesystem::temp_directory_path() /
                                     ("ticketd-workload-" + std::to_string(::getpid()) + ".edn");
  FakeCluster cluster;
  cluster.bug = bug;
  Outcomes outcomes;
  {
    Recorder recorder(file);
    WorkloadOptions options;
    options.kinds = std::move(kinds);
    options.rate = 100'000;
    Workload workload(
        options, 3,
        [&](asio::io_context& loop, std::size_t) {
          return std::make_unique<FakeClient>(loop, cluster);
        },
        [] { return Status(); }, recorder);
    REQUIRE(workload.start().ok());
    while (workload.tally().ok < 3000) std::this_thread::yield();
    outcomes.left = workload.finish(std::chrono::seconds(60));
    outcomes.tally = workload.tally();
    outcomes.malformed = workload.malformed();
    const auto history = recorder.finish();
    REQUIRE_MESSAGE(history.ok(), history.error().message);
    outcomes.verdict = check(*history);
    outcomes.summary = describe(*history, outcomes.verdict);
    // The file must contain the same history.
    const auto read = read_history(file);
    REQUIRE_MESSAGE(read.ok(), read.error().message);
    CHECK(read->operations.size() == history->operations.size());
    CHECK(describe(*read, check(*read)) == outcomes.summary);
  }
  std::filesystem::remove(file);
  return outcomes;
}

const std::vector<WorkloadKind> kAll = {WorkloadKind::kTickets, WorkloadKind::kSequences,
                                        WorkloadKind::kRanges, WorkloadKind::kRetries,
                                        WorkloadKind::kPipelines};

TEST_CASE("a correct server passes all workloads") {
  const Outcomes outcomes = run_against(Bug::kNone, kAll);
  CHECK_MESSAGE(outcomes.verdict.decision == Decision::kValid, outcomes.summary);
  CHECK(outcomes.left == 0);
  CHECK(outcomes.tally.unknown > 100);
  CHECK(outcomes.tally.failed > 100);
  CHECK(outcomes.verdict.searched == 0);
  CHECK(outcomes.malformed.empty());
}

TEST_CASE("every workload catches a server that issues numbers twice") {
  for (const WorkloadKind kind : kAll) {
    CHECK(run_against(Bug::kTwice, {kind}).summary.find("issued twice") != std::string::npos);
  }
}

TEST_CASE("workloads with idempotency keys catch a server that skips numbers") {
  for (const WorkloadKind kind : {WorkloadKind::kRanges, WorkloadKind::kRetries}) {
    CHECK(run_against(Bug::kSkip, {kind}).verdict.decision == Decision::kViolated);
  }
}

TEST_CASE("the sequences workload catches a server with stale reads") {
  CHECK(run_against(Bug::kStale, {WorkloadKind::kSequences}).summary.find("returned before") !=
        std::string::npos);
}

TEST_CASE("the retries workload catches a server that forgets idempotency keys") {
  CHECK(run_against(Bug::kForgetKeys, {WorkloadKind::kRetries}).verdict.decision ==
        Decision::kViolated);
}

TEST_CASE("the pipelines workload catches a server that executes a pipeline out of order") {
  CHECK(run_against(Bug::kOutOfOrder, {WorkloadKind::kPipelines}).summary.find("out of order") !=
        std::string::npos);
}

TEST_CASE("a workload reports answers that ticketd never gives") {
  CHECK_FALSE(run_against(Bug::kNoAnswer, {WorkloadKind::kTickets}).malformed.empty());
}

TEST_CASE("nemeses and workloads are found by name") {
  CHECK(nemesis_named("kill") != nullptr);
  CHECK(nemesis_named("partition-ring")->needs_network);
  CHECK(nemesis_named("") == nullptr);
  const auto tickets = make_ticket_plugin();
  CHECK(tickets->workloads().at(static_cast<std::size_t>(WorkloadKind::kRanges)) == "ranges");
  CHECK(tickets->choose("ranges"));
  CHECK_FALSE(tickets->choose("range"));
}

}  // namespace
}  // namespace ticketd::jepsen
