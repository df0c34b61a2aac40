#include <rapidcheck.h>

#include <limits>
#include <string>

#include "base/random.h"
#include "raft/configuration.h"
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

std::string random_address(Random& random) {
  return std::string(random.chance(1, 3) ? 0 : random.between(1, Addresses::kMaxAddressBytes), 'a');
}

std::uint64_t random_number(Random& random) {
  constexpr std::uint64_t kLargest = std::numeric_limits<std::uint64_t>::max();
  return random.chance(1, 4) ? kLargest - random.below(2) : random.below(8);
}

Configuration random_configuration(Random& random) {
  const LogFormat log_format = random.chance(1, 2) ? kOldestLogFormat : kNewestLogFormat;
  Configuration configuration({}, log_format);
  for (std::uint64_t count = random.below(Configuration::kMaxMembers) + 1; count > 0; --count) {
    Member one;
    one.id = {NodeId(random_number(random)), Incarnation(random_number(random))};
    one.voter = configuration.empty() || random.chance(1, 2) || count == 1;
    one.promote = random.chance(1, 2);
    if (random.chance(1, 3)) {
      one.replaces = MemberId{NodeId(random_number(random)), Incarnation(random_number(random))};
    }
    one.join_token = random.next();
    one.addresses.peer = random_address(random);
    one.addresses.set("http", random_address(random));
    one.addresses.set("redis", random_address(random));
    if (log_format == kNewestLogFormat) {
      one.addresses.set(std::string(random.between(1, 3), 'z'), random_address(random));
    }
    configuration = configuration.with(one);
  }
  if (log_format == kNewestLogFormat && random.chance(1, 3)) {
    configuration = configuration.closed_for(
        std::vector<std::string>(random.between(1, Configuration::kMaxFounders), "a:1"));
  }
  return configuration;
}

TEST_CASE("a configuration survives encoding and decoding") {
  CHECK(Configuration::decode(Configuration().encode()).value().empty());
  CHECK(rc::check([](std::uint64_t seed) {
    Random random(seed);
    const Configuration configuration = random_configuration(random);
    RC_ASSERT(Configuration::decode(configuration.encode()).value() == configuration);
  }));
}

TEST_CASE("damaged bytes are rejected, unless they happen to encode a valid configuration") {
  CHECK(rc::check([](std::uint64_t seed) {
    Random random(seed);
    std::string bytes = random_configuration(random).encode();
    switch (random.below(3)) {
      case 0:
        bytes.resize(random.below(bytes.size()));
        break;
      case 1:
        bytes[random.below(bytes.size())] = static_cast<char>(random.next());
        break;
      default:
        bytes += '\0';
    }
    const Result<Configuration> decoded = Configuration::decode(bytes);
    RC_ASSERT((!decoded || decoded->encode() == bytes));
    RC_ASSERT((!decoded || decoded->empty() || decoded->voter_count() > 0));
  }));
}

TEST_CASE("a configuration without a voter, or with too many members, is rejected") {
  CHECK(!Configuration::decode(with_learner({}, 1).encode()));
  std::string too_many = voters({1}).encode();
  too_many[1] = 33;
  CHECK(!Configuration::decode(too_many));
}

TEST_CASE("an unknown log format is rejected, with advice to start the newer release") {
  const std::string newer = voters({1}).in_format(kNewestLogFormat + 1).encode();
  const Result<Configuration> decoded = Configuration::decode(newer);
  REQUIRE_FALSE(decoded);
  CHECK(decoded.error().message.starts_with("this cluster uses log format " +
                                            std::to_string(kNewestLogFormat + 1) + ","));
  CHECK(decoded.error().message.find("start the newer ticketd") != std::string::npos);
  std::string other_layout = voters({1}).in_format(kNewestLogFormat).encode();
  other_layout[0] = 3;
  CHECK(!Configuration::decode(other_layout));
}

TEST_CASE("a configuration in the oldest log format has the same bytes as in the first release") {
  Member one;
  one.id = member(1);
  one.voter = true;
  one.addresses = {"a:1", {{"http", "b:2"}}};
  CHECK(Configuration({one}, kOldestLogFormat).encode() ==
        std::string("\x01\x01\x01\x01\x01\0\0\0\0\0\0\0\0\x03" "a:1\x03" "b:2\0", 22));
}

TEST_CASE("find_node() returns the newest incarnation of a node") {
  Member old_one;
  old_one.id = {NodeId(4), Incarnation(3)};
  old_one.voter = true;
  Member new_one;
  new_one.id = {NodeId(4), Incarnation(9)};
  const Configuration configuration({new_one, old_one});
  CHECK(configuration.find_node(NodeId(4))->id == new_one.id);
  CHECK(configuration.find_node(NodeId(5)) == nullptr);
  CHECK(configuration.is_voter(old_one.id));
  CHECK(!configuration.is_voter(new_one.id));
  CHECK(configuration.without(new_one.id).find_node(NodeId(4))->id == old_one.id);
}

TEST_CASE("with() returns a copy that includes the given member, ordered by id") {
  const Configuration three = voters({1, 2, 3});
  const Configuration four = with_learner(three, 0);
  CHECK(three.members().size() == 3);
  CHECK(four.members().front().id == member(0));
  CHECK(four.voter_count() == 3);
  CHECK(four.quorum_size() == 2);
  CHECK(voters({1, 2, 3, 4}).quorum_size() == 3);
}

}  // namespace
}  // namespace ticketd::raft::testing
