// Tests recovery from simulated disks, and the detection of flipped bits.
#include "tests/sim/node/durable_state.h"

#include <doctest/doctest.h>

namespace ticketd::sim {
namespace {

raft::Save save_of(std::uint64_t index, const std::string& payload) {
  raft::Save save;
  save.hard_state = raft::HardState{};
  save.hard_state->current_term = raft::Term(1);
  save.entries = {
      {raft::Index(index), raft::Term(1), raft::EntryType::kCommand, raft::Payload(payload)}};
  return save;
}

/// The disk of an initial member that has started once.
struct Fixture {
  Fixture() {
    durable.make_journal({77, 16 * store::kBlockBytes});
    durable.bootstrap({raft::Index(1), raft::Term(1), raft::EntryType::kNoop, raft::Payload()});
    durable.store(durable.recover()->batch);
    journal.emplace(durable.journal, durable.shape, durable.stored.journal_mark.epoch,
                    durable.stored.journal_mark.sequence + 1);
  }

  void save(const std::string& payload) {
    const raft::Save save = save_of(durable.last_index().value + 1, payload);
    store::Journal::Placed placed = journal->place(save, durable.stored.journal_mark.checkpoint);
    journal->write(placed);
    journal->flush();
    journal->confirm(placed);
    durable.log.push_back({save.entries[0], chain_of(durable.log.back().chain, save.entries[0])});
  }

  DurableState durable;
  std::optional<store::Journal> journal;
};

/// Returns a configuration entry for this index. The number of members is equal to the index.
raft::Entry configuration_at(std::uint64_t index) {
  std::vector<raft::Member> members(index);
  for (std::uint64_t i = 0; i < index; ++i) {
    members[i].id = {raft::NodeId(i + 1), raft::Incarnation(1)};
    members[i].voter = true;
    members[i].addresses.peer = "10.0.0.1:" + std::to_string(i + 1);
  }
  return {raft::Index(index), raft::Term(1), raft::EntryType::kConfiguration,
          raft::Payload(raft::Configuration(members, raft::kNewestLogFormat).encode())};
}

}  // namespace

TEST_CASE("a restart does not load configurations that are already superseded") {
  DurableState durable;
  durable.bootstrap(configuration_at(1));
  for (std::uint64_t index = 2; index <= 7; ++index) {
    durable.stored.log.push_back({configuration_at(index), 0});
  }
  durable.applied.position.index = raft::Index(4);
  std::vector<std::uint64_t> read;
  for (const raft::ConfigurationAt& at : durable.open().restored.configurations) {
    read.push_back(at.index.value);
  }
  CHECK(read == std::vector<std::uint64_t>{4, 5, 6, 7});
}

TEST_CASE_FIXTURE(Fixture, "a restart recovers saved entries from the journal") {
  for (const char* payload : {"a", "b", "c"}) save(payload);
  CHECK(durable.open().restored.last_index == raft::Index(1));
  const auto recovered = durable.recover();
  REQUIRE(recovered.ok());
  CHECK(durable.matches(recovered->batch));
  durable.store(recovered->batch);
  CHECK(durable.open().restored.last_index == raft::Index(4));
  CHECK(durable.recover()->batch.entries.empty());
}

TEST_CASE_FIXTURE(Fixture, "recovered data must match the durable state exactly") {
  for (const char* payload : {"a", "b"}) save(payload);
  store::Batch batch = durable.recover()->batch;
  REQUIRE(durable.matches(batch));
  store::Batch other = batch;
  other.entries.pop_back();
  CHECK_FALSE(durable.matches(other));
  other = batch;
  other.entries.back().payload = raft::Payload("c");
  CHECK_FALSE(durable.matches(other));
  other = batch;
  other.entries.push_back(other.entries.back());
  CHECK_FALSE(durable.matches(other));
  other = batch;
  other.hard_state->has_voted = true;
  CHECK_FALSE(durable.matches(other));
}

TEST_CASE_FIXTURE(Fixture, "recovery fails only if a flipped bit damages acknowledged data") {
  for (std::size_t i = 0; i < 6; ++i) save(std::string(1000 * i, 'x'));
  unsigned refused = 0;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    Random random(seed);
    const DurableState::RotPosition position = durable.draw_rot(random);
    const auto bit = static_cast<unsigned>(random.below(8));
    durable.rot(position, bit);
    const auto recovered = durable.recover();
    CAPTURE(position.offset);
    CHECK(recovered.ok() == !position.acknowledged);
    if (recovered) CHECK(durable.matches(recovered->batch));
    refused += !recovered.ok();
    durable.journal.flip_bit(position.offset, bit);
  }
  CHECK(refused > 100);
  CHECK(refused < 450);
}

TEST_CASE_FIXTURE(Fixture, "the newest record is damaged too, unless its receipt is lost") {
  save(std::string(2'000, 'x'));
  Random random(1);
  const auto hits = [&] {
    int count = 0;
    for (int i = 0; i < 20; ++i) count += durable.draw_rot(random).acknowledged;
    return count;
  };
  CHECK(hits() > 10);
  durable.journal.crash(random, Fate::kLost);
  CHECK(hits() == 0);
}

}  // namespace ticketd::sim
