// The functions of Generator that handle a single connection.
#include <sys/epoll.h>

#include "base/check.h"
#include "base/text/format.h"
#include "cli/load/generator.h"

namespace ticketd::load {
namespace {

/// Delay before the next connection attempt after a failure.
constexpr Nanos kRetry = 10 * kMillisecond;

constexpr std::uint32_t kReads = EPOLLIN, kReadsAndWrites = EPOLLIN | EPOLLOUT;

}  // namespace

// --- Connecting ----------------------------------------------------------------------------------

void Generator::connect_clients(Nanos at) {
  if (phase_ == Phase::kEnding && !schedule_) {
    return;
  }
  if (!found_) {
    for (Client& client : clients_) {
      const bool open = client.state == ClientState::kOpen && client.node == nodes_.current();
      if (open && client.waiting.empty()) {
        fill(client, at);  // at a fixed rate, requests are sent on schedule instead
      }
      if (open || client.state == ClientState::kConnecting) {
        return;  // only one client searches for the leader
      }
    }
  }
  for (Client& client : clients_) {
    if (client.state == ClientState::kClosed && client.retry_at <= at) {
      connect(client, at);
      if (!found_) {
        return;
      }
    }
  }
}

void Generator::connect(Client& client, Nanos at) {
  client.node = nodes_.current();
  const client::Endpoint& node = nodes_.at(client.node);
  if (!options_.work.token.empty() && options_.tls == nullptr && !is_on_this_machine(node)) {
    fault_ = Error{"tokens are sent to other machines only over TLS: add --tls for " + node.name};
    return;
  }
  if (Status opened = client.connection.open(node, options_.tls); !opened) {
    note_no_connection(client, opened.error());
    client.retry_at = at + kRetry;
    nodes_.failed(client.node);
    return;
  }
  --closed_;
  client.state = ClientState::kConnecting;
  client.heard_at = at;
  client.interest = EPOLLOUT;
  epoll_event event{};
  event.events = client.interest;
  event.data.u64 = static_cast<std::uint64_t>(&client - clients_.data());
  ENSURE(::epoll_ctl(epoll_, EPOLL_CTL_ADD, client.connection.descriptor(), &event) == 0);
}

void Generator::on_connected(Client& client, Nanos at) {
  client.state = ClientState::kOpen;
  watch_for(client, kReads);
  tally_.add_connect();
  if (!client.was_open) {
    client.was_open = true;
    --never_open_;
  }
  client.opening = opening_.size();
  opening_.empty() ? fill(client, at) : continue_opening(client, at);
}

void Generator::continue_opening(Client& client, Nanos at) {
  client.heard_at = at;
  client.connection.unsent() += opening_[opening_.size() - client.opening];
  client.waiting.push_back(at);
  flush(client, at);
}

void Generator::note_no_connection(const Client& client, const Error& why) {
  tally_.note_failure(
      formatted("cannot connect to {}: {}", nodes_.at(client.node).name, why.message));
}

void Generator::lose_broken(Client& client, const Error& why, Nanos at) {
  const std::string& name = nodes_.at(client.node).name;
  tally_.note_failure(client.connection.is_tls_fault()
                          ? formatted("the TLS connection to {} failed: {}", name, why.message)
                          : formatted("the connection to {} broke", name));
  lose(client, Outcome::kBroken, at);
}

/// Closes the connection, counts its pending requests as `outcome`, and searches for another node
/// if necessary.
void Generator::lose(Client& client, Outcome outcome, Nanos at) {
  drop(client, outcome, at);
  client.retry_at = at + kRetry;
  if (client.node == nodes_.current()) {
    found_ = false;
    nodes_.failed(client.node);
  }
}

void Generator::drop(Client& client, Outcome outcome, Nanos at) {
  if (client.state == ClientState::kClosed) {
    return;
  }
  if (client.opening == 0) {
    for (const Nanos due : client.waiting) tally_.add(outcome, due, at);
  }
  client.waiting.clear();
  client.opening = 0;
  client.is_paused = false;
  client.connection.close();
  client.state = ClientState::kClosed;
  ++closed_;
}

/// Closes a connection that takes no new requests and has received all its replies.
void Generator::close_drained(Client& client, Nanos at) {
  drop(client, Outcome::kBroken, at);
  if (client.node == nodes_.current()) {
    client.retry_at = at + kRetry;
  }
}

// --- Sending -------------------------------------------------------------------------------------

/// Returns the number of requests that the client may send now.
std::uint64_t Generator::allowed(const Client& client) const {
  if (client.state != ClientState::kOpen || client.opening != 0) {
    return 0;
  }
  if (!found_) {
    return client.waiting.empty() ? 1 : 0;
  }
  return options_.pipeline - client.waiting.size();
}

/// Sends new requests until the client's pipeline is full. Not used for runs at a fixed rate.
void Generator::fill(Client& client, Nanos at) {
  std::uint64_t count = 0;
  if (phase_ == Phase::kFinding) {
    count = found_ ? 0 : allowed(client);
  } else if (!schedule_ && phase_ != Phase::kEnding) {
    count = allowed(client);
    if (phase_ == Phase::kMeasuring && options_.requests != 0) {
      count = std::min(count, options_.requests - std::min(asked_, options_.requests));
    }
  }
  if (count == 0) {
    return;
  }
  for (; count > 0; --count) {
    ask(client, at, at);
  }
  flush(client, at);
}

void Generator::ask(Client& client, Nanos due, Nanos at) {
  if (client.waiting.empty()) {
    client.heard_at = at;
  }
  if (phase_ != Phase::kFinding && due >= warm_at_) {
    ++asked_;
  }
  if (client.locker) {
    client.locker->take(client.connection.unsent());
  } else {
    writer_.append_to(client.connection.unsent());
  }
  client.waiting.push_back(due);
}

void Generator::flush(Client& client, Nanos at) {
  if (const Status sent = client.connection.send(); !sent) {
    return lose_broken(client, sent.error(), at);
  }
  watch_for(client, client.connection.wants_to_send() ? kReadsAndWrites : kReads);
}

void Generator::watch_for(Client& client, std::uint32_t interest) {
  if (client.interest == interest) {
    return;
  }
  client.interest = interest;
  epoll_event event{};
  event.events = interest;
  event.data.u64 = static_cast<std::uint64_t>(&client - clients_.data());
  ENSURE(::epoll_ctl(epoll_, EPOLL_CTL_MOD, client.connection.descriptor(), &event) == 0);
}

// --- Replies -------------------------------------------------------------------------------------

void Generator::on_event(Client& client, std::uint32_t events) {
  if (client.state == ClientState::kConnecting) {
    if (const Status connected = client.connection.finish_connecting(); connected) {
      on_connected(client, now());
    } else {
      note_no_connection(client, connected.error());
      lose(client, Outcome::kBroken, now());
    }
    return;
  }
  if ((events & EPOLLOUT) != 0 && client.state != ClientState::kClosed) {
    flush(client, now());
  }
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0 && client.state != ClientState::kClosed) {
    on_bytes(client);
  }
}

