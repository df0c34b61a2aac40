"""Bugs in clocks, handovers, and the allowances for slow disks."""

from .bug import Bug, Edit

BUGS = (
    Bug("successor-is-behind", "a leader in trouble hands over to a voter that lacks entries", (
        Edit("raft/node.cpp", "state_->has_committed_entries(*each)", "true"),
        Edit("raft/transfer.cpp", "!has_committed_entries(*each)", "false"),
        Edit("raft/transfer.cpp", "log.last_index() - each->match_index", "0"),
        ), test="test_replica"),
    Bug("successor-is-absent", "a leader in trouble keeps choosing a dead voter", (
        Edit("raft/transfer.cpp", "is_live(follower.id)", "true"),
        Edit("replica/health/health.cpp", "status, runs}", "status, runs || true}"),
        Edit("replica/health/ranking.cpp", "!link->is_down", "true"),
        ), test="test_replica"),
    Bug("successor-is-a-learner", "a leader in trouble keeps choosing a learner", (
        Edit("raft/transfer.cpp", "follower.voter &&", "true &&"),
        ), test="test_replica"),
    Bug("successor-is-starved", "a leader in trouble hands over to a starved voter", (
        Edit("replica/health/ranking.cpp", "status->is_starved", "false"),
        ), test="test_replica"),
    Bug("successor-lacks-space", "a leader in trouble hands over to a voter without space", (
        Edit("replica/health/ranking.cpp", "status->space_low", "false"),
        ), test="test_replica"),
    Bug("successor-has-a-hung-disk", "a leader in trouble hands over to a voter whose disk hangs", (
        Edit("replica/health/ranking.cpp", "status->disk_hangs", "false"),
        ), test="test_replica"),
    Bug("only-one-handover", "a node hands over for trouble only once in its life", (
        Edit("replica/health/health.cpp", "pauses && awaits_successor_",
             "rests_after_ != Trouble::kNone"),
        ), test="test_replica"),
    Bug("stopping-voter-is-chosen", "a leader waits for a successor that is shutting down", (
        Edit("replica/health/health.cpp", "!status->is_stopping", "true"),
        ), test="test_replica"),
    Bug("stopping-candidate-leaves", "a candidate shuts down in the middle of its election", (
        Edit("replica/replica.cpp", "node_.role() == raft::Role::kCandidate", "false"),
        ), test="test_replica"),
    Bug("checkpoint-counts-as-slow-read", "a leader under full load hands over", (
        Edit("replica/health/disk_watch.cpp", "caught_up_at_ = now;", "{}"),
        ), test="test_replica"),
    Bug("learner-makes-up-for-space", "a learner counts toward the majority with space", (
        Edit("replica/health/space.cpp", "!member.voter", "false"),
        ), test="test_replica"),
    Bug("absent-voter-makes-up-for-space", "a dead voter counts toward the majority with space", (
        Edit("replica/health/space.cpp", "!peers.is_present(member.id)", "false"),
        ), test="test_replica"),
    Bug("clock-is-read-once", "only the first report of a member's clock counts", (
        Edit("replica/health/clocks.cpp",
             "readings_[member] = {status.clock_ms * 1'000, context_.now()};",
             "readings_.insert({member, {status.clock_ms * 1'000, context_.now()}});"),
        ), test="test_replica"),
    Bug("time-is-confirmed-once", "the first confirmed time decides between two clocks forever", (
        Edit("replica/health/clocks.cpp", "confirmed_ = {time_us, context_.now()};",
             "if (!confirmed_) confirmed_ = {time_us, context_.now()};"),
        ), test="test_replica"),
    Bug("reading-stands-still", "the clock of a silent member stops", (
        Edit("replica/health/clocks.cpp", "reading.shown_at(now)", "reading.clock_us"),
        ), test="test_replica"),
    Bug("missing-clock-shows-1970", "a member that reports no time outvotes the others", (
        Edit("replica/health/clocks.cpp", "status.clock_ms != 0", "true"),
        ), test="test_replica"),
    Bug("disagreements-add-up", "short disagreements of clocks are never forgotten", (
        Edit("replica/health/clocks.cpp", "disagreements_ + 1 : 0",
             "disagreements_ + 1 : disagreements_ % kReportsToWait"),
        ), test="test_replica"),
    Bug("leader-writes-before-comparing-clocks", "a restarted leader trusts its own clock", (
        Edit("replica/replica_watch.cpp", "clocks().is_settled()", "true"),
        ), test="test_replica"),
    Bug("new-leader-is-given-up",
        "calls to the new leader are given up with those to the old one", (
        Edit("replica/leader_calls.cpp", "each.second.to == context_.node.leader()", "false"),
        ), test="test_replica"),
    Bug("node-reads-its-oldest-entry",
        "a starting node takes its address from an old configuration", (
        Edit("replica/members/joining.cpp", "newest = member;",
             "newest = newest ? newest : member;"),
        ), test="test_replica"),
    Bug("learner-overtakes-the-leader", "a leader steps down because a learner has a faster disk", (
        Edit("raft/ready.cpp", "follower.voter && follower.match_index",
             "true && follower.match_index"),
        ), test="test_raft"),
    Bug("slow-voter-campaigns-at-once", "a voter's timeout runs while it saves its vote", (
        Edit("raft/ready.cpp", "time_for_slow_votes() > 0", "false"),
        ), test="test_raft"),
    Bug("follower-remembers-a-late-vote",
        "one late vote prolongs all later elections of a follower", (
        Edit("raft/step.cpp", "late_vote_time = 0;", ""),
        ), test="test_raft"),
    Bug("leader-remembers-a-late-vote", "one late vote prolongs all later elections of a leader", (
        Edit("raft/roles.cpp", "late_vote_time = 0;", ""),
        ), test="test_raft"),
    Bug("transfer-ignores-slow-disks",
        "a transfer is given up before slow disks can save the votes", (
        Edit("raft/transfer.cpp", "time_for_slow_votes()", "0"),
        ), test="test_raft"),
    Bug("dead-voter-still-rests", "a leader in trouble waits for the rest of a dead voter", (
        Edit("replica/health/health.cpp",
             "status->rests_after == trouble && peers_.is_present(member.id)",
             "status->rests_after == trouble"),
        ), test="test_replica"),
)
