"""Bugs in sequences, idempotency keys, and the forwarding of their requests."""

from .bug import Bug, Edit
from .options import TRUNCATIONS, mix

BUGS = (
    Bug("forwarded-reads-refused", "a follower refuses reads that it should forward", (
        Edit("replica/forwarding/tickets.cpp",
             "  const auto* lookup = ",
             "  if (!replica_.leads()) {\n"
             "    return then(services::Refusal{services::Reason::kNoLeader, \"ask it\"});\n"
             "  }\n  const auto* lookup = "),)),
    Bug("change-of-another-term",
        "a leader executes a change that was sent to the previous leader", (
        Edit("replica/forwarding/tickets.cpp",
             "  if (call.id.term != replica_.node().current_term()) {",
             "  if (false) {"),
        Edit("replica/leader_calls.cpp", " || forward->id.term != term) {", ") {"),),
        test="test_replica"),
    Bug("forwarded-change-forgotten", "a leader forgets a forwarded change once it has answered", (
        Edit("replica/forwarding/duplicate_filter.cpp",
             "call->second.reply = reply;", "asker->calls.erase(call);"),)),
    Bug("forwarded-run-shared", "clients whose requests were forwarded as one run get one number", (
        Edit("replica/forwarding/forwarder.cpp",
             "done->first + offset * done->count", "done->first"),)),
    Bug("repeated-key-not-done",
        "a request with a key is reported as failed, although its first attempt may have succeeded",
        (Edit("replica/leader_calls.cpp", "if (pending.may_be_done) doubt(",
              "if (pending.may_be_done && !pending.idempotent) doubt("),)),
    Bug("refused-repetition-counts-as-not-done",
        "a take is reported as not done because its repetition was refused", (
            Edit("replica/leader_calls.cpp", "pending.idempotent && forwarded != nullptr",
                 "!pending.idempotent && forwarded != nullptr"),), test="test_replica"),
    Bug("replay-not-said", "a forwarded request loses the mark that its answer is a replay", (
        Edit("replica/forwarding/reply_conversion.cpp",
             "net::ChangeReply{done.first, done.count, done.replayed, done.times};",
             "net::ChangeReply{done.first, done.count, false, done.times};"),)),
    Bug("key-not-remembered", "a request with a known idempotency key is executed again", (
        Edit("services/ticket/state_machine.cpp",
             "  if (before) {\n",
             "  if (before && counters_.next_key % 16 != 0) {\n"),),
        harness=("--nemesis", "cut-clients", "--workload", "retries")),
    Bug("keys-forgotten-early", "idempotency keys are forgotten too early", (
        Edit("services/ticket/state_machine.cpp",
             "    if (record.expires_us > state_.position().time_us) {\n",
             "    if (record.expires_us >\n"
             "        state_.position().time_us + record.expires_us / 2) {\n"),)),
    Bug("keys-without-a-limit", "one idempotency key too many is remembered", (
        Edit("services/ticket/state_machine.cpp",
             "  if (counters_.keys() >= batch.limits.keys) {\n",
             "  if (counters_.keys() > batch.limits.keys) {\n"),), mix(TRUNCATIONS)),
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
    Bug("keys-full-too-early", "the last allowed idempotency key is refused", (
        Edit("services/ticket/state_machine.cpp",
             "  if (counters_.keys() >= batch.limits.keys) {\n",
             "  if (counters_.keys() + 1 >= batch.limits.keys) {\n"),), mix(TRUNCATIONS)),
    Bug("deleted-sequence-counted", "a deleted sequence is still counted", (
        Edit("services/ticket/state_machine.cpp", "  --counters_.sequences;\n", ""),)),
    Bug("removal-always-allowed", "sequences can be deleted without --allow-delete", (
        Edit("services/ticket/issuer.cpp",
             "    if (request.kind == Kind::kRemove && !options_.allow_delete) {\n",
             "    if (request.kind == Kind::kRemove && request.times == 0) {\n"),)),
    Bug("at-least-not-woken-behind-other-sequence",
        "a wait for a number is not woken if its entry changes another sequence first", (
            Edit("services/ticket/queries.cpp",
                 "first->first.first != operation.sequence) continue;",
                 "first->first.first != operation.sequence) return;"),)),
    Bug("ticket-overtakes-incr",
        "a take is merged with an earlier one, although an increment lies between them", (
            Edit("services/ticket/batching.cpp",
                 "    open_.erase(open);\n",
                 "    if (!takes_numbers(request.kind) || !request.key.empty()) "
                 "open_.erase(open);\n"),)),
    Bug("run-share-off-by-one",
        "a forwarded take gets a number from beyond the end of its sequence", (
            Edit("replica/forwarding/forwarder.cpp", "offset >= done->times",
                 "offset > done->times"),),
        test="test_replica"),
    Bug("transaction-that-reads-first-ignores-space",
        "a transaction that begins with a read takes numbers while space is low", (
            Edit("services/ticket/issuer.cpp",
                 "checks_space = !has_queued_;",
                 "checks_space = !has_queued_ && requests.front().kind != Kind::kRead;"),),
        test="tests/process/degraded_cluster_test.py"),
    Bug("lookup-ignores-its-form", "a read of several sequences ignores the keys in its body", (
        Edit("http/routes/parameters.cpp", "    read_form(body, signature);",
             "    if (signature.repeatable.empty()) read_form(body, signature);"),),
        test="tests/process/api_model_test.py"),
)
