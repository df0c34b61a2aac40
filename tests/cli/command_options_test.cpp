// Options and arguments of commands other than start and join.
#include <doctest/doctest.h>

#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("'recover' takes the clock or a number, and asks for confirmation by default") {
  CHECK(parsed<RecoverCommand>("recover -P p --forward clock").directory.path == "p");
  CHECK_FALSE(parsed<RecoverCommand>("recover --forward clock").forward);
  CHECK_FALSE(parsed<RecoverCommand>("recover --forward clock").yes);
  CHECK(parsed<RecoverCommand>("recover --forward 0 --yes").forward == 0);
  CHECK(parsed<RecoverCommand>("recover --forward 18446744073709551615").forward == ~0ull);
  CHECK(parsed<RecoverCommand>("recover --forward 0 --yes").yes);
}

TEST_CASE("the commands 'leave', 'drop' and 'verify' accept the options that identify a node") {
  CHECK(parsed<LeaveCommand>("leave -P p -p 9001 -s 64 --request-timeout 100").directory.path ==
        "p");
  CHECK(parsed<LeaveCommand>("leave -s 64").directory.map_bytes == 64u << 20);
  CHECK(parsed<LeaveCommand>("leave --request-timeout 100").timeout.count() == 100);
  CHECK(parsed<DropCommand>("drop -P p").directory.path == "p");
  CHECK(parsed<VerifyCommand>("verify -P p").path == "p");
  CHECK_FALSE(parsed<DropCommand>("drop").yes);
  CHECK(parsed<DropCommand>("drop --yes").yes);
  CHECK(parsed<DropCommand>("--yes drop").yes);
}

TEST_CASE("the commands 'backup', 'import' and 'export' accept their file and peer arguments") {
  const auto backup = parsed<BackupCommand>("backup b --peer a:1");
  CHECK(backup.file == "b");
  CHECK(backup.target.peers == std::vector<std::string>{"a:1"});
  CHECK(parsed<BackupCommand>("backup -").file == "-");
  CHECK(parsed<VerifyBackupCommand>("backup --verify b").file == "b");
  CHECK(parsed<ImportCommand>("import -").file == "-");
  CHECK(parsed<ImportCommand>("import - --dry-run").dry_run);
  CHECK(parsed<ExportCommand>("export --peer a:1").target.peers.size() == 1);
}

TEST_CASE("the restore command accepts '--forward N' and '--forward clock'") {
  const auto restore =
      parsed<RestoreCommand>("restore b --id 7 --forward clock -P p --floor l --yes");
  CHECK(restore.file == "b");
  CHECK(restore.id == raft::NodeId(7));
  CHECK_FALSE(restore.forward);
  CHECK(restore.node.path == "p");
  CHECK(restore.floor.path == "l");
  CHECK(restore.yes);
  CHECK(parsed<RestoreCommand>("restore b --id 7 --forward 0").forward == 0);
}

TEST_CASE("client commands accept several --peer options, each with one or more addresses") {
  const auto next =
      parsed<NextCommand>("--peer a:1 next --peer b:2,[::1]:3 --count 1000000 -P p -p 9001");
  CHECK(next.target.peers == std::vector<std::string>{"a:1", "b:2", "[::1]:3"});
  CHECK(next.count == 1'000'000);
  CHECK(next.target.directory.path == "p");
  CHECK(next.target.raft_port == 9001);
  CHECK(next.sequence.empty());
  CHECK(next.idempotency_key.empty());
  CHECK(parsed<NextCommand>("next").count == 1);
  CHECK(parsed<NextCommand>("next").target.peers.empty());
  CHECK(parsed<NextCommand>("next").target.timeout.count() == 5000);
  CHECK(parsed<TimestampCommand>("timestamp").count == 1);
  CHECK(parsed<TimestampCommand>("timestamp --count 1000 --peer a:1").count == 1000);
  for (const std::string count : {"0", "1001", "1000001", "ten"}) {
    CAPTURE(count);
    CHECK(fault("timestamp --count " + count).contains("from 1 to 1000,"));
    CHECK(fault("bench --timestamps --count " + count).contains("from 1 to 1000,"));
  }
  CHECK(fault("next --count 0").contains("from 1 to 1000000,"));
  CHECK(fault("timestamp --idempotency-key k").contains("'next'"));
  CHECK(fault("timestamp orders").contains("orders"));
  CHECK_FALSE(parsed<StatusCommand>("status").json);
  CHECK_FALSE(parsed<StatusCommand>("status -o text").json);
  CHECK(parsed<StatusCommand>("status -o json").json);
  CHECK(parsed<StatusCommand>("-ojson status").json);
  CHECK(parsed<StatusCommand>("status --output=json").json);
  CHECK(parsed<RemoveCommand>("remove 0").node == raft::NodeId(0));
  CHECK(parsed<RemoveCommand>("remove --peer a:1 3").node == raft::NodeId(3));
  CHECK(parsed<TransferCommand>("transfer 18446744073709551615").node ==
        raft::NodeId(18446744073709551615u));
}

TEST_CASE("'status --live' cannot be combined with --output or --check") {
  CHECK_FALSE(parsed<LiveCommand>("status --live").path_typed);
  CHECK(parsed<LiveCommand>("status --live -P p").path_typed);
  CHECK(fault("status --live -o json").contains("--live cannot be combined with --output"));
  CHECK(fault("status --live --check").contains("--live cannot be combined with --check"));
}

TEST_CASE("a sequence name may look like a command or an option") {
  const auto next = parsed<NextCommand>("next orders --idempotency-key k~1 --count 3");
  CHECK(next.sequence == "orders");
  CHECK(next.idempotency_key == "k~1");
  CHECK(next.count == 3);
  for (const std::string key : {"status", "next", "a/b", "1", "\xc3\xa9"}) {
    CHECK(parsed<NextCommand>("next " + key).sequence == key);
    CHECK(parsed<GetCommand>("get " + key).sequence == key);
  }
  for (const std::string key : {"--count", "-p", "--", "-"}) {
    CHECK(parsed<NextCommand>("next -- " + key).sequence == key);
    CHECK(parsed<NextCommand>("next --count 2 -- " + key).count == 2);
  }
  CHECK(parsed<GetCommand>("get").sequence.empty());
  CHECK_FALSE(parsed<GetCommand>("get").stale);
  CHECK(parsed<GetCommand>("get --stale orders").stale);
  const auto list =
      parsed<ListCommand>("list --prefix a --after ab --limit 18446744073709551615 -o json");
  CHECK(list.prefix == "a");
  CHECK(list.after == "ab");
  CHECK(list.limit == 18446744073709551615u);
  CHECK(list.json);
  CHECK_FALSE(parsed<ListCommand>("list").limit);
  CHECK_FALSE(parsed<ListCommand>("list").json);
}

}  // namespace
}  // namespace ticketd::cli
