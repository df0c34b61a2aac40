// Batches wait at the leader's BulkGate, and members apply large entries at their own pace.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/series/checks.h"
#include "services/series/numbering/numbering.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Node 1 leads. The gate admits one batch of two takes at a time, and lets 63 of them wait.
struct Batches : Cluster {
  using Lines = std::vector<std::string>;

  Batches() {
    series_options.take_weight = services::BulkGate::kAdmittedWeightMax / 2;
    bootstrap(1);
    REQUIRE((join(2) && join(3)));
    world.run_for(kSecond);
    send(1, "", series::Declare{"s"});
    await(1);
  }

  static std::string in_short(const series::Answer& answer) {
    if (const auto* refusal = std::get_if<services::Refusal>(&answer)) return refusal->message;
    const auto* outcome = std::get_if<series::Outcome>(&answer);
    if (outcome == nullptr) return "unknown";
    if (outcome->is_refused()) return outcome->message;
    if (!outcome->documents.empty()) return outcome->documents[0].text;
    std::string all;
    for (const std::string& text : texts_of(*outcome)) all += (all.empty() ? "" : " ") + text;
    return all;
  }
  void send(std::uint64_t id, const std::string& name, series::Request request) {
    at(id).services->series.ask(std::move(request), [this, name](const series::Answer& answer) {
      answers.push_back(name + ": " + in_short(answer));
    });
  }
  /// Each letter is a reference.
  void send_batch(std::uint64_t id, const std::string& letters) {
    series::TakeMany batch{"s"};
    for (const char& letter : letters) REQUIRE(add_take(batch.takes, {&letter, 1}).value());
    send(id, letters, std::move(batch));
  }
  /// Returns the next answers in the order of their arrival.
  Lines await(std::size_t count) {
    REQUIRE(world.run_until([&] { return answers.size() >= count; }));
    return std::exchange(answers, {});
  }
  /// Leaves a batch from the leader and one from a follower at the gate.
  void hold_two_batches() {
    at(1).disk->busy = true;
    send_batch(1, "ab");
    world.run_for(kSecond);
    send_batch(2, "cd");
    world.run_for(kSecond / 10);
    REQUIRE(answers.empty());
  }
  bool is_gate_empty() { return at(1).services->series.holds_nothing(); }
  raft::Index applied_at(std::uint64_t id) { return at(id).replica->position().index; }

  const std::string too_many = "batches arrive faster than the leader can store them; try again";
  Lines answers;
};

TEST_CASE_FIXTURE(Batches, "a batch that takes too long is not written again when it is repeated") {
  for (auto& [id, node] : nodes) node.disk->flush = 19 * kSecond / 4;
  for (const std::string answer : {"ab: 1 2", "cd: 3 4"}) {
    const std::string letters = answer.substr(0, 2);
    send_batch(1, letters);
    CHECK(await(1) == Lines{letters + ": unknown"});
    world.run_for(kSecond);
    const raft::Index last = at(1).replica->node().last_index();
    send_batch(2, letters);
    CHECK(await(1) == Lines{answer});
    CHECK(at(1).replica->node().last_index() == last);
  }
  CHECK(is_gate_empty());
}

TEST_CASE_FIXTURE(Batches, "a single take passes the batches that wait") {
  for (const char* letters : {"ab", "cd", "ef"}) send_batch(1, letters);
  world.run_for(100);
  send(1, "x", series::Take{"s", "x"});
  CHECK(await(4) == Lines{"ab: 1 2", "x: 3", "cd: 4 5", "ef: 6 7"});
  CHECK(is_gate_empty());
}

TEST_CASE_FIXTURE(Batches, "a follower's large entry waits for a small save, unless that hangs") {
  series::TakeMany batch{"s"};
  for (int i = 0; i < 60; ++i) {
    const std::string reference = std::to_string(i) + std::string(250, 'r');
    REQUIRE(add_take(batch.takes, reference, {}, std::string(128, 'x')).value());
    REQUIRE(add_take(batch.takes, reference + "2").value());
  }
  send(1, "large", std::move(batch));
  await(1);
  const raft::Index large = applied_at(1);
  at(2).disk->hang();
  send(1, "x", series::Take{"s", "x"});
  CHECK(await(1) == Lines{"x: 121"});
  CHECK(applied_at(2) < large);
  world.run_for(10 * kSecond);
  CHECK(applied_at(2) == large);
}

