"""Bugs in finding damage, and in deciding what it means."""

from .bug import Bug, Edit

SCRUBBER, VERIFIER = "store/lmdb/scrubber.cpp", "replica/verifier.cpp"
STORE_TEST, REPLICA_TEST = "test_store_crash", "test_replica"

BUGS = (
    Bug("receipt-ignored", "a damaged last record counts as an unfinished write", (
        Edit("store/journaling/journal_replay.cpp", "traces.receipt > replayed.last_sequence",
             "traces.receipt > replayed.last_sequence + 1"),), ("--faults", "bit-rot")),
    Bug("receipt-overwrites-a-record", "a record holds its own receipt although it has no room", (
        Edit("store/journaling/journal_format.cpp",
             "kRecordHeaderBytes + payload_bytes <= kReceiptOffset",
             "payload_bytes <= kReceiptOffset"),), test="test_store_formats"),
    Bug("receipt-not-written", "only flushed records get a receipt", (
        Edit("store/journaled_disk.cpp", "journal_.confirm(writing_.placed);",
             "if (flush) journal_.confirm(writing_.placed);"),), test=STORE_TEST),
    Bug("lost-record-forgotten", "a node votes although it has lost a record", (
        Edit("store/open.cpp", "recovered.end != JournalEnd::kLost",
             "recovered.end != JournalEnd::kUnfinished"),), test=STORE_TEST),
    Bug("dropped-log-keeps-old-members", "dropping the log loses its configurations", (
        Edit("store/lmdb/log_table.cpp", "kConfigurationKey", "kLogConfigurationKey"),
    ), test=STORE_TEST),
    Bug("log-dropped-with-damaged-pages", "a running node frees pages that it has not checked", (
        Edit("store/lmdb/lmdb_engine.cpp", "!file || !verify_log_pages(*file)", "!file"),
    ), test=STORE_TEST),
    Bug("unapplied-damage-excused", "a check accepts damage to any log entry", (
        Edit("store/lmdb/verify_records.cpp", "record.position.index == record.last_index",
             "record.position.index <= record.last_index"),), test=STORE_TEST),
    Bug("killed-check-finds-damage", "a check that is killed counts as crashed", (
        Edit("store/lmdb/verify.cpp", "is_crash(number)", "number != 0"),), test=STORE_TEST),
    Bug("checksums-cover-old-damage", "only the last step of a migration breaks the seal", (
        Edit("store/records/checked_engine.cpp", "!batch.switch_to", "next->is_complete()"),
    ), test=STORE_TEST),
    Bug("scrubber-skips-the-disk", "every other part of the disk is not compared with the cache", (
        Edit(SCRUBBER, "progress_.offset += steps_.scrubbed_bytes;",
             "progress_.offset += 2 * steps_.scrubbed_bytes;"),), test=STORE_TEST),
    Bug("scrubber-skips-pages", "only the first step of pages is verified", (
        Edit(SCRUBBER, "if (*all) progress_.part = Part::kLog;", "progress_.part = Part::kLog;"),
    ), test=STORE_TEST),
    Bug("scrubber-skips-entries", "only the first step of the log is verified", (
        Edit(SCRUBBER, "progress_.entry < record->last_index", "false"),), test=STORE_TEST),
    Bug("scrubber-keeps-its-place", "a second verification begins where the first one ended", (
        Edit(SCRUBBER, "progress_ = {};", "progress_.part = Part::kDisk;"),), test=STORE_TEST),
    Bug("verifier-skips-files", "only the first step of the files is verified", (
        Edit(VERIFIER, "if (finished) stage_ = Stage::kRecords;",
             "if (finished || !due_) stage_ = Stage::kRecords;"),), test=REPLICA_TEST),
    Bug("verifier-does-not-repeat", "a reason to verify is lost while a verification runs", (
        Edit(VERIFIER, "std::exchange(repeats_, false)", "false"),), test=REPLICA_TEST),
    Bug("verifier-ignores-bytes", "a step reads far more bytes than it should", (
        Edit(VERIFIER, "growth * bytes", "records * bytes"),), test=REPLICA_TEST),
)
