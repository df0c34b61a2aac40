"""Bugs outside the consensus: requests, time, disks and upgrades."""

from .bug import Bug, Edit

BUGS = (
    # --- Liveness -------------------------------------------------
    Bug("reads-wait-for-everybody", "a read waits for responses from every follower", (
        Edit("raft/reads.cpp",
             "reached_by_majority(reads.round, [](const Progress& follower) { return "
             "follower.round; "
             "});",
             "[&] {\n    std::uint64_t least = reads.round;\n"
             "    for (const Progress& each : leading->followers) {\n"
             "      least = std::min(least, each.round);\n    }\n    return least;\n  }();"),)),
    Bug("promotion-forgotten", "a learner is never promoted", (
        Edit("raft/membership.cpp", "return (!m.voter && m.promote) || has_to_replace(",
             "return has_to_replace("),)),
    Bug("learner-promoted", "a permanent learner is promoted", (
        Edit("raft/membership.cpp", "return (!m.voter && m.promote) || has_to_replace(",
             "return !m.voter || has_to_replace("),
        Edit("raft/membership.cpp",
             "    if (!member.voter && member.promote && caught_up(member.id)) {\n",
             "    if (!member.voter && caught_up(member.id)) {\n"),)),
    Bug("replaced-member-stays", "a replaced member is not removed", (
        Edit("raft/membership.cpp",
             "    } else if (has_to_replace(configuration(), member)) {\n",
             "    } else if (has_to_replace(configuration(), member) && member.promote) {\n"),)),
    Bug("removed-not-told", "a removed member can connect, and does not learn of its removal", (
        Edit("replica/members/member_book.cpp",
             "    return refuse(Why::kRemoved, \"the cluster has removed that member\");\n",
             "    return std::nullopt;\n"),
        Edit("raft/membership.cpp",
             "      send_append(follower, {});\n    } else if (last_word) {\n"
             "      send_heartbeat(follower);\n", "      continue;\n"),)),
    Bug("forwarded-reads-refused", "a follower refuses reads that it should forward", (
        Edit("replica/tickets/tickets.cpp",
             "  const auto* lookup = ",
             "  if (!replica_.leads()) {\n"
             "    return done(services::Refusal{services::Reason::kNoLeader, \"ask it\"});\n"
             "  }\n  const auto* lookup = "),)),
    Bug("elections-late", "elections begin after twenty times the election timeout", (
        Edit("raft/election.cpp", "  election_due = now + options.election_timeout_min +\n",
             "  election_due = now + 20 * options.election_timeout_max +\n"),)),
    # --- Disk, clients and time -------------------------------------------------------------------
    Bug("hung-disk-leads-on", "a leader does not step down when its disk hangs", (
        Edit("raft/clock.cpp", "  if (disk_hangs()) {\n", "  if (false) {\n"),)),
    Bug("idle-disk-trusted", "a leader with nothing to write does not notice that its disk hangs", (
        Edit("raft/ready.cpp", "if (!ready.save && is_disk_suspect()) {", "if (false) {"),)),
    Bug("milliseconds-of-32-bits", "a 32-bit millisecond clock overflows", (
        Edit("raft/state.cpp", "  ENSURE_LE(now, to);\n  now = to;",
             "  now = Time(to.value % (std::uint64_t{1000} << 32));"),)),
    Bug("lost-leadership-taken-for-not-done",
        "a request that was appended is reported as failed", (
        Edit("services/in_flight.h",
             "return Unknown{\"the request was written to the log, but not confirmed in time\"};",
             "return Refusal{Reason::kBusy, \"not confirmed in time\"};"),)),
    Bug("no-answer-taken-for-not-done",
        "a forwarded request without an answer is reported as failed", (
        Edit("replica/leader_calls.cpp",
             "return attempted(pending, unknown(kAnswerLost), true);",
             "return finish(*pending, no_leader(\"no answer\"));"),)),
    Bug("forwarded-twice", "a forwarded request without an answer is sent again as a new one", (
        Edit("replica/leader_calls.cpp", "if (!pending->may_be_done) forward->id = ",
             "forward->id = "),)),
    Bug("forwarded-change-forgotten", "a leader forgets a forwarded change once it has answered", (
        Edit("replica/tickets/duplicate_filter.cpp",
             "call->second.reply = reply;", "asker->calls.erase(call);"),)),
    Bug("forwarded-run-shared", "clients whose requests were forwarded as one run get one number", (
        Edit("replica/tickets/forwarder.cpp",
             "done->first + offset * done->count", "done->first"),)),
    Bug("repeated-key-not-done",
        "a request with a key is reported as failed, although its first attempt may have succeeded",
        (Edit("replica/tickets/forwarder.cpp", "!may_be_done || net::is_verdict(reply)", "true"),)),
    Bug("change-of-another-term",
        "a leader executes a change that was sent to the previous leader", (
        Edit("replica/tickets/tickets.cpp",
             "  if (call.id.term != replica_.node().current_term()) {",
             "  if (false) {"),
        Edit("replica/leader_calls.cpp", "if (forward->id.term != term) {", "if (false) {"),)),
    Bug("another-term-answered", "a request is answered with whatever entry is at its index", (
        Edit("services/in_flight.h", "node.key() != log_position", "false"),)),
    Bug("replay-not-said", "a forwarded request loses the mark that its answer is a replay", (
        Edit("replica/tickets/reply_conversion.cpp",
             "net::ChangeReply{done.first, done.count, done.replayed, done.times};",
             "net::ChangeReply{done.first, done.count, false, done.times};"),)),
    Bug("requests-do-not-expire", "a request that waits to be appended never times out", (
        Edit("services/request_queue.h",
             "    if (!next_expiry_ || now < *next_expiry_) return expired;\n",
             "    if (!next_expiry_ || now.value > 0) return expired;\n"),)),
    Bug("key-not-remembered", "a request with a known idempotency key is executed again", (
        Edit("services/ticket/state_machine.cpp",
             "  if (const std::optional<KeyRecord> before = remembered(record_key)) {",
             "  if (const std::optional<KeyRecord> before = remembered(record_key);\n"
             "      before && counters_.next_key % 16 != 0) {"),)),
    Bug("keys-forgotten-early", "idempotency keys are forgotten too early", (
        Edit("services/ticket/state_machine.cpp",
             "    if (record.expires_us > state_.position().time_us) {\n",
             "    if (record.expires_us >\n"
             "        state_.position().time_us + record.expires_us / 2) {\n"),)),
    Bug("keys-without-a-limit", "one idempotency key too many is remembered", (
        Edit("services/ticket/state_machine.cpp", "  if (counters_.keys() >= limits.keys) {\n",
             "  if (counters_.keys() > limits.keys) {\n"),)),
    Bug("key-compared-without-its-value",
        "a known key with a different number counts as the same request", (
        Edit("services/ticket/state_machine.cpp",
             "    if (before->kind != operation.kind || before->sequence != operation.sequence ||\n"
             "        before->value != operation.values.front()) {\n",
             "    if (before->kind != operation.kind || before->sequence != operation.sequence) "
             "{\n"),)),
    Bug("expired-key-replayed-as-reused",
        "a retry with an expired key is refused as a different request", (
        Edit("services/ticket/state_machine.cpp",
             "    if (before->kind != operation.kind || before->sequence != operation.sequence "
             "||\n",
             "    if (before->expires_us <= state_.position().time_us ||\n"
             "        before->kind != operation.kind || before->sequence != operation.sequence "
             "||\n"),)),
    Bug("removal-always-allowed", "sequences can be deleted without --allow-delete", (
        Edit("services/ticket/issuer.cpp",
             "    if (request.kind == Kind::kRemove && !options_.allow_delete) {\n",
             "    if (request.kind == Kind::kRemove && request.times == 0) {\n"),)),
    Bug("keys-full-too-early", "the last allowed idempotency key is refused", (
        Edit("services/ticket/state_machine.cpp", "  if (counters_.keys() >= limits.keys) {\n",
             "  if (counters_.keys() + 1 >= limits.keys) {\n"),)),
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
    Bug("digest-misses-removals", "the digest ignores deleted records", (
        Edit("services/state_store.cpp", "  if (before) {\n    position_.digest -=",
             "  if (before && after) {\n    position_.digest -="),)),
    # --- The journal ------------------------------------------------------------------------------
    Bug("journal-not-flushed", "a save is acknowledged before it is flushed", (
        Edit("store/journaling/journal.cpp",
             "  durable_step(\"journal: flush\");\n"
             "  if (Status synced = file_.sync(); !synced) {\n"
             "    fatal(synced.error().message);\n  }\n", ""),)),
    Bug("entries-not-flushed", "saves with only entries are not flushed", (
        Edit("store/journaled_disk.cpp",
             "  const bool flush = options_.durability == Durability::kHigh || "
             "promises(waiting.save);\n",
             "  const bool flush = promises(waiting.save);\n"),)),
    Bug("failed-flush-tried-again", "a failed flush is repeated and then trusted", (
        Edit("store/journaling/journal.cpp",
             "  if (Status synced = file_.sync(); !synced) {\n"
             "    fatal(synced.error().message);\n",
             "  if (Status synced = file_.sync(); !synced) {\n"
             "    (void)file_.sync();\n"),)),
    Bug("journal-checksum-ignored", "recovery accepts records with wrong checksums", (
        Edit("store/journaling/journal_format.cpp",
             "  if (sealed->checksum != record_hash64(bytes, payload, journal_id)) {\n",
             "  if (sealed->checksum == 0 && journal_id == 0) {\n"),)),
    Bug("journal-half-given-back-early",
        "half of the journal is reused before its checkpoint has completed", (
        Edit("store/journaled_disk.cpp",
             "  if (!journal_.fits(waiting_save_->save)) {\n",
             "  if (!journal_.fits(waiting_save_->save) && in_flight_) {\n"
             "    journal_.give_back();\n    journal_.turn();\n  }\n"
             "  if (!journal_.fits(waiting_save_->save)) {\n"),)),
    Bug("journal-replay-stops-at-damage",
        "recovery silently drops a damaged record and all records after it", (
        Edit("store/journaling/journal_replay.cpp",
             "        return taken.error();\n",
             "        break;\n"),)),
    # --- Checkpoints ------------------------------------------------------------------------------
    Bug("checkpoint-without-the-save",
        "a checkpoint marks a record as stored that it does not contain", (
        Edit("store/journaled_disk.cpp",
             "  remember(std::move(waiting.save));\n  auto job", "  auto job"),
        Edit("store/journaled_disk.cpp",
             "  begin_if_due();\n  arm_alarm();\n}\n\nbool JournaledDisk::promises",
             "  begin_if_due();\n  remember(std::move(waiting.save));\n  arm_alarm();\n}\n\n"
             "bool JournaledDisk::promises"),)),
    Bug("checkpoint-covers-too-much",
        "records that were journaled during a checkpoint count as stored", (
        Edit("store/journaled_disk.cpp",
             "    const CommitResult result = engine_.store(in_flight->batch);\n",
             "    in_flight->batch.journal_sequence = journal_.last_sequence();\n"
             "    const CommitResult result = engine_.store(in_flight->batch);\n"),)),
    Bug("switch-forgets-the-vote",
        "installing a snapshot loses a vote that is only in the journal", (
        Edit("store/disk_install.cpp", "  batch.hard_state = pending_.hard_state;\n", ""),)),
    Bug("vote-not-flushed", "votes are not flushed at durability medium or low", (
        Edit("store/journaled_disk.cpp", "    if (same != hard_state_) {\n      return true;\n",
             "    if (same != hard_state_) {\n      return false;\n"),)),
    Bug("membership-not-flushed",
        "configurations are not flushed at durability medium or low", (
        Edit("store/journaled_disk.cpp",
             "    return entry.type == raft::EntryType::kConfiguration;\n  });",
             "    return entry.type == raft::EntryType::kConfiguration && false;\n  });"),)),
    Bug("power-cut-taken-for-damage", "recovery considers a record lost in a power cut as damage", (
        Edit("store/journaling/journal_replay.cpp",
             "    if (record.header.sequence > next && next > flushed) {\n",
             "    if (record.header.sequence > next && next > flushed + (1 << 20)) {\n"),)),
    Bug("cache-outlives-the-state", "cached records survive the installation of a snapshot", (
        Edit("store/overlay.cpp", "  cache_.clear();\n", ""),)),
    Bug("change-overtakes-a-deferred-one", "a dense change is written although older ones wait", (
        Edit("store/records/deferred_changes.cpp",
             "has_kind(static_cast<char>(kind)) || !are_dense(sorted, table);",
             "(has_kind(static_cast<char>(kind)) && sorted.size() > 1) ||\n"
             "                        !are_dense(sorted, table);"),)),
    Bug("deferred-changes-outlive-the-state", "deferred changes survive a snapshot", (
        Edit("store/overlay.cpp", "  deferred_ = {};\n", ""),)),
    Bug("filter-misses-new-keys", "keys that are written during a scan are not in the filter", (
        Edit("store/records/known_keys.cpp",
             "  for (const std::uint64_t hash : std::exchange(added_, {})) filter_.add(hash);\n",
             "  added_.clear();\n"),)),
    Bug("other-generation-not-cleared", "a snapshot is loaded over records of an earlier one", (
        Edit("store/disk_install.cpp", "    other_generation_empty_ = false;\n    if (!end_loading",
             "    other_generation_empty_ = true;\n    if (!end_loading"),
        Edit("store/disk_install.cpp",
             "void JournaledDisk::begin_switch() {\n  other_generation_empty_ = false;\n",
             "void JournaledDisk::begin_switch() {\n  other_generation_empty_ = true;\n"),)),
    Bug("snapshot-dropped-while-read",
        "a snapshot is deleted while a member reads it", (
            Edit("store/snapshot/retention.h", "file->last_read < least->last_read",
                 "file->last_read > least->last_read"),)),
    Bug("recovery-forgets-the-end",
        "`ticketd recover` ignores entries that are not known to be committed", (
            Edit("replica/recovery.cpp",
                 "    if (entry.index <= state_store.position().index) continue;\n",
                 "    if (entry.index <= state_store.position().index ||\n"
                 "        entry.index > opened.restored.hard_state.commit_index) {\n"
                 "      continue;\n    }\n"),)),
    # --- Upgrades --------------------------------------------------------------------
    Bug("format-raised-over-an-old-member",
        "a new log format is activated although a member cannot read it", (
        Edit("replica/members/membership.cpp", "    if (status->newest_format < format) {\n",
             "    if (status->newest_format < format && member.id.node.value % 2 == 0) {\n"),)),
    Bug("format-raised-over-a-silent-member",
        "a member that has not reported its release counts as upgraded", (
        Edit("replica/members/membership.cpp",
             "    if (status == nullptr || !peers_.is_present(member.id)) {\n",
             "    if (status == nullptr) continue;\n    if (!peers_.is_present(member.id)) {\n"),)),
    Bug("old-joiner-admitted", "a new member need not be able to read the log format", (
        Edit("replica/members/membership.cpp",
             "  if (call.newest_format < configuration.log_format()) {\n", "  if (false) {\n"),)),
    Bug("format-forgotten-by-a-change", "a membership change resets the log format", (
        Edit("raft/configuration.cpp",
             "  std::erase_if(changed, [id](const Member& member) { return member.id == id; });\n"
             "  return with_members(std::move(changed));\n",
             "  std::erase_if(changed, [id](const Member& member) { return member.id == id; });\n"
             "  return Configuration(std::move(changed));\n"),)),
)
