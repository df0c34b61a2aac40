"""Bugs in queues, their limits, and the admission of batches."""

from .bug import Bug, Edit

BUGS = (
    Bug("expired-batch-keeps-its-weight",
        "a batch that is refused at the gate still counts as waiting", (
        Edit("services/bulk_gate.cpp", "waiting_weight_ -= first.mapped().weight;",
             "if (!refusal) waiting_weight_ -= first.mapped().weight;"),
        ), test="test_services"),
    Bug("gate-is-shared-only-once", "only the first small request makes batches yield", (
        Edit("services/bulk_gate.cpp", "shared_until_ = now + kSharedFor;",
             "if (shared_until_.value == 0) shared_until_ = now + kSharedFor;"),
        ), test="test_services"),
    Bug("gate-keeps-its-retry", "after a busy disk, the gate asks for ticks without pause", (
        Edit("services/bulk_gate.cpp", "if (retry_at_ <= now) retry_at_.reset();", ""),
        ), test="test_services"),
    Bug("batch-gets-its-time-twice",
        "the wait at the gate does not count toward a batch's timeout", (
        Edit("services/leader_service.h", "deadline - std::min(deadline, host().now())", "timeout"),
        ), test="test_series"),
    Bug("batch-counts-as-small", "batches yield to each other", (
        Edit("services/leader_service.h", "bulk_weight(changes.front()) == 0", "true"),
        ), test="test_series"),
    Bug("batches-ignore-other-services", "batches do not yield to tickets and locks", (
        Edit("services/leader_service.h", "std::exchange(last_noted_, up_to) != up_to", "false"),
        ), test="test_series"),
    Bug("pending-bytes-unlimited", "only the number of pending changes is limited", (
        Edit("services/leader_service.h", "pending_bytes_ + bytes > kPendingBytesMax", "false"),
        ), test="test_series"),
    Bug("list-ignores-size-of-period", "a period does not count toward the bytes of a batch", (
        Edit("services/series/take_list.cpp", "take.period.size();", "0;"),
        ), test="test_series"),
    Bug("decoded-list-forgets-its-date", "a take has no date after decoding", (
        Edit("services/series/take_list.cpp", "list.stretches_.push_back({date,",
             "list.stretches_.push_back({Date(),"),
        ), test="test_series"),
    Bug("snapshot-keeps-keys-to-load",
        "after a snapshot, the records of a dropped entry are loaded", (
        Edit("replica/applier.cpp", "keys_.clear();", ""),
        ), test="test_replica"),
    Bug("snapshot-keeps-ranges-to-load",
        "after a snapshot, the ranges of a dropped entry are loaded", (
        Edit("replica/applier.cpp", "ranges_.clear();", ""),
        ), test="test_replica"),
    Bug("decoding-ahead-ignores-bytes", "one turn decodes any number of large entries", (
        Edit("replica/applier.cpp", "bytes_ahead > kDecodedBytesMax", "false"),
        ), test="test_replica"),
    Bug("search-for-leader-stays-counted", "after one election, all tickets take the slow path", (
        Edit("replica/forwarding/tickets.cpp", "if (alive) --finding_leader_;", ""),
        ), options=("--faults", "crashes", "--nodes", "3")),
    Bug("first-slot-is-never-freed", "a slot for pending requests leaks", (
        Edit("replica/forwarding/slot_pool.h", "free_.push_back(slot);",
             "if (slot != 0) free_.push_back(slot);"),
        ), options=("--faults", "crashes", "--nodes", "3")),
    Bug("malformed-batch-keeps-its-memory",
        "a refused body counts until its connection is closed", (
        Edit("http/connection.cpp", "share_.release();\n    if (!body_refusal_)",
             "\n    if (!body_refusal_)"),
        ), test="test_http"),
    Bug("held-calls-unlimited", "a member holds back any number of large calls", (
        Edit("net/peer_link_calls.cpp", "held_.size() >= kHeldCallsMax", "false"),
        ), test="test_net"),
    Bug("failed-large-call-stays-counted", "large calls without a reply block the link forever", (
        Edit("net/peer_link_calls.cpp", "self->large_bytes_[service] -= bytes;",
             "if (result.index() == 0) self->large_bytes_[service] -= bytes;"),
        ), test="test_net"),
    Bug("large-changes-are-never-enough", "only the number of changes makes a disk busy", (
        Edit("store/journaled_disk.cpp",
             "overlay_->change_bytes() >= checkpoints * kChangeBytesMax", "false"),
        ), test="test_store"),
)