void Generator::on_bytes(Client& client) {
  const Status received = client.connection.receive();
  const Nanos at = now();
  if (!received) {
    return lose_broken(client, received.error(), at);
  }
  client.heard_at = at;
  if (client.connection.wants_to_send()) {
    watch_for(client, kReadsAndWrites);  // requests were waiting for the TLS handshake
  }
  if (!take_replies(client, at)) {
    return;
  }
  if (client.state == ClientState::kOpen && client.locker && !client.waiting.empty()) {
    flush(client, at);  // sends the next request of the cycle
  } else if (client.state == ClientState::kOpen) {
    fill(client, at);
  } else if (client.waiting.empty()) {
    close_drained(client, at);
  }
}

/// Handles all complete replies. Returns false if the connection was closed.
bool Generator::take_replies(Client& client, Nanos at) {
  while (!client.connection.received().empty() && !fault_) {
    const std::string_view bytes = client.connection.received();
    Reply reply;
    const Work& asked = client.opening == 0 ? options_.work : opening_work_;
    const client::Parsed parsed = parse_reply(asked, bytes, reply);
    if (parsed == client::Parsed::kNeedMore) {
      return true;
    }
    if (parsed == client::Parsed::kMalformed || client.waiting.empty() || client.is_paused) {
      tally_.note_failure(bytes);
      lose(client, Outcome::kUnexpected, at);
      return false;
    }
    client.connection.take(reply.bytes);
    if (!client.locker || client.opening != 0 || !continue_cycle(client, reply)) {
      take_reply(client, reply, at);
    }
    if (reply.close) {
      drop(client, Outcome::kBroken, at);
      return false;
    }
  }
  return true;
}

