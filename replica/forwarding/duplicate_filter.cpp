#include "replica/forwarding/duplicate_filter.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace ticketd::replica {

DuplicateFilter::Asker* DuplicateFilter::find(std::uint64_t id) {
  const auto found = std::find_if(askers_.begin(), askers_.end(),
                                  [id](const Asker& asker) { return asker.id == id; });
  return found == askers_.end() ? nullptr : &*found;
}

DuplicateFilter::Asker& DuplicateFilter::admit(std::uint64_t id) {
  if (askers_.size() == kAskersMax) {
    askers_.erase(
        std::min_element(askers_.begin(), askers_.end(),
                         [](const Asker& a, const Asker& b) { return a.last_call < b.last_call; }));
  }
  return askers_.emplace_back(Asker{id});
}

bool DuplicateFilter::begin(const net::ForwardCall& call, const net::Responder& respond) {
  const net::CallId& id = call.id;
  ENSURE_GE(id.term, term_);
  if (std::exchange(term_, id.term) != id.term) askers_.clear();
  Asker* known = find(id.asker);
  Asker& asker = known != nullptr ? *known : admit(id.asker);
  asker.last_call = ++calls_;
  if (id.number <= asker.forgotten) {
    respond(net::ErrorReply{services::Reason::kUnknown,
                            "the leader no longer remembers the request", ""});
    return false;
  }
  const std::size_t weight = call.requests.size() + kCallWeight;
  const auto [first, is_new] = asker.calls.try_emplace(id.number, Remembered{weight});
  if (is_new) {
    asker.weight += weight;
    while (asker.weight > kRemembered) {
      const auto oldest = asker.calls.extract(asker.calls.begin());
      asker.forgotten = oldest.key();
      asker.weight -= oldest.mapped().weight;
    }
    ENSURE_EQ(asker.calls.empty(), asker.weight == 0);
    ENSURE(asker.calls.empty() || asker.forgotten < asker.calls.begin()->first);
  } else if (const auto& reply = first->second.reply) {
    respond(*reply);
  } else {
    waiting_.emplace(std::tuple(id.term, id.asker, id.number), respond);
  }
  return is_new;
}

void DuplicateFilter::finish(const net::CallId& id, const net::Reply& reply) {
  if (Asker* asker = id.term == term_ ? find(id.asker) : nullptr) {
    const auto call = asker->calls.find(id.number);
    if (call != asker->calls.end()) call->second.reply = reply;
  }
  const std::tuple key(id.term, id.asker, id.number);
  while (auto copy = waiting_.extract(key)) copy.mapped()(reply);
}

}  // namespace ticketd::replica
