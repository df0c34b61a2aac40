"""Bugs in the series service."""

from .bug import Bug, Edit

# Only a quarter of the seeds have clients of series.
CLIENTS = ("--series-clients", "4")
CHANGES = "services/series/changes.cpp"

BUGS = (
    Bug("series-link-forgotten", "a repeated take gets a second number", (
        Edit(CHANGES, "if (!is_lost) insert_link(", "if (false) insert_link("),), CLIENTS),
    Bug("series-early-void-forgotten", "a void of a reference without a number is not recorded", (
        Edit(CHANGES, "      insert_link(link_key(series.stored.id, request.reference),\n"
             "                  {.reason = request.reason, .voided = stamp(request.user)});\n",
             "      return with_document(Verdict::kDone,\n"
             "          {.state = State::kVoid, .reference = request.reference,\n"
             "           .recorded = stamp(request.user), .reason = request.reason,\n"
             "           .voided = stamp(request.user)});\n"),), CLIENTS),
    Bug("series-refusal-uses-a-number",
        "a take that is refused for its other period leaves a hole in that period", (
        Edit(CHANGES, "    if (state_.find(link))",
             "    if (auto known = series.find(state_, take.reference);\n"
             "        known && known->state == State::kIssued && known->period != take.period) {\n"
             "      set_last(series, take.period, next_number(series, take.period), false);\n"
             "    }\n"
             "    if (state_.find(link))"),), CLIENTS),
    Bug("series-escapes-the-pause", "a series that is declared after a recovery is not paused", (
        Edit(CHANGES, "{.id = totals_.next_id++}",
             "{.id = totals_.next_id++, .resumed = totals_.pauses}"),), CLIENTS),
    Bug("series-read-unconfirmed", "a deposed leader answers reads of series", (
        Edit("services/leader_service.h", "host().confirm_read([",
             "[this](auto read) {\n"
             "      this->machine().number() == 's' ? read(true) : host().confirm_read(read);\n"
             "    }(["),), CLIENTS),
    Bug("series-retry-reported-as-refused",
        "a repeated take is refused, although its first attempt may still get a number", (
        Edit("services/series/series.cpp", "  return outcome.documents.empty();\n",
             "  return false;\n"),), CLIENTS),
)