TEST_CASE_FIXTURE(Batches, "a busy disk holds back only batches, and only while it is busy") {
  hold_two_batches();
  send(2, "x", series::Take{"s", "x"});
  CHECK(await(1) == Lines{"x: 1"});
  world.run_for(5'000);
  at(1).disk->busy = false;
  world.run_for(10'000);
  CHECK(await(0) == Lines{"ab: 2 3", "cd: 4 5"});
}

TEST_CASE_FIXTURE(Batches, "the disk's backlog delays batches only beside single takes") {
  send_batch(1, "ab");  // the gate now notices the declaration, which was a small request
  await(1);
  world.run_for(kSecond);
  at(1).disk->backlog = true;
  for (const char* letters : {"ab", "cd"}) send_batch(1, letters);
  world.run_for(kSecond / 50);
  CHECK(await(0) == Lines{"ab: 1 2", "cd: 3 4"});
  send(1, "x", series::Take{"s", "x"});
  send_batch(1, "ef");
  world.run_for(kSecond / 10);
  CHECK(await(0) == Lines{"x: 5"});
  at(1).disk->backlog = false;
  world.run_for(kSecond / 100);
  CHECK(await(0) == Lines{"ef: 6 7"});
}

TEST_CASE_FIXTURE(Batches, "the rests between batches make none of them miss its time") {
  send_batch(1, "ab");
  await(1);
  at(1).disk->backlog = true;
  for (const std::size_t batches : {1U, 5U, 20U, 60U}) {
    CAPTURE(batches);
    for (std::size_t i = 0; i < batches; ++i) send_batch(1, "ab");
    for (int i = 0; answers.size() < batches; ++i) {
      at(1).services->series.ask(series::Take{"s", std::to_string(i)}, [](const auto&) {});
      world.run_for(kSecond / 20);
    }
    CHECK(await(batches) == Lines(batches, "ab: 1 2"));
  }
}

TEST_CASE_FIXTURE(Batches, "a batch is refused after half of its time, and takes nothing") {
  hold_two_batches();
  world.run_for(at(1).replica->timeout() / 2);
  CHECK(await(0) == Lines{"ab: " + too_many, "cd: " + too_many});
  CHECK(is_gate_empty());
  at(1).disk->busy = false;
  send_batch(2, "ef");
  CHECK(await(1) == Lines{"ef: 1 2"});
}

TEST_CASE_FIXTURE(Batches, "a batch is refused at once if the waiting ones weigh too much") {
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 64; ++i) send_batch(1, "ab");
    CHECK(await(0) == Lines{"ab: " + too_many});
    CHECK(await(63) == Lines(63, "ab: 1 2"));
  }
}

TEST_CASE_FIXTURE(Batches, "waiting batches go to the next leader") {
  hold_two_batches();
  ask(1, net::TransferCall{raft::NodeId(3)});
  const Lines given = await(2);
  CHECK((given == Lines{"ab: 1 2", "cd: 3 4"} || given == Lines{"cd: 1 2", "ab: 3 4"}));
  CHECK(is_gate_empty());
}

TEST_CASE_FIXTURE(Batches, "closing a leader refuses the batches that wait") {
  hold_two_batches();
  at(1).replica->close();
  CHECK(await(0) == Lines{"ab: no leader accepted the request in time"});
  CHECK(is_gate_empty());
  crash(1);
  CHECK(await(1) == Lines{"cd: 1 2"});
}

TEST_CASE_FIXTURE(Batches, "a member applies a long queue over several turns") {
  crash(2);
  for (int i = 0; i < 40; ++i) take(1);
  applied_bytes_per_turn = 3 * at(1).durable->log.back().charge();
  restart(2);
  std::uint64_t last = applied_at(2).value, most_at_once = 0;
  REQUIRE(world.run_until([&] {
    most_at_once = std::max(most_at_once, applied_at(2).value - last);
    last = applied_at(2).value;
    return applied_at(2) == applied_at(1);
  }));
  CHECK(most_at_once == 3);
}

TEST_CASE_FIXTURE(Batches, "a follower saves no entry while too many wait to be applied") {
  take(1);
  unapplied_bytes_max = 5 * at(1).durable->log.back().charge();
  crash(2);
  restart(2);
  const auto has_caught_up = [this] { return applied_at(2) == applied_at(1); };
  REQUIRE(world.run_until(has_caught_up));
  at(2).disk->behind = true;
  for (int i = 0; i < 20; ++i) take(1);
  world.run_for(kSecond / 2);
  const raft::Index saved = at(2).durable->log.back().index;
  CHECK(saved > applied_at(2) + 5);
  CHECK(saved <= applied_at(2) + 7);
  at(2).disk->behind = false;
  world.run_for(10'000);
  CHECK(at(2).durable->log.back().index == applied_at(1));
  CHECK(world.run_until(has_caught_up));
}

}  // namespace
}  // namespace ticketd::replica::testing
