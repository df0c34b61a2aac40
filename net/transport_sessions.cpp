// Admits, replaces and ends the accepted connections of the transport.
#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

#include "net/peer_link.h"
#include "net/session.h"
#include "net/transport_core.h"

namespace ticketd::net {

void TransportCore::accepted(asio::ip::tcp::socket socket) {
  if (closed_) {
    return;  // the destructor of the socket closes it
  }
  limit_unknown_connections();
  const auto session = std::make_shared<Session>(shared_from_this(), std::move(socket));
  sessions_.insert(session);
  session->start();
}

void TransportCore::limit_unknown_connections() {
  struct Crowd {
    std::size_t size = 0;
    std::shared_ptr<Session> oldest;
  };
  std::map<Session::Crowd, Crowd> crowds;
  std::size_t unknown = 0;
  for (const std::shared_ptr<Session>& session : sessions_) {
    if (session->is_welcome()) {
      continue;
    }
    ++unknown;
    Crowd& crowd = crowds[session->crowd()];
    ++crowd.size;
    if (!crowd.oldest || session->accepted_at() < crowd.oldest->accepted_at()) {
      crowd.oldest = session;
    }
  }
  if (unknown < kUnknownConnectionsMax) {
    return;
  }
  const auto is_smaller = [](const auto& one, const auto& other) {
    const Crowd& a = one.second;
    const Crowd& b = other.second;
    return a.size < b.size ||
           (a.size == b.size && a.oldest->accepted_at() > b.oldest->accepted_at());
  };
  std::max_element(crowds.begin(), crowds.end(), is_smaller)->second.oldest->make_room();
}

bool TransportCore::has_room_for(const Hello& hello) const {
  const auto others = std::count_if(
      sessions_.begin(), sessions_.end(), [&hello](const std::shared_ptr<Session>& session) {
        const auto& member = session->member();
        const bool replaced = member && member->id == hello.from && member->lane == hello.lane;
        return session->is_welcome() && !replaced;
      });
  return static_cast<std::size_t>(others) < options_.max_connections;
}

bool TransportCore::has_room_for_client() const {
  const std::size_t reserve = std::min(kMemberReserve, options_.max_connections / 2);
  const auto clients =
      std::count_if(sessions_.begin(), sessions_.end(),
                    [](const std::shared_ptr<Session>& session) { return session->is_client(); });
  return static_cast<std::size_t>(clients) < options_.max_connections - reserve;
}

void TransportCore::welcomed(const std::shared_ptr<Session>& session) {
  const auto& member = session->member();
  for (auto each = sessions_.begin(); each != sessions_.end();) {
    const bool is_older = *each != session && (*each)->is_of(*member);
    each = is_older && !(*each)->make_way(*member) ? sessions_.erase(each) : std::next(each);
  }
  if (const auto links = links_.find(member->id); links != links_.end()) {
    links->second.control->nudge();
    links->second.bulk->nudge();
  }
}

void TransportCore::ended(const std::shared_ptr<Session>& session) {
  const bool known = sessions_.erase(session) > 0;
  const auto& member = session->member();
  if (known && member && member->lane == Lane::kControl) {
    // Fall back to the member's previous connection, if it is still open. A member that opened two
    // connections at once may have closed the newer one and kept the older one.
    std::shared_ptr<Session> older;
    for (const std::shared_ptr<Session>& each : sessions_) {
      if (each->is_of(*member) && (!older || each->accepted_at() > older->accepted_at())) {
        older = each;
      }
    }
    if (older) older->come_back();
    later([this, id = member->id] {
      if (events_ != nullptr && links_.contains(id)) {
        events_->on_answers_lost(id);
      }
    });
    disconnected(member->id);
  }
}

/// Sends an AppendResponse over the connection that the leader has dialed. Requests and responses
/// then carry each other's TCP acknowledgments, which halves the number of segments. Returns false
/// if the message must take the outgoing link.
bool TransportCore::acknowledge(Links& links, const raft::Envelope& envelope) {
  // A leader that its followers cannot dial gets no forwarded requests, so it must lose its
  // majority and step down.
  if (!links.control->is_healthy()) {
    return false;
  }
  std::shared_ptr<Session> session = links.incoming.lock();
  if (!session || !session->is_control_of(envelope.to)) {
    const auto found = std::find_if(sessions_.begin(), sessions_.end(), [&](const auto& each) {
      return each->is_control_of(envelope.to);
    });
    if (found == sessions_.end()) {
      return false;
    }
    links.incoming = session = *found;
  }
  const std::size_t bytes = session->acknowledge(envelope.message);
  links.acknowledgment_bytes += bytes;
  return bytes > 0;
}

}  // namespace ticketd::net
