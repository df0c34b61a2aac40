#include "tests/sim/tree/tree_audit.h"

#include <variant>

#include "tests/sim/difference.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

void TreeAudit::committed(const tree::BatchCommand& entry, std::uint64_t time_us) {
  model_.begin_entry(time_us, entry.batch().time_ms);
  const std::vector<tree::Operation>& operations = entry.batch().operations;
  require(entry.outcomes().size() == operations.size(), "an entry of the tree has ",
          operations.size(), " operations, but ", entry.outcomes().size(), " outcomes");
  for (std::size_t i = 0; i < operations.size(); ++i) {
    const tree::Outcome& outcome = entry.outcomes()[i];
    const Fate expected =
        std::visit([&](const auto& each) { return fate_of(each, outcome); }, operations[i]);
    require(outcome.fate == expected, "an operation of session ", outcome.session, " has fate ",
            static_cast<int>(outcome.fate), ", expected ", static_cast<int>(expected));
    require(outcome.zxid >= zxid_, "the zxid decreased from ", zxid_, " to ", outcome.zxid);
    for (const tree::Verdict& verdict : outcome.results) {
      if (verdict.path.empty() || !verdict.stat) continue;
      require(verdict.stat->created > zxid_, "a new znode has zxid ", verdict.stat->created,
              ", which is not above the previous zxid ", zxid_);
    }
    model_.apply(operations[i], outcome);
    zxid_ = outcome.zxid;
  }
}

TreeAudit::Fate TreeAudit::fate_of(const tree::Open& open, const tree::Outcome& outcome) {
  require(outcome.session > last_session_, "a new session has id ", outcome.session,
          ", which is not above the previous id ", last_session_);
  last_session_ = outcome.session;
  sessions_[outcome.session].password = open.password;
  return Fate::kDone;
}

TreeAudit::Fate TreeAudit::fate_of(const tree::Attach& attach, const tree::Outcome& outcome) {
  const auto found = sessions_.find(attach.session);
  if (found == sessions_.end() || found->second.password != attach.password) {
    return Fate::kNoSession;
  }
  Session& session = found->second;
  if (session.nonce != attach.nonce) {
    session.nonce = attach.nonce;
    session.ordinal = 0;
    ++session.epoch;
  }
  require(outcome.epoch == session.epoch, "session ", attach.session, " has epoch ", outcome.epoch,
          ", expected ", session.epoch);
  return Fate::kDone;
}

TreeAudit::Fate TreeAudit::advance_ordinal(const WriteId& id) {
  const auto found = sessions_.find(id.session);
  if (found == sessions_.end()) return Fate::kNoSession;
  Session& session = found->second;
  if (session.epoch == id.epoch && id.ordinal == session.ordinal + 1) {
    ++session.ordinal;
    return Fate::kDone;
  }
  if (session.epoch != id.epoch) return Fate::kFenced;
  return id.ordinal <= session.ordinal ? Fate::kRepeated : Fate::kAhead;
}

TreeAudit::Fate TreeAudit::fate_of(const tree::Write& write, const tree::Outcome& outcome) {
  const WriteId id{write.session, write.epoch, write.ordinal};
  const Fate fate = advance_ordinal(id);
  if (fate != Fate::kDone) return fate;
  outcomes_.emplace(id, outcome);
  changes_.emplace(id, write.changes);
  return fate;
}

TreeAudit::Fate TreeAudit::fate_of(const tree::Close& close, const tree::Outcome& outcome) {
  const WriteId id{close.session, close.epoch, close.ordinal};
  if (close.ordinal > 0) {
    const Fate fate = advance_ordinal(id);
    if (fate != Fate::kDone) return fate;
    outcomes_.emplace(id, outcome);
    sessions_.erase(close.session);
    return fate;
  }
  const auto found = sessions_.find(close.session);
  if (found == sessions_.end()) return Fate::kNoSession;
  if (found->second.epoch != close.epoch) return Fate::kFenced;
  sessions_.erase(found);
  expired_.push_back(close.session);
  return Fate::kDone;
}

void TreeAudit::answered(const WriteId& id, const tree::Outcome& reported) const {
  const auto found = outcomes_.find(id);
  require(found != outcomes_.end(), "session ", id.session, " got an answer to write ", id.ordinal,
          " of epoch ", id.epoch, ", but that write was never executed");
  if (found->second == reported) return;
  fail("session ", id.session, " got a wrong answer to write ", id.ordinal, " of epoch ", id.epoch,
       ": ", difference(reported, found->second));
}

}  // namespace ticketd::sim
