// Delivers decoded frames to the two ends of a connection.
#include <utility>

#include "store/batch.h"
#include "tests/sim/node/network.h"
#include "tests/sim/node/transport.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Returns true if the process's release can read the message. An older release treats entries in a
/// newer log format as corrupt.
bool reads(const Process& process, const raft::Message& message) {
  const auto* append = std::get_if<raft::AppendRequest>(&message);
  return process.newest_format() == raft::kNewestLogFormat || append == nullptr ||
         store::log_format_of(append->entries) <= process.newest_format();
}

}  // namespace

void Network::received_by_listener(SessionId id, Session& session, Lane lane, net::Frame&& frame) {
  Process& listener = simulation_.process(session.listener);
  if (session.abandoned) {
    if (!std::holds_alternative<net::Request>(frame)) return;
    ++simulation_.statistics.after_break;
  }
  if (auto* message = std::get_if<raft::Message>(&frame)) {
    if (!reads(listener, *message)) {
      close(id);
      return simulation_.operators.upgrade_outdated(listener);
    }
    const bool has_overtaken =
        lane == Lane::kBulk && std::holds_alternative<raft::HeartbeatRequest>(*message);
    listener.transport().received({session.from, session.to, std::move(*message), has_overtaken});
  } else if (const auto* status = std::get_if<net::MemberStatus>(&frame)) {
    if (status->space_low) simulation_.refusals.note_low_space();
    simulation_.upgrades.heard(listener, session.from, status->newest_format);
    listener.transport().events().on_status(session.from, *status);
  } else if (auto* call = std::get_if<net::Request>(&frame)) {
    request(id, session, std::move(*call));
  } else if (const auto* hello = std::get_if<net::Hello>(&frame)) {
    greet(id, session, *hello);
  } else {
    fail("the decoder accepted a frame that it should have rejected");
  }
}

void Network::greet(SessionId id, Session& session, const net::Hello& hello) {
  SimulatedTransport& transport = simulation_.process(session.listener).transport();
  const std::optional<net::Refused> refused = transport.events().check_hello(hello);
  if (refused) {
    send(id, Lane::kAnswers, *refused, false);
    return;
  }
  // A listener keeps only one connection from each member. If the Hello of an older connection
  // arrives late, the listener closes the member's current connection, and the member dials again.
  close_sessions_to(simulation_.process(session.listener),
                    [&](raft::MemberId member) { return member == hello.from; });
  session.from = hello.from;
  session.control.expect(net::Expected::kControl);
  const net::Hello& self = transport.self().value();
  send(id, Lane::kAnswers,
       net::Welcome{self.cluster_id, self.from, self.newest_format, self.configuration_index},
       false);
}

void Network::request(SessionId id, Session& session, net::Request request) {
  Process& listener = simulation_.process(session.listener);
  session.request_received = true;
  listener.transport().events().on_request(
      std::move(request.call), [this, id, number = request.id](net::Reply reply) {
        if (sessions_[id]->open) {
          send(id, Lane::kAnswers, net::Response{number, std::move(reply)}, false);
        }
      });
}

void Network::received_by_dialer(SessionId id, Session& session, net::Frame&& frame) {
  auto* response = std::get_if<net::Response>(&frame);
  if (session.dialer == kNoProcess) {
    require(response != nullptr, "a client received a frame that is not a response");
    session.end();
    if (auto reply = std::exchange(session.reply, nullptr)) reply(std::move(response->reply));
    return;
  }
  SimulatedTransport& transport = simulation_.process(session.dialer).transport();
  if (response != nullptr) {
    transport.answered(id, std::move(*response));
  } else if (const auto* welcome = std::get_if<net::Welcome>(&frame)) {
    session.answers.expect(net::Expected::kResponses);
    transport.welcomed(id, *welcome);
  } else if (const auto* refused = std::get_if<net::Refused>(&frame)) {
    session.end();
    transport.refused(id, *refused);
  } else {
    fail("the decoder accepted a frame that it should have rejected");
  }
}

}  // namespace ticketd::sim
