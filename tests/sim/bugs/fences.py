"""Bugs in the fence between a cluster and its copies. The simulator has only one cluster."""

from .bug import Bug, Edit

FENCE = "replica/members/fence.cpp"
KEEP = "replica/keep.cpp"
RECOVERY = "replica/recovery.cpp"
SEARCH = "replica/members/search.cpp"
STATE = "services/state_store.cpp"


def _race(name: str, what: str, *edits: Edit) -> Bug:
    return Bug(name, what, edits, test="test_replica_two_clusters")


def _case(name: str, what: str, edit: Edit) -> Bug:
    return Bug(name, what, (edit,), test="test_replica_fence")


BUGS = (
    _race("fence-is-forgotten", "a restart forgets the marks that a node has seen",
          Edit(FENCE, "file.cluster_id != context_.options.cluster_id", "true")),
    _race("recovery-accepts-forever", "a recovery accepts all later changes of the old cluster",
          Edit(RECOVERY, "covered_by(opened.restored)",
               "fence::Mark{raft::Term(1'000'000), covered_by(opened.restored).index}")),
    _race("marks-are-not-shared", "members ignore the marks in each other's reports",
          Edit(FENCE, "status.fence->others", "std::vector<OtherCluster>()")),
    _race("keep-begins-silently", "`keep` commits nothing before it reads the other cluster",
          Edit(KEEP, "access_.commit(cluster_, fence::encode_command({.keeps = 1}))", "Status()")),
    # These entries do not advance the replicated time, which is how the bug recognizes them.
    # The last edit removes a second defense, which leaves only a very short race.
    _race("keep-ends-silently", "only the first entry of `keep` moves the mark",
          Edit(STATE, "!command->is_housekeeping()",
               "!command->is_housekeeping() && "
               "(command->time_us() == 0 || command->time_us() > position_.time_us)"),
          Edit("services/fence/state_machine.cpp", "return 0;",
               "return decisions_.keeps > 0 && decisions_.accepted.empty() ? 0U : 1U;"),
          Edit(KEEP, "mark && mark->keeps > other.known.seen->keeps", "mark && false")),
    _race("keep-does-not-wait", "`keep` reads a cluster that has not stopped yet",
          Edit(KEEP, "has_stopped_for(plan, *status)", "has_stopped_for(plan, *status) || true")),
    _race("keep-accepts-all-seen", "`keep` accepts changes that came after it read the numbers",
          Edit(KEEP, "access_.commit(cluster_, acceptance)",
               "access_.commit(cluster_, [&] { const Result<KeepPlan> now = look();"
               " for (const OtherSide& each : (now ? now : plan)->others)"
               " accepted.push_back({each.known.id, *each.known.seen});"
               " return fence::encode_command({1, accepted}); }())")),
    _case("housekeeping-is-a-change", "the expiry of a lock moves the mark",
          Edit(STATE, "index.value == 1", "index.value == 1 || command != nullptr")),
    _case("unapplied-log-has-no-mark", "a node that starts shows only the mark of its checkpoint",
          Edit(FENCE, "command && (*command)->is_housekeeping()", "command")),
    _case("any-tail-is-accepted", "a recovery accepts the entries of a term that never committed",
          Edit(RECOVERY, "start.first <= known", "start.first <= known || true")),
    _case("unaware-leader-is-elected", "a fenced voter elects a node that is unaware of the fence",
          Edit(FENCE, "status->fence->stop() >= stop_", "true")),
    _case("outdated-fence-file-counts", "a stored fence counts although `keep` has ended it",
          Edit(FENCE, "known(other.id).accepted", "other.accepted")),
    _case("keep-trusts-a-minority", "`keep` goes on if one of three voters has stored the fence",
          Edit(KEEP, "> voters / 2", ">= voters / 2")),
    _case("end-of-keep-is-not-counted", "a jump to the clock covers a `keep` that ends after it",
          Edit(KEEP, "last.keeps = 1", "last.keeps = 0")),
    _case("search-skips-old-addresses", "a copy serves before it has probed the old addresses",
          Edit(SEARCH, "try_others_(*began_)", "try_others_(*began_) || true")),
    _case("missing-report-ends-a-search", "a member that has not reported counts as finished",
          Edit(SEARCH, "status == nullptr || may_be_stale(member) ||",
               "status == nullptr ? false : may_be_stale(member) ||")),
    _case("fence-keeps-its-clients", "sessions and waits outlast a fence",
          Edit("replica/replica_watch.cpp", "if (!why.empty()) service.fenced(why);", "")),
    _case("fence-of-series-ends-all-waits", "a fence of the series disconnects all clients",
          Edit("replica/replica_watch.cpp", "why_closed_for(service.machine().number())",
               "why_closed_for('s')")),
)
