// Backups of a member's state, which clients read in pieces.
#include "replica/backups.h"

#include <doctest/doctest.h>

#include <map>
#include <string>

#include "base/random.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Waits for the snapshot, and returns its first piece.
net::BackupReply first_piece(Cluster& cluster, std::uint64_t asked, const net::BackupCall& call) {
  for (int i = 0; i < 1'000; ++i) {
    const net::Reply reply = cluster.ask(asked, call);
    const auto* answer = std::get_if<net::BackupReply>(&reply);
    if (answer != nullptr && answer->piece.total_bytes > 0) return *answer;
    cluster.world.run_for(1'000);
  }
  FAIL("no snapshot is made");
  return {};
}

std::string error_of(const net::Reply& reply) {
  const auto* error = std::get_if<net::ErrorReply>(&reply);
  return error == nullptr ? "" : error->message;
}

TEST_CASE("a follower can be backed up, and all members then learn the time of the backup") {
  Three cluster;
  const std::uint64_t asked = cluster.follower();
  cluster.at(asked).clock_origin_ms = 1'800'000'000'000;
  REQUIRE(std::holds_alternative<ticket::Done>(cluster.take(cluster.await_leader(), 60)));
  cluster.settle();
  net::BackupCall call;
  call.at_least = cluster.at(asked).replica->position().index;
  cluster.at(asked).disk->checkpoint(100);
  const net::BackupReply first = first_piece(cluster, asked, call);
  CHECK(first.piece.snapshot_id.index >= call.at_least);
  call.snapshot_id = first.piece.snapshot_id;
  call.file_id = first.piece.file_id;
  call.offset = 10;
  const net::Reply next = cluster.ask(asked, call);
  REQUIRE(std::holds_alternative<net::BackupReply>(next));
  CHECK(std::get<net::BackupReply>(next).piece.offset == 10);
  call.kept = true;
  CHECK(std::holds_alternative<net::DoneReply>(cluster.ask(asked, call)));
  CHECK(cluster.world.run_until([&] {
    bool all = true;
    for (const auto& [id, node] : cluster.nodes) {
      all = all && node.replica->report().own_status().last_backup_s > 0;
    }
    return all;
  }));
}

TEST_CASE("a third concurrent backup is refused until one of the first two times out") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  const auto newest = [&] {
    REQUIRE(std::holds_alternative<ticket::Done>(cluster.take(1)));
    cluster.at(1).disk->checkpoint(100);
    net::BackupCall call;
    call.at_least = cluster.at(1).replica->position().index;
    return call;
  };
  first_piece(cluster, 1, newest());
  first_piece(cluster, 1, newest());
  const net::BackupCall third = newest();
  CHECK(error_of(cluster.ask(1, third))
            .starts_with("2 backups are already being read from this member"));
  cluster.world.run_for(Backups::kTimeout);
  first_piece(cluster, 1, third);
}

TEST_CASE(
    "under random reads and pauses, a backup is refused exactly while two others are active") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  Replica& replica = *cluster.at(1).replica;
  Random random(1);
  std::map<std::uint64_t, raft::Time> read_at;
  for (int step = 0; step < 200; ++step) {
    cluster.world.run_for(random.below(20) * kSecond);
    std::erase_if(read_at,
                  [&](const auto& each) { return replica.now() - each.second >= 30 * kSecond; });
    net::BackupCall call;
    if (random.chance(1, 2)) {
      REQUIRE(std::holds_alternative<ticket::Done>(cluster.take(1)));
      call.at_least = replica.position().index;
      const bool is_refused = !error_of(cluster.ask(1, call)).empty();
      REQUIRE(is_refused == (read_at.size() >= 2));
      if (is_refused) continue;
      cluster.at(1).disk->checkpoint(100);
    }
    const raft::SnapshotChunk piece = first_piece(cluster, 1, call).piece;
    read_at[piece.file_id] = replica.now();
    if (random.chance(4, 5)) continue;
    call.snapshot_id = piece.snapshot_id;
    call.file_id = piece.file_id;
    REQUIRE(error_of(cluster.ask(1, call)) == "");  // the last piece
    read_at.erase(piece.file_id);
  }
}

TEST_CASE("a backup no longer counts as active once its last piece has been read") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  for (int i = 0; i < 5; ++i) {
    REQUIRE(std::holds_alternative<ticket::Done>(cluster.take(1)));
    cluster.at(1).disk->checkpoint(100);
    net::BackupCall call;
    call.at_least = cluster.at(1).replica->position().index;
    const net::BackupReply first = first_piece(cluster, 1, call);
    call.snapshot_id = first.piece.snapshot_id;
    call.file_id = first.piece.file_id;
    CHECK(std::holds_alternative<net::BackupReply>(cluster.ask(1, call)));
  }
}

TEST_CASE("concurrent backup reads are limited, and further reads are refused as busy") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  net::BackupCall call;
  const net::BackupReply first = first_piece(cluster, 1, call);
  call.snapshot_id = first.piece.snapshot_id;
  call.file_id = first.piece.file_id;
  Backups backups(*cluster.at(1).replica, *cluster.at(1).disk);
  std::size_t read = 0, busy = 0;
  const auto ask_often = [&] {
    for (int i = 0; i < 2'000; ++i) {
      backups.answer(call, [&](const net::Reply& reply) {
        const auto* error = std::get_if<net::ErrorReply>(&reply);
        ++(error == nullptr ? read : busy);
        if (error != nullptr) CHECK(error->code == services::Reason::kBusy);
      });
    }
    cluster.world.run_for(1'000);
  };
  ask_often();
  CHECK(read == Backups::kReadsMax);
  CHECK(busy == 2'000 - Backups::kReadsMax);
  ask_often();
  CHECK(read == 2 * Backups::kReadsMax);
}

TEST_CASE("a backup is refused while the disk is full, even if it was already started") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  REQUIRE(std::holds_alternative<ticket::Done>(cluster.take(1)));
  net::BackupCall call;
  call.at_least = cluster.at(1).replica->position().index;
  Backups backups(*cluster.at(1).replica, *cluster.at(1).disk);
  net::Reply answer;
  const auto keep = [&](net::Reply reply) { answer = std::move(reply); };
  backups.answer(call, keep);
  CHECK(std::holds_alternative<net::BackupReply>(answer));
  cluster.at(1).disk->space_report().full = true;
  backups.answer(call, keep);
  CHECK(error_of(answer).contains("is full"));
}

TEST_CASE("a backup is refused if the member lags behind, or no longer has the snapshot") {
  Three cluster;
  net::BackupCall call;
  call.at_least = raft::Index(1'000'000);
  CHECK(error_of(cluster.ask(1, call)) == "this member has not caught up yet");
  call.snapshot_id = raft::SnapshotId{raft::Index(1), raft::Term(1)};
  CHECK(error_of(cluster.ask(1, call)) == "this member no longer has that snapshot; start over");
}

}  // namespace
}  // namespace ticketd::replica::testing
