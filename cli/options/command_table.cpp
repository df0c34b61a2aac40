#include "cli/options/command_table.h"

#include "base/check.h"

namespace ticketd::cli {
namespace {

constexpr CommandRow kCommands[] = {
    {CommandName::kRejoin, "", "", "run the node in the data directory",
     R"(Runs the node in --path. It finds its cluster again, even if its own address has changed.
)"},
    {CommandName::kStart, "start", "", "start a new cluster with this node as its only member",
     R"(Starts a new cluster with this node as its first member, and runs the node. If the data
directory already contains the node with this id, it resumes; if it contains a different one, the
command refuses. --force destroys the data first.

An empty node first listens for four election timeouts, and at least 2 s. If a member of an existing
cluster calls, the node has lost its data, and joins that cluster again.

  ticketd start --id 1 -P store1
  ticketd start --id 1 --host tickets-1.example --cluster-key cluster.key --access access
)"},
    {CommandName::kJoin, "join", "HOST:PORT", "join a cluster through any of its members",
     R"(Joins the cluster through the member whose peer address is HOST:PORT, and runs the node. It
catches up and becomes a voter. If this is interrupted, run the same command again. To bring back
a member that lost its data for good, use its id and --replace. With --learner the node receives a
copy of everything but never votes; joining again without --learner makes it a voter.

  ticketd join 127.0.0.1:9000 --id 2 -p 9001 -t 8001 -P store2
  ticketd join tickets-1.example:9000 --id 2 --replace --config /etc/ticketd/ticketd.conf
  ticketd join tickets-1.example:9000 --id 4 --learner --config /etc/ticketd/ticketd.conf
)"},
    {CommandName::kFound, "found", "", "let the empty nodes of --cluster start a new cluster",
     R"(Nodes with a --cluster list never start a new cluster by themselves, so lost disks cannot make
the numbers start over. This command lets them do it once. It waits until all nodes of --cluster
run, and returns when the cluster is open. If a node has data, it changes nothing. It fails if a
member of an earlier cluster has called one of the nodes.

Use it only for the first start. After all disks were lost, see `ticketd restore --help`.

  ticketd found --config /etc/ticketd/ticketd.conf
)"},
    {CommandName::kLeave, "leave", "", "remove this node from its cluster, then destroy its data",
     R"(Removes the node in --path from its cluster, and destroys its data once the cluster has
confirmed the removal. The node may be stopped or running; if it is running, it shuts down. If no
leader can be reached, nothing changes. The last voter cannot leave: use drop.

  ticketd leave --path store2
)"},
    {CommandName::kDrop, "drop", "", "destroy this node's data, without telling its cluster",
     R"(Destroys the data in --path. The node must be stopped. Its cluster is not notified, and
counts the node as a member until it is removed (ticketd remove ID). So use leave while the
cluster is alive.

  ticketd drop --path store2 --yes
)"},
    {CommandName::kRecover, "recover", "",
     "start a new cluster from one node after most nodes lost data",
     R"(Use this only after most nodes lost data, as in a power cut with --durability medium or low:
each of them needs a majority to readmit it, and there is none. The node in --path, which must be
stopped, becomes the only member of a new cluster. Its whole log counts as committed, and every
sequence moves forward. The command shows what it will do, and asks first. Recover only the node
with the longest log (the highest term, then the highest index), and start it. Nodes that are
waiting to be readmitted join it by themselves. Stop all others, and join them with --force:

  ticketd recover --path store2 --forward clock
  ticketd --path store2
  ticketd join tickets-2.example:9000 --id 1 --path store1 --force

--forward has no default. clock raises every sequence to the microseconds since 1970, so no id
repeats, whatever was lost. Ids then have 16 digits, and that cannot be undone. Sequences in
--floor continue without a gap instead: use that for each narrow column.

--forward N adds N, which must exceed what any sequence has issued without this node. If a running
member, or a data directory or backup next to --path, has higher numbers, N counts from those.

New named sequences move forward too, because the first numbers of a sequence may have been
lost. Idempotency keys of lost requests count as new. Series are paused until
`ticketd series resume`.
)"},
    {CommandName::kVerify, "verify", "", "check all data of a stopped node",
     R"(Reads every page and every record in --path, and compares them with their hashes and counts.
The node must be stopped. Nothing is changed. If something is damaged, the command prints what it
is and what to do, and exits with 1. A node runs the same check when it starts, if anything else
may have changed its data. A running node verifies itself once per --verify-interval.

  ticketd verify --path store2
)"},
    {CommandName::kBackup, "backup", "FILE", "write the state of a running cluster to a file",
     R"(Writes all series, sequences, idempotency keys, locks and the ZooKeeper tree, as of the
start of the command, while the cluster keeps running. FILE is replaced only once the new backup is
complete and on disk. Use - for standard output. With --verify, the command compares an existing
backup with its hashes instead, and prints when it was made.

  ticketd backup /var/backups/tickets
  ticketd backup --verify /var/backups/tickets
  ticketd backup tickets --peer tickets-2.example:9000 && zstd --force --rm tickets
)"},
    {CommandName::kRestore, "restore", "FILE", "start a new cluster from a backup",
     R"(Creates the data directory --path for node --id, the only member of a new cluster with the
state of the backup. Numbers issued after the backup must not be issued again, so every sequence
moves forward. The command shows what it will do, and asks first. Then start the node, and let
the others join it. Nothing is restored while anything listens at the address of a member of the
old cluster, except an empty node that waits for data.

  ticketd restore tickets --path store1 --id 1 --forward clock
  ticketd restore tickets --path store1 --id 1 --forward clock --floor numbers.tsv
  ticketd restore tickets --path store1 --id 1 --forward 5000000

--forward has no default. clock raises every sequence to the microseconds since 1970, so no id
repeats, whatever was lost. Ids then have 16 digits, and that cannot be undone. Sequences in
--floor continue without a gap instead: use that for each narrow column. If you use no sequences,
but only series, locks or the ZooKeeper tree, give clock.

--forward N adds N, which must exceed what any sequence has issued since the backup. If a data
directory or a backup next to --path or FILE has higher numbers, N counts from those.

Named sequences that are not in the backup move forward too. Idempotency keys that are newer than
the backup count as new, and ZooKeeper sessions end. Series are paused until
`ticketd series resume`.
)"},
    {CommandName::kKeep, "keep", "", "let a fenced cluster go on, and stop the other one",
     R"(A cluster is fenced once it has met another that may have issued the same numbers. Run this on
the cluster that your applications use. It stops the other cluster, reads its numbers, moves
sequences and locks past them, and ends the fence. The command shows both sides and what it will
do, and asks first. If it is interrupted, run it again.

  ticketd keep
  ticketd keep --forward 0
  ticketd keep --forward clock --floor numbers.tsv

--forward and --floor replace the move past the other's numbers. Give --forward 0 if nobody has
used them, so that ids stay small. If the other cluster has no leader or is gone, --forward is
required, unless only the series are fenced. Series are paused until `ticketd series resume`.
)"},
    {CommandName::kExport, "export", "", "print all sequences with their last numbers",
     R"(Prints a line for every sequence, as of one moment: its key, a tab, and the last number
issued. The unnamed sequence comes first, with an empty key. Control characters, backslashes and
bytes that are not UTF-8 are printed as \xHH. Series are not exported: use `ticketd backup`.

  ticketd export > new.tsv && mv new.tsv numbers.tsv
)"},
    {CommandName::kImport, "import", "FILE", "move sequences forward to the numbers in a file",
     R"(Moves each sequence in FILE forward to its new last number. Sequences that are already
higher do not change. FILE has a key and a number on each line. It comes from `ticketd export`,
a database client or a spreadsheet: columns may be separated by tabs, commas, semicolons or bars,
and may have a header. Use - for standard input. If a line is invalid or ambiguous, nothing
changes. The command can be repeated safely.

  ticketd import numbers.tsv --dry-run
  ticketd import numbers.tsv
)"},
    {CommandName::kNext, "next", "[KEY]", "take the next ticket, or several, and print it",
     R"(Takes a ticket from the sequence KEY, or from the unnamed sequence, and prints its number.
With --count it takes several, and prints FIRST-LAST. Named sequences start at 0, the unnamed one
at 1. If the reply is lost, the message begins with "outcome unknown": the tickets may have been
taken, and are never issued again. If such a gap matters, use an idempotency key. The command then
retries by itself, and you can run it again: it prints the same tickets, and takes no new ones.
With --highest, the command fails instead of printing that number or a smaller one.

  ticketd next
  ticketd next orders --highest 4711
  ticketd next orders --idempotency-key 7f3a-1
  ticketd next --count 100 --peer 127.0.0.1:9000,127.0.0.1:9001
)"},
    {CommandName::kTimestamp, "timestamp", "", "take a timestamp, or several, and print it",
     R"(Prints an id that is also the time, in microseconds since 1970. It is unique, and larger
than all timestamps that any client has received. With --count it takes several, and prints
FIRST-LAST. If a reply is lost, the command retries by itself. A token needs the permission `take`
without names.

  ticketd timestamp
  ticketd timestamp --count 100 --peer 127.0.0.1:9000,127.0.0.1:9001
)"},
    {CommandName::kGet, "get", "[KEY]", "print the last number issued",
     R"(Prints the last number issued from the sequence KEY, or -1 if there is no such sequence.
Without KEY, it prints the last number of the unnamed sequence, or 0 if none was issued. The
leader answers, or with --stale any member, whose answer may be old.

  ticketd get orders
  ticketd get --stale --peer 127.0.0.1:9001
)"},
    {CommandName::kList, "list", "", "list the named sequences",
     R"(Prints a line for every named sequence: its key, a tab, and the last number issued, ordered
by the bytes of the keys. Control characters, backslashes and bytes that are not UTF-8 are printed
as \xHH. The leader is asked for one page of 1000 at a time, so a concurrent change may appear on
one page and not on another.

  ticketd list --prefix orders/ --limit 10
  ticketd list --after orders/1000 -o json
)"},
    {CommandName::kStatus, "status", "", "show a node and its cluster",
     R"(Shows the state of one member, and from the leader how far each member has replicated.
Without --peer or a node in --path, it asks the peer addresses in --cluster or TICKETD_CLUSTER.
Only the libraries read TICKETD_NODES.

  ticketd status
  ticketd status --peer tickets-1.example:9000 -o json
)"},
    {CommandName::kRemove, "remove", "ID", "remove a member from the cluster",
     R"(Removes the member with this id, and waits until the cluster has confirmed it. If the
removed node is running, it exits with code 3 once it learns of this. Its data stays.

  ticketd remove 3 --peer 127.0.0.1:9000
  ticketd remove --unlisted --cluster tickets-1:9000,tickets-2:9000,tickets-3:9000
)"},
    {CommandName::kTransfer, "transfer", "ID", "make a member the leader",
     R"(Asks the leader to hand over to the voter with this id, and waits until that node leads.

  ticketd transfer 2
)"},
    {CommandName::kUpgrade, "upgrade", "", "activate the newest log format",
     R"(After an upgrade, the cluster keeps writing the old log format, so that the previous
ticketd can still run on the data. The new log format is activated an hour after all members support
it, or immediately by this command. If a member runs an older ticketd or does not respond, the
command fails and names it.

  ticketd upgrade
)"},
    {CommandName::kLock, "lock", "NAME -- COMMAND ...", "run a command while holding a lock",
     R"(Waits for the lock NAME, runs COMMAND, and releases the lock when the command and all its
processes have ended, except for daemons. The variable TICKETD_LOCK_NUMBER has a number that is
larger than those of all earlier holders. The lock is renewed in the background. If it is lost or
cannot be renewed, the processes get SIGTERM, and SIGKILL before the lock expires.

The exit code is that of the command, or 128 + N if it died of signal N. Otherwise it is 75 if the
lock was not taken, 76 if it was lost, 125 after an error such as an unreachable cluster, 126 if
the command cannot be executed, and 127 if it was not found.

  ticketd lock deploy -- ./deploy.sh production
  ticketd lock nightly --no-wait --hold 10m --quiet -- /usr/local/bin/send-invoices
)"},
    {CommandName::kUnlock, "unlock", "NAME", "release a lock that somebody else holds",
     R"(Releases the lock NAME, and prints who held it. Use it if the holder has died, or to end a
--hold time early. The next waiter gets the lock at once. If the old holder still runs, it stops
only at its next renewal, so both may run for a few seconds. With --number, the command cannot
release the lock of a later holder, and is safe to repeat.

  ticketd unlock nightly
  ticketd unlock deploy --number 1798224000123001
)"},
    {CommandName::kBench, "bench", "", "load a cluster and measure it",
     R"(Takes tickets from the leader over many connections, and prints the throughput and the
latency. After a failover it continues with the new leader. The tickets are used up. It exits with
1 if nobody answers, or if numbers do not grow. For any other server, use --command or --target.

Use --idempotent and --series only on a test cluster. The keys count toward --idempotency-keys until
they expire. A series is created if it is missing, and can never be deleted after the run.

  ticketd bench --clients 64 --timestamps
  ticketd bench --clients 4 --series test --batch 1000 --ascending
  ticketd bench --clients 64 --rate 20000 --time 60 --sequence orders -o json
  ticketd bench --redis 127.0.0.1:6379 --command "INCR k" --clients 64 --pipeline 64
)"},
    {CommandName::kCopyTree, "copy-tree", "", "copy a tree of nodes from a ZooKeeper ensemble",
     R"(Copies nodes with their data, ACLs and counters of sequential names to a cluster that runs
with --zookeeper-port, while clients keep using the source. Each further run copies only the
differences, so the last one, after the clients have stopped, takes seconds. It skips /zookeeper,
and ephemeral nodes, which their clients create again. If a node cannot be copied, the command
prints the reason and exits with 1.

  ticketd copy-tree --from zk1:2181,zk2:2181 --to ticketd1:2181,ticketd2:2181 --dry-run
  ticketd copy-tree --from zk1:2181,zk2:2181 --to ticketd1:2181,ticketd2:2181 --follow
)"},
    {CommandName::kSeries, "series", "ACTION ...", "number documents, and account for every number",
     R"(A series issues consecutive numbers, each to one reference, and remembers that for ever.
Taking again prints the same number, so it is safe to repeat. As the reference, use a random UUID
that you store with the document. To get started, read docs/invoices/README.md.

  create NAME            create a series, or raise its --max
  take NAME REFERENCE    print the number of the reference, and issue one if it has none
  take NAME --file FILE  the same for each line, as CSV; all or nothing up to 10,000 lines
  get NAME REFERENCE     print its number; exit with 1 if it has none or is void
  get NAME               print the definition and the periods; with --number, that document
  void NAME REFERENCE    void its number for ever, with a --reason; or name it with --number
  list [NAME]            print all series, or the register of one; with --csv, for a spreadsheet
  check NAME FILE...     compare the register with FILE; exit with 1 if they differ
  reformat NAME          print the next numbers in a new --format
  close NAME             make a --period or the whole series final, and print its SHA-256
  close NAME --until DAY close the books: no more takes or voids with a date up to that day
  close NAME FILE        after a recovery: restore a closed period from its CSV, and close it again
  pause NAME             stop new numbers, until `resume NAME`
  resume NAME FILE...    after a recovery: add the numbers and voids in FILE, and end the pause
  resume --all [FILE]... the same for all series, including new ones
  continue NAME LAST     continue after the numbers of another system
  import NAME FILE       add the documents of another system
  delete NAME            delete a series that has issued nothing

FILE is your application's list of documents, such as a CSV file. Its header names the columns
reference and number, and optionally state (issued, void or draft), reason, date, fingerprint and
series. For any other export, the command shows the columns and the options that name them. Use -
for standard input. Before you export FILE for `resume`, let the application store every number that
it has received. For `take`, FILE has only references, and optionally date, fingerprint and period.

  ticketd series create invoices --format 'INV-{year}-{number:5}'
  ticketd series take invoices 6f1c2a7e-5b0d-4c3e-9a41-2d8e7f60b1c9 --date 2026-03-31
  ticketd series list invoices --period 2026 --csv > new.csv && mv new.csv invoices-2026.csv
)",
     "create take get void list check reformat close pause resume continue import delete"},
    {CommandName::kToken, "token", "NAME", "create a token for a user of the access file",
     R"(Prints a new token, and the line for it in the --access file. Give the token to the user: it
is not shown again. Add the line to the file, which must be the same on all nodes, and set the
user's permissions. To give an existing user another token, add its hash to the user's line.

  ticketd token web
)"},
    {CommandName::kKey, "key", "", "print a new key for --cluster-key",
     R"(Prints a line of random characters for a key file. All members of a cluster and its
operators share the same file, and nobody else may read it. A file may contain several keys, one
per line: the first is used, and all are accepted.

  ticketd key > cluster.key
)"},
    {CommandName::kConfig, "config", "", "print the options of a node, and where each comes from",
     R"(Prints every node option with its value and its source: the command line, the environment
(TICKETD_RAFT_PORT), the file given with --config, or the default. The first source that sets the
option wins. The output is a valid configuration file. The installed service's file is read only
if --config names it.

  ticketd config --config ticketd.conf
  ticketd config -p 9001 > ticketd.conf
)"},
    {CommandName::kHelp, "help", "[COMMAND]", "list the commands, or explain one",
     R"(Lists the commands, like `ticketd --help`. With COMMAND, explains that command and its
options. `ticketd --help-all` lists all options.

  ticketd help lock
)"},
    {CommandName::kVersion, "version", "", "print the version",
     R"(Prints the version of this program, like `ticketd --version`. To see the versions of a
cluster's members, use `ticketd status`.
)"},
};

}  // namespace

std::span<const CommandRow> command_rows() { return kCommands; }

const CommandRow* find_command(std::string_view word) {
  for (const CommandRow& row : kCommands) {
    if (!word.empty() && word == row.word) return &row;
  }
  return nullptr;
}

const CommandRow& row_of(CommandName name) {
  const CommandRow& row = kCommands[static_cast<std::size_t>(name)];
  ENSURE(row.name == name);
  return row;
}

std::string words_of(CommandSet commands, const char* separator) {
  std::string words;
  for (const CommandRow& command : command_rows()) {
    if ((commands & only(command.name)) != 0 && *command.word != 0) {
      words += (words.empty() ? "" : separator) + std::string(command.word);
    }
  }
  return words;
}

}  // namespace ticketd::cli