void Generator::take_reply(Client& client, const Reply& reply, Nanos at) {
  const Nanos due = client.waiting.front();
  client.waiting.pop_front();
  if (client.opening != 0) {
    take_opening_reply(client, reply, at);
    return;
  }
  tally_.add(reply.outcome, due, at);
  if (reply.outcome == Outcome::kDone) {
    check_increasing(client, reply);
    found(client);
    return;
  }
  if (reply.outcome != Outcome::kMoved) {
    tally_.note_failure(reply.text);
  }
  const bool from_leader =
      found_ && reply.outcome != Outcome::kMoved && reply.outcome != Outcome::kNoLeader;
  if (!from_leader) {
    search_elsewhere(client, reply, at);
  }
}

/// Handles the reply to one of a connection's initial requests (opening_). Any reply other than a
/// redirect normally comes from the leader. Redis AUTH is the exception, because followers answer
/// it too. Over the Redis protocol, only series and timestamps have a probe after it.
void Generator::take_opening_reply(Client& client, const Reply& reply, Nanos at) {
  const Work& work = options_.work;
  --client.opening;
  if (reply.outcome == Outcome::kDone || reply.outcome == Outcome::kRefused) {
    if (client.opening != 0) {
      continue_opening(client, at);
    } else if (work.protocol != Protocol::kRedis || !work.series.empty() || work.timestamps) {
      found(client);
    }
    return;
  }
  client.opening = 0;
  if (reply.outcome != Outcome::kMoved) {
    tally_.note_failure(reply.text);
  }
  search_elsewhere(client, reply, at);
}

void Generator::found(Client& client) {
  if (!found_ && client.state == ClientState::kOpen) {
    found_ = true;
    nodes_.answered(client.node);
  }
}

/// Stops using this connection. It is closed after its last reply. The client then connects to the
/// leader that the reply names, or to the next node.
void Generator::search_elsewhere(Client& client, const Reply& reply, Nanos at) {
  client.state = ClientState::kDraining;
  const std::size_t before = nodes_.current();
  if (reply.outcome == Outcome::kMoved && nodes_.leads(reply.leader)) {
    found_ = found_ && nodes_.current() == before;
    return;
  }
  client.retry_at = at + kRetry;
  if (client.node == before) {
    found_ = false;
    nodes_.failed(client.node);
  }
}

/// Checks that the tickets on each connection increase. The requests of a connection are processed
/// in order, so a lower ticket means that the server has a bug, or has replayed an answer.
/// Pipelined requests for a series may overtake each other when a node repeats them.
void Generator::check_increasing(Client& client, const Reply& reply) {
  const bool is_ordered = options_.work.series.empty() || options_.pipeline == 1;
  if (!reply.has_tickets || options_.work.keys != 1 || !is_ordered) {
    return;
  }
  if (client.ticket && reply.first <= *client.ticket) {
    fault_ = Error{formatted("tickets do not increase: on one connection {} came after {}",
                             reply.first, *client.ticket)};
  }
  client.ticket = reply.last;
}

}  // namespace ticketd::load
