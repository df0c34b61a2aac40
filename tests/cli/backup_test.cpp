// The commands `backup`, `backup --verify` and `export`, run against a scripted member.
#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "cli/commands/commands.h"
#include "replica/members/lineage.h"
#include "replica/services.h"
#include "services/ticket/records.h"
#include "store/snapshot/snapshot_format.h"
#include "tests/cli/captured.h"

namespace ticketd::cli {
namespace {

using services::Reason;

/// A fake member whose snapshot contains the given sequences.
class Member : public RpcClient {
 public:
  explicit Member(const std::vector<std::string>& sequences) {
    const std::string path = directory_ / "snapshot";
    Result<store::File> file = store::File::open(path, store::File::Mode::kCreate);
    store::SnapshotHeader header;
    header.file_id = 5;
    header.state.position.index = raft::Index(17);
    header.state.position.term = raft::Term(2);
    header.state.position.counters[0] = sequences.size();
    for (const std::string& name : sequences) {
      header.state.position.digest +=
          services::record_hash(ticket::sequence_key(name), ticket::encode_last(name.size()));
    }
    store::SnapshotWriter writer(*file, header);
    for (const std::string& name : sequences) {
      REQUIRE(writer.add(ticket::sequence_key(name), ticket::encode_last(name.size())).ok());
    }
    REQUIRE(writer.finish().ok());
    snapshot = read_file(path);
  }

  std::string snapshot;
  /// The replies that the member gives before it starts to send the snapshot.
  std::vector<net::Reply> first;
  std::size_t piece_bytes = 1'000;
  bool kept = false;
  int pauses = 0;
  std::uint64_t cluster_id = 0xabc;
  net::FenceReport fence;

  void expect_cluster(std::uint64_t) override {}
  Result<net::Reply> call(const std::string&, const net::Call& call, std::size_t) override {
    if (std::holds_alternative<net::StatusCall>(call)) {
      net::StatusReply status;
      status.cluster_id = cluster_id;
      status.members.emplace_back().status.emplace().fence = fence;
      return net::Reply(status);
    }
    const auto& asked = std::get<net::BackupCall>(call);
    CHECK(asked.at_least == raft::Index(15));
    if (asked.kept) {
      kept = true;
      return net::Reply(net::DoneReply{});
    }
    if (!first.empty()) {
      const net::Reply reply = first.front();
      first.erase(first.begin());
      return reply;
    }
    net::BackupReply reply;
    reply.piece = {{raft::Index(17), raft::Term(2)},
                   5,
                   snapshot.size(),
                   asked.offset,
                   raft::Payload(snapshot.substr(asked.offset, piece_bytes))};
    return net::Reply(reply);
  }
  Result<net::Reply> call_leader(const std::vector<std::string>&, const net::Call&) override {
    return net::Reply(net::QueryReply{raft::Index(15), {{"", {}}}, false});
  }
  void pause(std::chrono::milliseconds) override { ++pauses; }
  bool is_over() const override { return pauses >= 20; }
  void renew() override {}

