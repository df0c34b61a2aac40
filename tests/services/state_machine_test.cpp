#include "services/state_machine.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>

namespace ticketd::services {
namespace {

/// A state machine that accepts only keys that start with `letter`. If the letter is 'a', it also
/// checks that the first counter equals the number of records.
class Lettered final : public StateMachine {
 public:
  Lettered(std::uint8_t number, char letter) : number_(number), letter_(letter) {}
  std::uint8_t number() const override { return number_; }
  Result<std::unique_ptr<Command>> decode(std::string_view) const override {
    return Error{std::string("decoded by ") + letter_};
  }
  bool accepts(std::string_view key, std::string_view) const override {
    return key.starts_with(letter_);
  }
  Status matches(const Census& census, const Position& position) const override {
    if (letter_ != 'a' || census.of_kind('a') == position.counters[0]) return {};
    return Error{"another number of records"};
  }
  std::uint64_t counters_hash(const Position& position) const override {
    return letter_ == 'a' ? position.counters[1] : 0;
  }
  std::string summary(const Position&) const override { return std::string(1, letter_); }

 private:
  const std::uint8_t number_;
  const char letter_;
};

struct Fixture {
  const Lettered a{1, 'a'};
  const Lettered b{2, 'b'};
  const StateMachines machines{{&a, &b}};
};

TEST_CASE_FIXTURE(Fixture, "the first byte of a command identifies its service") {
  CHECK(machines.decode("\x01").error().message == "decoded by a");
  CHECK(machines.decode("\x02rest").error().message == "decoded by b");
  CHECK(machines.decode("\x03").error().message ==
        "a command for service 3, which this ticketd does not know");
  CHECK(machines.decode("").error().message == "an empty command");
}

TEST_CASE_FIXTURE(Fixture, "a record is rejected if no service accepts its key") {
  CHECK(machines.accept("a1", ""));
  CHECK(machines.accept("b1", ""));
  CHECK_FALSE(machines.accept("c1", ""));
  CHECK_FALSE(machines.accept("", ""));
}

TEST_CASE_FIXTURE(
    Fixture, "stored records are checked against the counters and the digest of a log position") {
  Census census;
  census.add("a1", "x");
  census.add("b1", "y");
  CHECK(census.records() == 2);
  Position position;
  position.counters = {1, 5, 0, 0};
  position.digest = record_hash("a1", "x") + record_hash("b1", "y") + 5;
  CHECK(machines.match(census, position).ok());
  position.counters[0] = 2;
  CHECK(machines.match(census, position).error().message == "another number of records");
  position.counters = {1, 4, 0, 0};
  CHECK(machines.match(census, position).error().message.contains("do not match their digest"));
}

TEST_CASE_FIXTURE(Fixture, "the summary of the replicated state includes every service") {
  CHECK(machines.summary({}) == "a, b");
}

}  // namespace
}  // namespace ticketd::services
