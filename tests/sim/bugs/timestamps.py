"""Bugs in the timestamp service. Each breaks one of the rules in services/timestamp/issuer.h."""

from .bug import Bug, Edit
from .options import mix

ISSUER = "services/timestamp/issuer.cpp"
ASK_MAJORITY = "  ++unconfirmed_;\n"
ANSWER_AT_ONCE = "return give_numbers(count, host_.now() + timeout, std::move(reply));\n"
BEGINNING = "std::max(bound_, ahead - std::min(ahead, since)) + 1"

DEPOSED_LEADERS = mix("usurpers,partitions,pauses", timestamp_clients=4)
NO_FAULTS = mix("none", operations=100, timestamp_clients=2)


def _bug(name: str, what: str, options: tuple[str, ...], *edits: tuple[str, str]) -> Bug:
    return Bug(name, what, tuple(Edit(ISSUER, *edit) for edit in edits), options)


BUGS = (
    _bug("timestamp-not-confirmed", "a leader issues timestamps without asking a majority",
         DEPOSED_LEADERS, (ASK_MAJORITY, ANSWER_AT_ONCE)),
    _bug("timestamp-confirmed-once", "a confirmation also counts for later requests of its term",
         DEPOSED_LEADERS, (ASK_MAJORITY, f"if (memory_ && term_ == term) {ANSWER_AT_ONCE}"
                                         f"{ASK_MAJORITY}")),
    _bug("timestamp-memory-outlives-term", "a leader that wins again continues where it was",
         DEPOSED_LEADERS, ("std::exchange(term_, term) != term",
                           "std::exchange(term_, term) != term && !memory_")),
    _bug("timestamp-below-proposed-bound", "timestamps leave before their bound is committed",
         NO_FAULTS, ("std::min(bound_, memory_->limit())",
                     "std::min(memory_->proposed, memory_->limit())")),
    _bug("timestamp-ignores-bound", "a new leader trusts its clock, and ignores the bound",
         mix("clocks,transfers,crashes", timestamp_clients=2),
         (BEGINNING, "ahead - std::min(ahead, since) + 1"),
         ("std::max(clock, bound_ - std::min(bound_, kLeadUs + kStepUs))", "clock")),
    _bug("timestamp-begins-at-clock", "a new cluster may repeat the last two seconds of a lost one",
         NO_FAULTS, (BEGINNING, "bound_ + 1")),
    _bug("timestamp-without-pace", "a flood of requests drives timestamps far ahead of the clock",
         NO_FAULTS, ("std::max(clock, memory_->pace + steps)",
                     "std::max({clock, memory_->pace + steps, memory_->next})")),
    _bug("timestamp-from-deposed-leader", "a deposed leader answers under its successor's bound",
         mix("transfers,slow-disk", timestamp_clients=2),
         ("  if (const auto refusal = refusal_in(term_)) return forget(*refusal);\n", "")),
)
