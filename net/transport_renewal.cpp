// Replaces open connections after the TLS settings have changed. Messages continue to flow: a new
// link takes over once it is ready, and the old one is closed after its last reply.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "net/peer_link.h"
#include "net/session.h"
#include "net/transport_core.h"

namespace ticketd::net {

namespace {

constexpr std::chrono::seconds kBetweenRenewals{1};

}  // namespace

void TransportCore::set_security(Security security) {
  ENSURE(security.callers == nullptr || options_.rights_of);
  security_ = std::move(security);
  next_renewal_ = Clock::now();
  renewals_end_ = next_renewal_ + to_duration(options_.renewal_time);
}

std::optional<TlsReport> TransportCore::tls_report() const {
  TlsReport report = security_.report();
  const std::string wanted = security_.outgoing_protection();
  report.settled = std::all_of(links_.begin(), links_.end(), [&](const auto& each) {
    const PeerLink& link = *each.second.control;
    return !link.is_ready() || link.protection() == wanted;
  });
  return report;
}

void TransportCore::renew(Clock::time_point now) {
  // Iterates over a copy, because the callbacks may lead to close().
  for (const auto& link : std::vector(former_links_)) {
    link->sweep(now);
    if (!link->is_ready() || link->calls() == 0) {
      link->close();
      std::erase(former_links_, link);
    }
  }
  if (successor_) {
    follow_renewal(now);
  } else if (now >= next_renewal_ && !closed_) {
    next_renewal_ = now + kBetweenRenewals;
    begin_renewal(now);
  }
}

void TransportCore::begin_renewal(Clock::time_point now) {
  const auto is_to_be_renewed = [this](const auto& each) {
    const PeerLink& link = *each.second.control;
    return link.is_ready() && link.protection() != security_.outgoing_protection();
  };
  auto next = std::find_if(links_.upper_bound(renewed_last_), links_.end(), is_to_be_renewed);
  if (next == links_.end()) {
    next = std::find_if(links_.begin(), links_.end(), is_to_be_renewed);
  }
  if (next != links_.end()) {
    renewed_last_ = next->first;
    successor_ = std::make_shared<PeerLink>(shared_from_this(), next->second.control->peer(),
                                            Lane::kControl);
    successor_->wake();
  }
  if (now >= renewals_end_) {
    close_unprotected();
  }
}

void TransportCore::follow_renewal(Clock::time_point now) {
  const std::shared_ptr<PeerLink> successor = successor_;
  const auto found = links_.find(successor->peer().id);
  const bool is_wanted =
      found != links_.end() && found->second.control->peer() == successor->peer();
  if (is_wanted && !successor->has_failed()) {
    return successor->sweep(now);
  }
  successor_.reset();
  successor->close();
}

/// Switches to `link` if it is the replacement link (successor_). This must happen immediately,
/// because the peer accepts messages only on the newest connection.
void TransportCore::is_ready(PeerLink& link) {
  const auto found = links_.find(link.peer().id);
  if (successor_.get() != &link || found == links_.end() ||
      found->second.control->peer() != link.peer()) {
    return;
  }
  link.succeed(*found->second.control);
  former_links_.push_back(std::exchange(found->second.control, std::move(successor_)));
}

/// Closes connections that the current settings do not allow. Handles at most one member per call,
/// so that the members are not all disconnected at the same time.
void TransportCore::close_unprotected() {
  for (const auto& [id, links] : links_) {
    if (links.control->is_ready() && !security_.takes(links.control->protection())) {
      const std::shared_ptr<PeerLink> link = links.control;
      return link->break_off("the current --peer-tls mode or keys no longer allow this connection");
    }
  }
  bool is_first = true;
  for (const auto& session : std::vector(sessions_.begin(), sessions_.end())) {
    if (!session->is_welcome() || security_.takes(session->protection())) {
      continue;
    }
    if (!session->member() || std::exchange(is_first, false)) {
      session->end_unprotected();
    }
  }
}

}  // namespace ticketd::net
