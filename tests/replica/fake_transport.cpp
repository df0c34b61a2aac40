// The FakeTransport of fakes.h.
#include <utility>

#include "services/timestamp/state_machine.h"
#include "tests/replica/fakes.h"

namespace ticketd::replica::testing {

FakeTransport::~FakeTransport() {
  *alive_ = false;
  const auto found = network_.listening.find(address_);
  if (found != network_.listening.end() && found->second == this) network_.listening.erase(found);
}

void FakeTransport::start(net::TransportEvents& events) {
  events_ = &events;
  network_.listening[address_] = this;
}

void FakeTransport::set_self(net::Hello prototype) {
  self_ = std::move(prototype);
  hello_arrives_ = network_.tap(self_.from.node.value);
}

std::function<void(std::function<void()>)> FakeTransport::inbox() {
  return [this, alive = alive_](std::function<void()> event) {
    if (*alive) freezer.run(std::move(event));
  };
}

void FakeTransport::set_peers(std::vector<net::Peer> peers) {
  peers_ = std::move(peers);
  const auto before = std::exchange(links_, {});
  for (const net::Peer& peer : peers_) {
    const auto known = before.find(peer.id);
    if (known != before.end() && known->second->address == peer.address) {
      links_.insert(*known);
    } else {
      links_.emplace(peer.id, std::make_shared<Link>(Link{peer.address}));
      reach(peer.id, [](FakeTransport&) {});
    }
  }
}

bool FakeTransport::is_connected(raft::MemberId peer) const {
  const auto found = links_.find(peer);
  return found != links_.end() && found->second->is_connected;
}

bool FakeTransport::has_failed_to_dial(raft::MemberId peer, raft::Micros within) const {
  const auto found = links_.find(peer);
  if (found == links_.end() || !found->second->failed_dial_at) return false;
  return network_.world().now() - *found->second->failed_dial_at <= within;
}

void FakeTransport::Link::fail(raft::Time sent, bool was_dial) {
  if (accepted_at > sent) return;
  is_connected = false;
  if (was_dial && failed_dial_at < sent) failed_dial_at = sent;
}

bool FakeTransport::reach(raft::MemberId to, std::function<void(FakeTransport&)> deliver) {
  const auto found = links_.find(to);
  if (found == links_.end()) return false;
  net::Hello hello = self_;
  hello.to = to;
  const raft::Micros delay =
      network_.delay + network_.distance(self_.from.node.value, to.node.value);
  network_.world().after(
      delay, [&network = network_, from = address_, link = found->second, hello,
              sent = network_.world().now(), is_dial = !is_connected(to), arrives = hello_arrives_,
              this, alive = alive_, deliver = std::move(deliver)] {
        const auto fail = [link, sent, is_dial] { link->fail(sent, is_dial); };
        const auto time_out = [&] { network.world().after(kDialTimeout, fail); };
        const auto receiver = network.listening.find(link->address);
        if (!network.listening.contains(from)) return;
        if (!network.connected(hello.from.node, hello.to.node) || network.loses())
          return time_out();
        if (receiver == network.listening.end()) return fail();
        FakeTransport& peer = *receiver->second;
        if (peer.freezer.is_frozen()) {
          const bool is_member = hello.cluster_id == peer.self_.cluster_id;
          if (is_member) peer.freezer.run([deliver, &peer] { deliver(peer); });
          if (is_dial || !is_member) time_out();
          return;
        }
        if (const auto refused = peer.events_->check_hello(hello)) {
          if (refused->introduction) arrives(peer.self_.from.node.value);
          if (!*alive || freezer.is_frozen() || network.loses()) return time_out();
          return refuse(hello.to, peer, *refused, fail);
        }
        link->is_connected = true;
        link->accepted_at = sent;
        deliver(peer);
      });
  return true;
}

void FakeTransport::refuse(raft::MemberId to, const FakeTransport& listener,
                           const net::Refused& refused, const std::function<void()>& fail) {
  if (!refused.introduction) {
    fail();
    return events_->on_refused(to, refused);
  }
  const std::uint64_t self = self_.from.node.value, other = listener.self_.from.node.value;
  const auto read = [this, to, refused, self, fail, arrives = network_.tap(other)] {
    fail();
    arrives(self);
    events_->on_refused(to, refused);
  };
  network_.world().after(network_.distance(other, self), std::bind_front(inbox(), read));
}

void FakeTransport::probe(const std::string& address, const net::Probe& probe,
                          const ReplicaCallbacks::Probed& done) {
  FakeNetwork& network = network_;
  const std::uint64_t self = self_.from.node.value;
  const auto fail = [&network, post = inbox(), done](raft::Micros delay) {
    network.world().after(delay, std::bind_front(post, [done] { done({}); }));
  };
  const auto listener = network.listening.find(address);
  if (listener == network.listening.end()) return fail(network.delay);
  const std::uint64_t other = listener->second->self_.from.node.value;
  const auto is_lost = [&network, self, other] {
    return !network.connected(raft::NodeId(self), raft::NodeId(other)) || network.loses();
  };
  const auto answer = [=, &network, post = inbox(), arrives = network.tap(self)] {
    const auto found = network.listening.find(address);
    if (found == network.listening.end()) return fail(network.delay);
    if (is_lost() || found->second->freezer.is_frozen()) return fail(kProbeTimeout);
    arrives(other);
    const net::Probed probed = found->second->answer_probe(probe);
    if (is_lost()) return fail(kProbeTimeout);
    const auto read = [done, probed, self, answered = network.tap(other)] {
      answered(self);
      done({probed});
    };
    network.world().after(network.reply_delay + network.distance(other, self),
                          std::bind_front(post, read));
  };
  network.world().after(network.delay + network.distance(self, other), answer);
}

void FakeTransport::send(const raft::Envelope& envelope) {
  reach(envelope.to, [envelope](FakeTransport& peer) { peer.events_->on_message(envelope); });
}

void FakeTransport::send(raft::MemberId to, const net::MemberStatus& status) {
  if (network_.hides_reports) return;
  const raft::MemberId from = self_.from;
  reach(to, [status, from, to, arrives = network_.tap(from.node.value)](FakeTransport& peer) {
    arrives(to.node.value);
    peer.events_->on_status(from, status);
  });
}

void FakeTransport::call(raft::MemberId to, net::Call call, raft::Micros timeout,
                         std::function<void(net::CallResult)> done) {
  auto once = std::make_shared<std::function<void(net::CallResult)>>(std::move(done));
  const auto finish = [once](net::CallResult result) {
    if (*once) std::exchange(*once, nullptr)(std::move(result));
  };
  World& world = network_.world();
  if (network_.status && std::holds_alternative<net::StatusCall>(call)) {
    return world.after(0, [finish, status = *network_.status] { finish(net::Reply(status)); });
  }
  const auto* service_call = std::get_if<net::ServiceCall>(&call);
  const bool to_service = std::holds_alternative<net::ChangeCall>(call) ||
                          std::holds_alternative<net::ForwardCall>(call) ||
                          std::holds_alternative<net::QueryCall>(call) ||
                          (service_call && service_call->service == timestamp::kServiceNumber);
  network_.service_calls += to_service ? 1 : 0;
  const bool is_lost = to_service && network_.lost_replies > 0;
  const bool is_silent = to_service && network_.silent;
  if (is_lost) --network_.lost_replies;
  raft::Micros delay =
      network_.reply_delay + network_.distance(to.node.value, self_.from.node.value);
  if (service_call != nullptr && service_call->service == LinkTrial::kService) {
    ++network_.paddings;
    delay += network_.padding_delay(self_.from.node.value, to.node.value);
  }
  const auto deliver = [finish, call = std::move(call), is_lost, is_silent, delay,
                        &world](FakeTransport& peer) {
    peer.events_->on_request(call, [finish, is_lost, is_silent, delay, &world](net::Reply reply) {
      if (is_silent) return;
      net::CallResult result = std::move(reply);
      if (is_lost) result = net::CallFailure::kNoReply;
      world.after(delay, [finish, result = std::move(result)] { finish(result); });
    });
  };
  const bool is_unsent = to_service && network_.unsent_calls > 0;
  if (is_unsent) --network_.unsent_calls;
  if (is_unsent || !reach(to, deliver)) {
    world.after(0, [finish] { finish(net::CallFailure::kNotSent); });
    return;
  }
  world.after(timeout, [finish] { finish(net::CallFailure::kNoReply); });
}

}  // namespace ticketd::replica::testing
