"""Bugs that all services share: forwarding, applying, and the replicated time."""

from .bug import Bug, Edit

BUGS = (
    Bug("lost-leadership-taken-for-not-done",
        "a request that was appended is reported as failed", (
        Edit("services/in_flight.h",
             "return Unknown{\"the request was written to the log, but not confirmed in time\"};",
             "return Refusal{Reason::kBusy, \"not confirmed in time\"};"),),
        harness=("--nemesis", "partition-one-way", "--election-timeout", "2000")),
    Bug("another-term-answered", "a request is answered with whatever entry is at its index", (
        Edit("services/in_flight.h", "node.key() != log_position", "false"),)),
    Bug("no-answer-taken-for-not-done",
        "a forwarded request without an answer is reported as failed", (
        Edit("replica/leader_calls.cpp",
             "return attempted(pending, unknown(kAnswerLost), true);",
             "return finish(*pending, no_leader(\"no answer\"));"),)),
    Bug("forwarded-twice", "a forwarded request without an answer is sent again as a new one", (
        Edit("replica/leader_calls.cpp", "if (pending->may_be_done && !pending->idempotent) {",
             "if (false) {"),
        Edit("replica/leader_calls.cpp", "pending->has_lost_reply = is_lost;", ""))),
    Bug("keyless-take-shares-a-retry", "a take without a key is repeated with one that has a key", (
        Edit("net/wire/retry_rules.cpp", "return std::ranges::none_of(",
             "return !std::ranges::all_of("),), test="test_replica"),
    Bug("requests-do-not-expire", "a request that waits to be appended never times out", (
        Edit("services/request_queue.h",
             "    if (!next_expiry_ || now < *next_expiry_) return expired;\n",
             "    if (!next_expiry_ || now.value > 0) return expired;\n"),), test="test_series"),
    Bug("time-since-election-counted-twice",
        "the time since the election is added to every new timestamp again", (
        Edit("replica/replica_host.cpp",
             "  return lead_time_us_ + (now - lead_began_);\n",
             "  return position().time_us + (now - lead_began_);\n"),)),
    Bug("clock-taken-for-replicated-time", "timestamps show the leader's own clock", (
        Edit("replica/replica_host.cpp",
             "  return lead_time_us_ + (now - lead_began_);\n",
             "  return now.value;\n"),)),
    Bug("replicated-time-stands-still", "timestamps stay at the time of the election", (
        Edit("replica/replica_host.cpp",
             "  return lead_time_us_ + (now - lead_began_);\n",
             "  return lead_time_us_;\n"),)),
    Bug("client-reads-not-timed", "a leader whose clients only read ignores its hung disk", (
        Edit("replica/replica_host.cpp",
             "  if (context.members().voter_count() == 1) return done;\n",
             "  return done;\n"),), test="test_replica"),
    Bug("second-reign-keeps-old-clock",
        "the time without a leader counts if the next leader has led before", (
            Edit("replica/replica_host.cpp",
                 "if (lead_term_ != node_.current_term() ||",
                 "if (lead_term_ == raft::Term() ||"),)),
    Bug("digest-misses-removals", "the digest ignores deleted records", (
        Edit("services/state_store.cpp", "- (before ? record_hash",
             "- (before && after ? record_hash"),)),
    Bug("counter-addition-repeated", "an addition is sent again if its reply is lost", (
        Edit("tests/counter/counter.cpp", "Effect::kNotIdempotent", "Effect::kIdempotent"),),
        test="test_counter"),
    Bug("read-rounds-add-up-to-a-hang",
        "several slow disk reads for one entry count as one that hangs", (
            Edit("replica/applier.cpp", "  caching_since_ = loop_.now();",
                 "  if (rounds_ == 1) caching_since_ = loop_.now();"),),
        test="test_replica"),
)
