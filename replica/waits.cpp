#include "replica/waits.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::replica {

using services::Reason;

bool Waits::refuse(const net::Responder& respond) const {
  if (waits_.size() < kMax) return false;
  respond(net::ErrorReply{Reason::kBusy, "too many pending changes; try again", {}});
  return true;
}

void Waits::add(std::function<bool()> attempt, raft::Micros timeout, std::function<void()> expired,
                For what) {
  waits_.push_back({std::move(attempt), context_.now() + timeout, std::move(expired), what});
  context_.wake();
}

void Waits::confirm(raft::Index index, std::function<bool()> is_so, std::string done,
                    const std::string& what, raft::Micros timeout, const net::Responder& respond) {
  const std::string lost = formatted("leadership was lost before {} was confirmed", what);
  add(
      [this, index, is_so = std::move(is_so), done = std::move(done), lost, respond] {
        if (context_.host.state().position().index < index) return false;
        is_so() ? respond(net::DoneReply{done}) : respond(error(Reason::kNoLeader, lost));
        return true;
      },
      timeout, [respond, lost] { respond(error(Reason::kUnknown, lost)); }, For::kEntry);
}

net::Responder Waits::answer_in_time(net::Responder respond, raft::Micros timeout,
                                     std::string late) {
  const auto answered = std::make_shared<bool>(false);
  net::Responder once = [answered, respond = std::move(respond)](net::Reply reply) {
    if (!std::exchange(*answered, true)) respond(std::move(reply));
  };
  add([answered] { return *answered; }, timeout,
      [once, late = std::move(late)] {
        once(net::ErrorReply{Reason::kBusy, late, {}});
      });
  return once;
}

bool Waits::has_entries() const {
  return std::any_of(waits_.begin(), waits_.end(),
                     [](const Wait& wait) { return wait.what == For::kEntry; });
}

/// A callback may add a new wait, which goes to the end of the queue and is tried in the next turn.
void Waits::attempt_all() {
  std::size_t kept = 0;
  for (std::size_t left = waits_.size(); left > 0; --left) {
    if (waits_[kept].attempt()) {
      waits_.erase(waits_.begin() + static_cast<std::ptrdiff_t>(kept));
    } else {
      ++kept;
    }
  }
}

void Waits::expire(raft::Time now) {
  for (std::size_t i = 0; i < waits_.size();) {
    if (waits_[i].deadline > now) {
      ++i;
      continue;
    }
    const auto expired = std::move(waits_[i].expired);
    waits_.erase(waits_.begin() + static_cast<std::ptrdiff_t>(i));
    expired();
  }
}

std::optional<raft::Time> Waits::next_deadline() const {
  std::optional<raft::Time> next;
  for (const Wait& wait : waits_) next = std::min(wait.deadline, next.value_or(wait.deadline));
  return next;
}

void Waits::close() {
  for (const Wait& wait : std::exchange(waits_, {})) wait.expired();
}

void Waits::check_invariants() const {
  // The replica's shutdown adds one more wait, which is accepted even if kMax has been reached.
  ENSURE_LE(waits_.size(), kMax + (context_.host.life() >= services::Life::kStopping ? 1 : 0));
}

}  // namespace ticketd::replica
