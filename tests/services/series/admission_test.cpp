// The limits of a leader's queues, and the way of a batch into the log.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "services/series/checks.h"
#include "services/series/series.h"
#include "tests/services/tree/alone.h"

namespace ticketd::series {
namespace {

using services::BulkGate;

/// Returns an encoded batch. Its series does not exist, so it is applied quickly.
std::string batch_call(std::size_t takes, std::size_t reference_bytes = 1) {
  TakeMany batch{"s"};
  while (batch.takes.size() < takes) REQUIRE(batch.takes.add({std::string(reference_bytes, 'r')}));
  return encode(batch);
}

/// A leader that admits, applies and confirms only when the test says so.
struct Admission : tree::Alone {
  Admission() { series.start(*this); }
  std::string why_closed() const override { return obstacle; }
  void confirm_read(std::function<void(bool)> done) override { reads.push_back(std::move(done)); }
  Result<services::LogPosition> propose(std::string command) override {
    if (std::exchange(is_overtaken, false)) apply_other_entry();
    return Alone::propose(std::move(command));
  }

  void apply_other_entry() {
    writable_state().apply(state().position().index + 1, term(), nullptr);
  }
  void send(const std::string& call, std::size_t times = 1) {
    for (unanswered += times; times > 0; --times) {
      REQUIRE(series.serve(call, timeout(),
                           [this](const services::LeaderReply& /*reply*/) { --unanswered; }));
    }
  }
  /// Returns the number of changes that are past the gate, and have no answer yet.
  std::size_t admit() {
    series.run({clock, true});
    return series.request_counts().waiting;
  }
  void pass(raft::Micros time) { series.run({clock = clock + time}); }
  void serve_all() {
    for (const auto& read : std::exchange(reads, {})) read(true);
    for (int turns = 0; turns < 100; ++turns, clock = clock + 1'000) turn(series);
  }
  void refuse_reads() {
    for (const auto& read : std::exchange(reads, {})) read(false);
  }

  Series series{{}};
  std::string obstacle;
  /// Puts another service's entry before the next proposal.
  bool is_overtaken = false;
  std::vector<std::function<void(bool)>> reads;
  std::size_t unanswered = 0;
};

TEST_CASE_FIXTURE(Admission, "each limit is the same after an overload, however that has ended") {
  std::string call;
  std::size_t limit = 0;
  std::vector<std::string> ends{"timeout", "lost leadership", "success", "shutdown"};
  const auto group_of = [](const Take& take) {
    return services::encode_requests(std::vector<Request>(128, take), {encode, decode_request});
  };
  SUBCASE("the number of batches") {
    call = batch_call(1);
    limit = BulkGate::kWaitingMax;
  }
  SUBCASE("the number of changes") {
    call = group_of({"s", "r"});
    limit = Series::Queue::kMaxWaiting / 128;
    ends = {"timeout"};  // slow, and queues_model_test.cpp has the other ends
  }
  SUBCASE("the bytes of changes") {
    call = group_of({std::string(255, 's'), std::string(255, 'r')});
    limit = (4 << 20) / call.size();
    ends = {"lost leadership", "timeout"};
  }
  SUBCASE("the number of reads") {
    call = encode(FindNumber{"s", "1"});
    limit = 16'384;
    ends = {"lost leadership", "shutdown"};
  }
  SUBCASE("the number of long reads") {
    call = encode(List{});
    limit = 256;
  }
  for (const std::string& end : ends) {
    CAPTURE(end);
    send(call, limit + 2);
    CHECK(unanswered == limit);
    CHECK_FALSE(series.holds_nothing());
    if (end == "timeout") pass(timeout());
    if (end == "lost leadership") series.leader_changed(services::Leadership::kNowhere);
    if (end == "success") serve_all();
    if (end == "shutdown") series.close();
    refuse_reads();
    REQUIRE(unanswered == 0);
    REQUIRE(series.holds_nothing());
  }
}

TEST_CASE_FIXTURE(Admission,
                  "a batch weighs by its takes and bytes, and yields only to small requests") {
  std::string call;  // weighs a little less than 128 KiB
  SUBCASE("many takes") { call = batch_call(3'500); }
  SUBCASE("many bytes") { call = batch_call(420, 255); }
  for (const std::string before :
       {"nothing", "a take", "batches", "another service", "both", "a read"}) {
    CAPTURE(before);
    pass(BulkGate::kSharedFor);
    if (before == "a take") send(encode(Take{"s", "r"}));
    is_overtaken = before == "both";
    if (before == "batches" || before == "both") send(call, 2);
    if (before == "another service") apply_other_entry();
    if (before == "a read") send(encode(List{}));
    serve_all();
    send(call, 9);
    const bool yields = before == "a take" || before == "another service" || before == "both";
    CHECK(admit() == (yields ? 1 : 8));
    serve_all();
    REQUIRE(series.holds_nothing());
  }
}

TEST_CASE_FIXTURE(Admission,
                  "a batch that fails behind the gate is answered in time, and frees it") {
  for (const std::string failure : {"closed", "no space", "no commit", "snapshot", "no commit"}) {
    CAPTURE(failure);
    send(batch_call(1));
    CHECK(series.run({clock}).time <= clock + timeout() / 2);
    pass(timeout() / 4);
    if (failure == "closed") obstacle = failure;
    if (failure == "no space") why_full = failure;
    CHECK(admit() == (obstacle.empty() && why_full.empty() ? 1 : 0));
    if (failure == "snapshot") series.replaced(raft::Index(9));
    refuse_reads();
    pass(timeout() * 3 / 4 - 1);
    CHECK(unanswered == (failure == "no commit" ? 1 : 0));
    pass(1);
    REQUIRE(series.holds_nothing());
    obstacle = why_full = "";
    pass(services::BulkGate::kRepeatedFor);  // until then, the next batch would be looked up first
  }
}

TEST_CASE("a list keeps neighboring takes apart that differ in any of their fields") {
  const auto take_number = [](unsigned digits) -> PackedTake {
    const Date dates[] = {{}, Date::of(2026, 1, 1), Date::of(2026, 1, 2)};
    const std::string_view texts[] = {"", "x", "y"};
    return {"r", dates[digits % 3], texts[digits / 3 % 3], texts[digits / 9 % 3]};
  };
  for (unsigned pair = 0; pair < 27 * 27; ++pair) {
    CAPTURE(pair);
    const std::vector takes{take_number(pair), take_number(pair / 27), take_number(pair)};
    TakeList list, decoded;
    for (const PackedTake& take : takes) {
      REQUIRE((list.add(take) && decoded.add(take)));
      decoded = TakeList::decode(decoded.bytes()).value();
    }
    REQUIRE((list.read() == takes && decoded.read() == takes && decoded.size() == takes.size()));
  }
}

TEST_CASE("each text of a take counts toward the bytes of a list, and a refusal leaves no trace") {
  TakeList list;
  const std::string text(60, 'x');
  while (list.bytes().size() + 300 < TakeList::kBytesMax) REQUIRE(list.add({text + text}));
  while (list.bytes().size() + text.size() < TakeList::kBytesMax) REQUIRE(list.add({"r"}));
  const PackedTake small{"r", Date::of(2026, 1, 1)};
  for (const auto field : {&PackedTake::reference, &PackedTake::fingerprint, &PackedTake::period}) {
    PackedTake large = small;
    large.*field = text;
    CHECK_FALSE(list.add(large));
  }
  REQUIRE(list.add(small));
  CHECK(list.read().at(list.size() - 1) == small);
}

}  // namespace
}  // namespace ticketd::series
