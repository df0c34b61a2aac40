"""Bugs in the journal, checkpoints, snapshots and records."""

from .bug import Bug, Edit
from .options import BAD_JOURNALS, SNAPSHOTS, mix

WRITEBACK_TEST = "tests/process/writeback_test.py"
DATA_ROT = ("--faults", "data-rot,cold-state", "--nodes", "3", "--operations", "1000")

BUGS = (
    Bug("deduplication-not-in-snapshot", "idempotency keys are missing from snapshots", (
        Edit("store/snapshot/snapshot_format.cpp",
             "Status SnapshotWriter::add(std::string_view key, std::string_view value) {\n",
             "Status SnapshotWriter::add(std::string_view key, std::string_view value) {\n"
             "  if (key[0] != 's') return {};\n"),
        Edit("store/snapshot/snapshot_format.cpp",
             "  const Status matches = machines_->match(census_, header_.state.position);\n",
             "  const Status matches;\n"),)),
    Bug("missing-record-believed", "a record that is not found needs no check", (
        Edit("store/records/checked_engine.cpp", "    if (!segment_ || key <= segment_->after",
             "    if (!table_->get(key)) return std::nullopt;\n"
             "    if (!segment_ || key <= segment_->after"),), DATA_ROT),
    Bug("checkpoint-approves-damage", "a checkpoint does not check the segment that it rewrites", (
        Edit("store/records/segments.cpp",
             "    if (Status intact = segment->read(table, records); !intact) "
             "return intact.error();\n",
             "    (void)segment->read(table, records);\n"),), DATA_ROT),
    Bug("lists-believed", "lists and the filter's scan read the table unchecked", (
        Edit("store/records/checked_engine.cpp",
             "    return std::make_unique<CheckedWalk>(*table_, *segments_, range);",
             "    return table_->walk(range);"),), test="test_store_formats"),
    Bug("segment-rows-not-verified", "only a starting node finds a damaged row of a segment", (
        Edit("store/records/checked_engine.cpp",
             "  require_intact(Segments::load(*inner_.view(generation_), stored_->checksum()));\n",
             ""),
    ), DATA_ROT),
    Bug("recount-ignores-entries", "a verification ignores entries that are applied meanwhile", (
        Edit("services/state_store.cpp", "recount_.digest += difference;", "{}"),), DATA_ROT),
    Bug("hung-follower-counts", "the leader relies on a follower whose disk hangs", (
        Edit("replica/status/lag_watch.h", "behind_since_ = goal_set_at_;", "{}"),
    ), ("--faults", "hung-disk", "--nodes", "3", "--operations", "100")),
    Bug("journal-not-flushed", "a save is acknowledged before it is flushed", (
        Edit("store/journaling/journal.cpp",
             "  durable_step(\"journal: flush\");\n"
             "  if (Status synced = file_.sync(); !synced) {\n"
             "    fatal(synced.error().message);\n  }\n", ""),),
        harness=("--nemesis", "power-cut")),
    Bug("failed-flush-tried-again", "a failed flush is repeated and then trusted", (
        Edit("store/journaling/journal.cpp",
             "  if (Status synced = file_.sync(); !synced) {\n"
             "    fatal(synced.error().message);\n",
             "  if (Status synced = file_.sync(); !synced) {\n"
             "    (void)file_.sync();\n"),), mix(BAD_JOURNALS)),
    Bug("entries-not-flushed", "saves with only entries are not flushed", (
        Edit("store/journaled_disk.cpp",
             "  const bool flush = options_.durability == Durability::kHigh || "
             "promises(waiting.save);\n",
             "  const bool flush = promises(waiting.save);\n"),)),
    Bug("journal-half-given-back-early",
        "half of the journal is reused before its checkpoint has completed", (
        Edit("store/journaled_disk.cpp",
             "  if (!journal_.fits(waiting_save_->save)) {\n",
             "  if (!journal_.fits(waiting_save_->save) && in_flight_) {\n"
             "    journal_.give_back();\n    journal_.turn();\n  }\n"
             "  if (!journal_.fits(waiting_save_->save)) {\n"),), mix(BAD_JOURNALS)),
    Bug("checkpoint-without-the-save",
        "a checkpoint marks a record as stored that it does not contain", (
        Edit("store/journaled_disk.cpp",
             "  remember(std::move(waiting.save));\n  // Each", "  // Each"),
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
    Bug("vote-not-flushed", "votes are not flushed at durability medium or low", (
        Edit("store/journaled_disk.cpp", "    if (same != hard_state_) {\n      return true;\n",
             "    if (same != hard_state_) {\n      return false;\n"),), test="test_store_crash"),
    Bug("membership-not-flushed",
        "configurations are not flushed at durability medium or low", (
        Edit("store/journaled_disk.cpp",
             "    return entry.type == raft::EntryType::kConfiguration;\n  });",
             "    return entry.type == raft::EntryType::kConfiguration && false;\n  });"),),
        test="test_store_crash"),
    Bug("journal-checksum-ignored", "recovery accepts records with wrong checksums", (
        Edit("store/journaling/journal_format.cpp",
             "  if (header->checksum != record_hash64(bytes, payload, journal_id)) {\n",
             "  if (header->checksum == 0 && journal_id == 0) {\n"),), mix(BAD_JOURNALS)),
    Bug("journal-replay-stops-at-damage",
        "recovery silently drops a damaged record and all records after it", (
        Edit("store/journaling/journal_replay.cpp",
             "        return taken.error();\n",
             "        break;\n"),), test="test_store_formats"),
    Bug("power-cut-taken-for-damage", "recovery considers a record lost in a power cut as damage", (
        Edit("store/journaling/journal_replay.cpp",
             "    if (record.header.sequence > next && next > flushed) {\n",
             "    if (record.header.sequence > next && next > flushed + (1 << 20)) {\n"),),
        mix("power-cuts,crashes,membership")),
    Bug("switch-forgets-the-vote",
        "installing a snapshot loses a vote that is only in the journal", (
        Edit("store/disk_install.cpp", "  batch.hard_state = pending_.hard_state;\n", ""),)),
    Bug("other-generation-not-cleared", "a snapshot is loaded over records of an earlier one", (
        Edit("store/disk_install.cpp", "    other_generation_empty_ = false;\n    if (!end_loading",
             "    other_generation_empty_ = true;\n    if (!end_loading"),
        Edit("store/disk_install.cpp",
             "void JournaledDisk::begin_switch() {\n  other_generation_empty_ = false;\n",
             "void JournaledDisk::begin_switch() {\n  other_generation_empty_ = true;\n"),),
        mix(SNAPSHOTS)),
    Bug("cache-outlives-the-state", "cached records survive the installation of a snapshot", (
        Edit("store/overlay.cpp", "  cache_.clear();\n", ""),)),
    Bug("deferred-changes-outlive-the-state", "deferred changes survive a snapshot", (
        Edit("store/overlay.cpp", "  deferred_ = {};\n", ""),),
        mix("compaction,pauses,partitions", operations=3000, clients=16)),
    Bug("change-overtakes-a-deferred-one", "a dense change is written although older ones wait", (
        Edit("store/records/deferred_changes.cpp",
             " || !are_dense(part, table)",
             " && part.size() > 1 || !are_dense(part, table)"),)),
    Bug("gap-outlives-a-checkpoint", "records that were written into a gap still count as absent", (
        Edit("store/overlay.cpp", "for (Gap& gap : gaps_)", "for (Gap gap : gaps_)"),)),
    Bug("filter-misses-new-keys", "keys that are written during a scan are not in the filter", (
        Edit("store/records/known_keys.cpp",
             "  filter_.add_all(std::exchange(added_, {}));\n",
             "  added_.clear();\n"),)),
    Bug("snapshot-dropped-while-read",
        "a snapshot is deleted while a member reads it", (
            Edit("store/snapshot/retention.h", "file->last_read < least->last_read",
                 "file->last_read > least->last_read"),), mix(SNAPSHOTS)),
    Bug("recovery-forgets-the-end",
        "`ticketd recover` ignores entries that are not known to be committed", (
            Edit("replica/recovery.cpp",
                 "    if (entry.index <= state_store.position().index) continue;\n",
                 "    if (entry.index <= state_store.position().index ||\n"
                 "        entry.index > opened.restored.hard_state.commit_index) {\n"
                 "      continue;\n    }\n"),)),
    Bug("recovery-adds-the-clock", "--forward clock adds the clock, so an older copy ends lower", (
        Edit("replica/recovery.cpp", "return std::max(last, clock_us());",
             "return last + clock_us();"),), test="test_replica_recovery"),
    Bug("clock-spares-unknown-sequences", "--forward clock does not raise lost sequences", (
        Edit("replica/recovery.cpp", "{plan.beginning()}",
             "{plan.raises_to_clock() ? plan.old_beginning : plan.beginning()}"),
    ), test="test_replica_recovery"),
    Bug("clock-read-before-the-answer", "a recovery uses the time of its preview", (
        Edit("cli/commands/recovery_preview.cpp", "  return read_clock();\n", "  return {};\n"),
    ), test="tests/process/recovery_clock_test.py"),
    Bug("lists-prefer-older-deferred-changes",
        "a list prefers the runs that are being merged to newer ones", (
            Edit("store/records/deferred_changes.cpp",
                 "(table));\n  merging_.add_walks(range, walks);\n"
                 "  collecting_.add_walks(range, walks);",
                 "(table));\n  collecting_.add_walks(range, walks);\n"
                 "  merging_.add_walks(range, walks);"),),
        test="test_store_formats"),
    Bug("restore-stops-after-a-transaction", "only the first 8 MiB of a backup are loaded", (
        Edit("store/offline/restoration.cpp", "    count += records.size();\n",
             "    return records.size();\n"),), test="test_replica_recovery"),
    Bug("failed-flush-repeated", "a flush that fails is tried once more", (
        Edit("store/files/file.cpp", "return ::fdatasync(descriptor_.number()) == 0 ? 0 : errno;",
             "return ::fdatasync(descriptor_.number()) == 0 || "
             "::fdatasync(descriptor_.number()) == 0 ? 0 : errno;"),
    ), test=WRITEBACK_TEST),
    Bug("failed-flush-at-start-forgotten", "only the first start knows that its flush failed", (
        Edit("store/open.cpp",
             "    journal.note_intact(false);\n    (void)File::open(failed, File::Mode::kCreate);",
             ""),), test=WRITEBACK_TEST),
    Bug("failed-flush-not-recorded", "a failed flush ends the node, but leaves no mark", (
        Edit("store/journaling/journal_file.cpp", 'lost(system_error("sync", name(), error));',
             'Status(system_error("sync", name(), error));'),), test=WRITEBACK_TEST),
    Bug("advice-forgets-the-path", "`drop` suggests a `leave` for another directory", (
        Edit("cli/commands/commands_drop_verify.cpp",
             'directory.commands.with_options("ticketd leave")', '"ticketd leave"'),),
        test="tests/process/suggested_commands_test.py"),
)
