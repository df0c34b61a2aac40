#include "net/session.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "net/sockets.h"

namespace ticketd::net {

namespace {

constexpr std::size_t kMemberReadBytes = 64 << 10;
constexpr std::size_t kClientReadBytes = 4 << 10;

/// A restored node may not know an address of its own yet. On this machine, a wildcard or a loopback
/// address would name the wrong node.
std::string as_seen_from_here(const std::string& address, const std::string& machine) {
  const Result<Address> parsed = parse_address(address);
  if (!parsed) return address;
  const auto endpoint = literal_endpoint(*parsed);
  const bool is_wildcard = endpoint && endpoint->address().is_unspecified();
  if (!is_wildcard && (!is_loopback(parsed->host) || is_loopback(machine))) return address;
  return to_string(Address{machine, parsed->port});
}

}  // namespace

Session::Session(std::shared_ptr<TransportCore> core, asio::ip::tcp::socket socket)
    : core_(std::move(core)),
      connection_(std::make_shared<Connection>(std::move(socket), core_->ready_set(),
                                               Expected::kHello, kClientStall, core_->warnings())),
      machine_(connection_->socket().client().address().to_string()),
      accepted_at_(Clock::now()) {
  const Security& security = core_->security();
  connection_->accept_tls(security.accepts_tls() ? security.context : nullptr, security.callers,
                          core_->handshakes(),
                          [this](const std::string& reason) {
                            core_->note_mismatch(machine_ + " (" + reason + ")");
                            refuse_unauthenticated(reason, core_->security().describe_accepted());
                          });
}

void Session::on_frame(Frame frame) {
  if (core_->is_open()) {
    if (stage_ == Stage::kSilent) {
      const Status allowed = core_->security().check_first_frame(connection_->channel(), frame);
      const auto* probe = std::get_if<Probe>(&frame);
      const bool is_hello = std::holds_alternative<Hello>(frame);
      if (!allowed && (is_hello || (probe != nullptr && probe->prober))) {
        core_->note_mismatch(machine_ + " (" + allowed.error().message + ")");
      }
      if (!allowed) return refuse_unauthenticated(allowed.error().message, allowed.error().message);
    }
    std::visit([this](auto&& each) { take(std::forward<decltype(each)>(each)); }, std::move(frame));
  }
}

void Session::on_receiving(std::size_t bytes) {
  if (member_ && member_->lane == Lane::kControl) core_->events()->on_receiving(member_->id, bytes);
}

void Session::on_broken(const std::string& reason) {
  LOG_DEBUG("the connection from {} ended: {}", connection_->remote(), reason);
  core_->ended(shared_from_this());
}

void Session::make_room() {
  end(stage_ == Stage::kSilent
          ? "the peer sent no handshake, and another connection needed its slot"
          : "the peer did not disconnect after it was rejected");
}

void Session::end(const std::string& reason) {
  core_->warnings()->warn(
      reason, formatted("closed the connection from {}: {}", connection_->remote(), reason));
  connection_->close();
  core_->ended(shared_from_this());
}

bool Session::make_way(const Member& newer) {
  if (former_ || member_->lane == Lane::kBulk || member_->origin != newer.origin) {
    connection_->close();
    return false;
  }
  former_ = std::exchange(member_, std::nullopt);
  made_way_at_ = Clock::now();
  return true;
}

bool Session::is_of(const Member& member) const {
  const std::optional<Member>& own = former_ ? former_ : member_;
  return own && own->id == member.id && own->lane == member.lane;
}

void Session::sweep(Clock::time_point now) {
  if (!connection_->is_open()) {
    return;
  }
  if (former_ && requests_ == 0 &&
      now - std::max(connection_->last_heard(), made_way_at_) >= core_->election_timeout()) {
    connection_->close();
    return core_->ended(shared_from_this());
  }
  if (stage_ == Stage::kSilent &&
      now - accepted_at_ >= std::max(core_->options().handshake_time, core_->election_timeout())) {
    return end("the peer sent no handshake in time");
  }
  // The idle timeout never affects live members, because they send a heartbeat or their status
  // several times a second.
  if (requests_ == 0 &&
      now - connection_->last_heard() >= to_duration(core_->options().idle_timeout)) {
    return end("the peer was idle for too long");
  }
  if (member_) connection_->set_stall_limit(core_->stall_limit(member_->id));
  connection_->sweep(now);
}

// --- Handshake -----------------------------------------------------------------------------------

void Session::take(Hello hello) {
  if (!core_->has_room_for(hello)) {
    return refuse({Refused::Reason::kTooManyConnections, 0, {}, "too many connections"});
  }
  if (!core_->knows_itself()) {
    core_->options().on_early_hello(hello);
    return refuse_at_start();
  }
  const std::optional<Refused> refused = core_->events()->check_hello(hello);
  if (!connection_->is_open()) {
    return;  // check_hello() has closed the connection
  }
  if (refused) {
    std::ostringstream dialer;
    dialer << hello.from;
    const std::string name = "refused member " + dialer.str();
    core_->warnings()->warn(
        name + ": " + refused->message,
        formatted("{} at {}: {}", name, connection_->remote(), refused->message));
    return refuse(*refused);
  }
  member_ = Member{hello.from, hello.to, hello.lane, machine() + " " + hello.addresses.peer};
  welcome(hello.lane == Lane::kBulk ? Expected::kBulk : Expected::kControl, kMemberReadBytes);
  core_->welcomed(shared_from_this());
}

void Session::take(const ClientHello& hello) {
  if (const Status known = learn_rights(hello); !known) {
    return refuse_unauthenticated(known.error().message, known.error().message);
  }
  if (!core_->has_room_for_client()) {
    return refuse({Refused::Reason::kTooManyConnections, 0, {}, "too many connections"});
  }
  if (!core_->knows_itself()) {
    return refuse_at_start();
  }
  is_client_ = true;
  connection_->socket().set_urgent(false);
  welcome(Expected::kRequests, kClientReadBytes);
}

/// Determines the caller's permissions. A caller with the cluster key has all permissions. A
/// plain-text caller without a token also has all permissions: if the port accepts plain text, that
/// caller could pose as a member anyway.
Status Session::learn_rights(const ClientHello& hello) {
  const tls::Channel* const channel = connection_->channel();
  const bool is_stranger = channel == nullptr ? !hello.token.empty() : channel->is_caller();
  if (!is_stranger || !core_->options().rights_of) {
    return {};
  }
  Result<std::unique_ptr<CallerRights>> rights =
      core_->options().rights_of({machine(), hello.token, channel != nullptr});
  if (!rights) {
    return rights.error();
  }
  rights_ = *std::move(rights);
  return {};
}

void Session::take(Probe probe) {
  stage_ = Stage::kRefused;
  if (probe.prober) {
    std::string& address = probe.prober->address;
    address = as_seen_from_here(address, machine());
    if (!core_->security().is_member(connection_->channel(), address)) probe.prober.reset();
  }
  if (probe.prober && !core_->knows_itself()) core_->options().on_early_probe(*probe.prober);
  if (std::optional<Probed> answer = core_->probed(probe)) {
    connection_->send(*answer, kUnreadBytesMax);
  }
  connection_->finish(Clock::now() + Connection::kGoodbye);
}

void Session::refuse_at_start() {
  const std::optional<Probed> state = core_->probed({});
  std::string reason = "this node is starting";
  if (state && !state->waits_for.empty()) {
    reason = "this node is waiting for " + state->waits_for;
  } else if (!state && core_->events() == nullptr) {
    reason = "this node is waiting to be admitted to its cluster";  // see TcpTransport::turn_away()
  }
  refuse({Refused::Reason::kStarting, 0, {}, std::move(reason)});
}

void Session::welcome(Expected expected, std::size_t read_bytes) {
  stage_ = Stage::kWelcome;
  connection_->expect(expected, read_bytes);
  const Hello& self = *core_->self();
  connection_->send(
      Welcome{self.cluster_id, self.from, self.newest_format, self.configuration_index},
      kUnreadBytesMax);
}

void Session::refuse(Refused refused) {
  stage_ = Stage::kRefused;
  if (const Hello* self = core_->self(); self != nullptr && refused.cluster_id == 0) {
    refused.cluster_id = self->cluster_id;
    refused.configuration_index = self->configuration_index;
  }
  connection_->send(refused, kUnreadBytesMax);
  connection_->finish(Clock::now() + Connection::kGoodbye);
}

void Session::refuse_unauthenticated(const std::string& reason, const std::string& told) {
  stage_ = Stage::kRefused;
  core_->warnings()->warn(
      reason, formatted("refused the connection from {}: {}", connection_->remote(), reason));
  // Do not reveal anything about the cluster.
  connection_->send(Refused{Refused::Reason::kUnknownMember, 0, {}, told}, kUnreadBytesMax);
  connection_->finish(Clock::now() + Connection::kGoodbye);
}

// --- Messages and requests -----------------------------------------------------------------------

void Session::take(raft::Message message) {
  if (member_) {  // unset if a newer connection has replaced this one
    const bool has_overtaken =
        member_->lane == Lane::kBulk && std::holds_alternative<raft::HeartbeatRequest>(message);
    core_->events()->on_message({member_->id, member_->to, std::move(message), has_overtaken});
  }
}

void Session::take(const MemberStatus& status) {
  if (member_) {
    core_->events()->on_status(member_->id, status);
  }
}

void Session::take(Request request) {
  if (auto refusal = rights_ ? rights_->refuse(request.call) : std::nullopt) {
    return respond(request.id, *std::move(refusal));
  }
  // Only members may forward requests. The leader stores call ids for each sender, and has room
  // only for the members.
  if (is_client_ && std::holds_alternative<ForwardCall>(request.call)) {
    return respond(request.id,
                   ErrorReply{services::Reason::kForbidden, "only members forward requests", ""});
  }
  if (requests_ >= kRequestsMax) {
    return respond(request.id, ErrorReply{services::Reason::kBusy,
                                          "too many pending requests on this connection", ""});
  }
  ++requests_;
  core_->events()->on_request(std::move(request.call),
                              [session = weak_from_this(), id = request.id](Reply reply) {
                                if (const std::shared_ptr<Session> self = session.lock()) {
                                  ENSURE_GT(self->requests_, 0);
                                  --self->requests_;
                                  self->respond(id, std::move(reply));
                                }
                              });
}

std::size_t Session::acknowledge(const raft::Message& response) {
  const std::size_t before = connection_->unsent();
  return connection_->send(response, kUnreadBytesMax) ? connection_->unsent() - before : 0;
}

void Session::refused_by_decoder() { UNREACHABLE("the decoder accepted an unexpected frame"); }

void Session::respond(std::uint64_t id, Reply reply) {
  if (!connection_->is_open()) {
    return;
  }
  const bool may_have_changed = std::holds_alternative<ServiceReply>(reply);
  const bool long_one = may_have_changed || std::holds_alternative<QueryReply>(reply) ||
                        std::holds_alternative<BackupReply>(reply);
  const std::size_t room = kUnreadBytesMax + (long_one ? std::size_t{0} : kShortAnswersReserve);
  if (connection_->send(Response{id, std::move(reply)}, room)) {
    return;
  }
  if (long_one) {
    // kBusy promises that nothing was done, so use kUnknown if the call may have made a change.
    const auto code = may_have_changed ? services::Reason::kUnknown : services::Reason::kBusy;
    return respond(id, ErrorReply{code, "too many unread responses", ""});
  }
  end("the peer does not read its responses");
}

}  // namespace ticketd::net