 private:
  TemporaryDirectory directory_;
};

std::vector<std::string> many_sequences() {
  std::vector<std::string> names{"", "a\tb"};
  for (int i = 10'000; i < 20'000; ++i) names.push_back("s" + std::to_string(i));
  return names;
}

Target one_peer() {
  Target target;
  target.peers = {"127.0.0.1:9001"};
  return target;
}

Answer run_backup(Member& member, const std::string& file) {
  return captured([&] { return backup({one_peer(), file}, member); });
}

Answer verified(const std::string& file) {
  return captured([&] { return verify_backup({file}); });
}

TEST_CASE("the backup command waits for a member's snapshot, saves it, and notifies the member") {
  const TemporaryDirectory directory;
  Member member(many_sequences());
  member.first = {net::ErrorReply{Reason::kBusy, "this member has not caught up yet", {}},
                  net::BackupReply{}, net::BackupReply{}};
  const std::string file = directory / "b";
  const Answer answer = run_backup(member, file);
  CAPTURE(answer.err);
  CHECK(answer.code == 0);
  CHECK(contains(answer.out, "backup of 10002 sequences, 0 idempotency keys, log index 17: "));
  CHECK(member.kept);
  CHECK(read_file(file + ".part").empty());
  const Answer checked = verified(file);
  CHECK(checked.code == 0);
  CHECK(contains(checked.out, "is intact: 10002 sequences"));
  CHECK(contains(checked.out, "it is from cluster 0000000000000abc and was made at 20"));
}

TEST_CASE("a failed backup keeps the previous backup file and leaves no partial file") {
  const TemporaryDirectory directory;
  const std::string file = directory / "b";
  std::ofstream(file) << "earlier";
  Member damaged(many_sequences());
  damaged.snapshot[100'000] ^= 1;
  Member refusing({});
  refusing.first = {net::ErrorReply{Reason::kRefused, "cannot make a snapshot: full", {}}};
  Member silent({});
  silent.first.assign(100, net::ErrorReply{Reason::kBusy, "this member has not caught up yet", {}});
  for (Member* member : {&damaged, &refusing, &silent}) {
    const Answer answer = run_backup(*member, file);
    CAPTURE(answer.err);
    CHECK(answer.code == 1);
    CHECK(answer.out.empty());
    CHECK_FALSE(member->kept);
    CHECK(read_file(file) == "earlier");
    CHECK_FALSE(std::filesystem::exists(file + ".part"));
  }
  CHECK(contains(verified(file).err, "is not a ticketd backup"));
  CHECK(contains(run_backup(refusing, directory / "no/b").err, "cannot open"));
  CHECK(contains(run_backup(refusing, directory / "").err, "is a directory"));
  const std::string pipe = directory / "pipe";
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  CHECK(contains(run_backup(refusing, pipe).err, "is a device or a pipe"));
  CHECK(std::filesystem::is_fifo(pipe));
}

TEST_CASE("a cluster replaces only backups of itself or of a cluster that it succeeds") {
  constexpr std::uint64_t kOld = 0xabc;
  const std::uint64_t recovered = replica::successor_of(kOld);
  const fence::Mark early{raft::Term(1), raft::Index(5)}, late{raft::Term(1), raft::Index(9)};
  const auto met = [&](std::uint64_t id, std::optional<fence::Mark> accepted, bool has_jumped) {
    fence::OtherCluster other{.id = id, .address = "a:1", .seen = late};
    if (accepted) other.accepted = fence::Acceptance{id, *accepted, has_jumped};
    return std::vector{other};
  };
  struct Row {
    std::uint64_t running;
    std::vector<fence::OtherCluster> others;
    std::uint64_t saved;
    std::string refusal;
  };
  const Row rows[] = {
      {kOld, {}, kOld, ""},
      {kOld, {}, 0xdef, "has another origin"},
      {kOld, {}, recovered, "lacks a recovery or restore"},
      {kOld, met(recovered, {}, false), recovered, "is fenced"},
      {kOld, met(recovered, {}, false), kOld, ""},
      {kOld, met(recovered, late, false), recovered, ""},  // after keep
      {recovered, {}, kOld, ""},
      {recovered, met(kOld, late, false), kOld, ""},
      {recovered, met(kOld, early, false), kOld, "is fenced"},
      {recovered, met(kOld, early, true), kOld, "is fenced"},  // only its series
      {recovered, met(kOld, early, false), recovered, ""},
  };
  for (const Row& row : rows) {
    CAPTURE(&row - rows);
    const TemporaryDirectory directory;
    const std::string file = directory / "b";
    Member earlier({"a"});
    earlier.cluster_id = row.saved;
    REQUIRE(run_backup(earlier, file).code == 0);
    const std::string before = read_file(file);
    Member member({"b"});
    member.cluster_id = row.running;
    member.fence.others = row.others;
    const Answer answer = run_backup(member, file);
    CHECK(answer.code == (row.refusal.empty() ? 0 : 1));
    CHECK(contains(answer.err, row.refusal));
    CHECK((read_file(file) != before) == row.refusal.empty());
    CHECK(run_backup(member, directory / "new").code == 0);
  }
}

TEST_CASE("a backup is read only from a file, and anything else is not called damaged") {
  const TemporaryDirectory directory;
  const std::string named_pipe = directory / "pipe";
  REQUIRE(::mkfifo(named_pipe.c_str(), 0600) == 0);
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  const store::Descriptor reading(ends[0]), writing(ends[1]);
  for (const std::string& path : std::vector<std::string>{
           "-", "/dev/stdin", named_pipe, "/dev/fd/" + std::to_string(reading.number())}) {
    CAPTURE(path);
    const Answer answer = verified(path);
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "needs a file"));
  }
  CHECK(contains(verified(directory / "").err, "is a directory"));
  CHECK(contains(verified(directory / "missing").err, "No such file"));
}

TEST_CASE("the export command prints every sequence, and always starts with the unnamed sequence") {
  const auto exported = [](const std::vector<std::string>& sequences) {
    Member member(sequences);
    const Answer answer = captured([&] { return export_numbers({one_peer()}, member); });
    CHECK(answer.code == 0);
    CHECK_FALSE(member.kept);
    return answer.out;
  };
  CHECK(exported({}) == "\t0\n");
  CHECK(exported({"a"}) == "\t0\na\t1\n");
  CHECK(exported({"", "a\tb", "b\xff"}) == "\t0\na\\x09b\t3\nb\\xff\t2\n");
}

}  // namespace
}  // namespace ticketd::cli
