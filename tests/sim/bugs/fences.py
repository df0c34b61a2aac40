"""Bugs in deciding between a cluster and its copy. The simulator has only one cluster."""

from .bug import Bug, Edit

FENCE = "replica/members/fence.cpp"
WATCH = "replica/members/service_watch.cpp"


def _bug(name: str, what: str, edit: Edit) -> Bug:
    return Bug(name, what, (edit,), test="test_replica")


BUGS = (
    _bug("prevailing-is-forgotten", "a restart forgets over which copies a cluster has prevailed",
         Edit(FENCE, "prevailed_over_ = file.prevailed_over;", "")),
    _bug("replacement-loses-its-id", "a stored fence does not say which copy it is for",
         Edit(FENCE, "file.replacement_id = replacement_->cluster_id;", "")),
    _bug("old-report-revives-a-copy", "a report that has waited shows that a copy still answers",
         Edit(FENCE, "claimed - report_delay", "claimed - 0 * report_delay")),
    _bug("prevails-without-proof", "a voter prevails with answers from before the copy has served",
         Edit(FENCE, "copy.served_at < service->proven_at", "true")),
    _bug("old-news-of-a-copy-wins", "an old report hides a replacement's last answer",
         Edit(FENCE, "copy.answered_at > replacement_->answered_at", "true")),
    _bug("missing-report-ends-a-search", "a member that has not reported counts as finished",
         Edit(WATCH, "status == nullptr || may_be_stale(member) ||",
              "status == nullptr ? false : may_be_stale(member) ||")),
    _bug("learner-proves-service", "the answers of a learner count toward the proof of service",
         Edit(WATCH, "member.voter &&", "true &&")),
    _bug("service-outlasts-a-gap", "a service that has ended continues with the next proof",
         Edit(WATCH, "service() ? service_->since : led_at_",
              "service_ ? service_->since : led_at_")),
    _bug("old-report-proves-service", "a node takes over the service from a report that has waited",
         Edit(WATCH, "!is_fresh(answered_at(member)) ||", "member == context_.self() ||")),
)
