#include "cli/copy/session.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "cli/protocol_clients/blocking.h"

namespace ticketd::copy {

namespace {

constexpr std::int32_t kSessionTimeoutMs = 30'000;
/// Bounds for the delay between connection attempts. The delay doubles with each attempt, and is
/// reset once a connection has lasted longer than kLasting.
constexpr std::chrono::milliseconds kPauseMin{100}, kPauseMax{5'000};
constexpr std::chrono::seconds kLasting{30};
/// Limits for the number of pending requests and for the bytes waiting to be sent.
constexpr std::size_t kUnderWay = 5'000;
constexpr std::size_t kUnsentBytes = 1 << 20;
/// After a connection breaks, the limit on pending requests is divided by this factor. Sending
/// fewer requests at a time isolates the request that makes the server disconnect.
constexpr std::size_t kFewer = 8;
/// A request fails once the connection has broken this many times while sending it.
constexpr int kBreaksMax = 3;

}  // namespace

// --- Connecting ----------------------------------------------------------------------------------

Status Session::connect() {
  const auto began = Clock::now();
  if (began - connected_at_ > kLasting) pause_ = std::min(pause_, kPauseMin);
  for (bool told = connects_ == 0;; told = true) {
    pause();
    Status entered;
    for (std::size_t tries = options_.servers.size(); tries > 0; --tries) {
      const std::string& server = options_.servers[server_];
      entered = enter(server);
      if (entered) {
        ++connects_;
        connected_at_ = Clock::now();
        return {};
      }
      connection_.close();
      entered = Error{server + ": " + entered.error().message};
      server_ = (server_ + 1) % options_.servers.size();
    }
    const bool hurried = connects_ == 0 || is_stopped();
    if (Clock::now() >= began + (hurried ? options_.silence : options_.timeout)) return entered;
    if (!told && options_.on_outage) options_.on_outage(entered.error().message);
  }
}

void Session::pause() {
  const auto until = Clock::now() + pause_;
  // Sleep in short steps, to react to a stop signal.
  while (Clock::now() < until) {
    std::this_thread::sleep_for(kPauseMin);
    if (is_stopped()) break;
  }
  pause_ = std::clamp(2 * pause_, kPauseMin, kPauseMax);
}

Status Session::open(const std::string& server, Clock::time_point until) {
  const Result<std::vector<client::Endpoint>> endpoints = client::resolve(server);
  if (!endpoints) return endpoints.error();
  const Status connected = client::connect_to_any(connection_, *endpoints, options_.tls, until);
  if (connected) return {};
  return Error{formatted("cannot connect to {}: {}", server, connected.error().message)};
}

Status Session::enter(const std::string& server) {
  const auto until = Clock::now() + options_.silence;
  if (Status opened = open(server, until); !opened) return opened;
  last_xid_ = 0;
  awaited_.clear();
  connection_.unsent() = client::greeting(key_, zxid_, kSessionTimeoutMs);
  const Result<std::string_view> answer = next_frame(until);
  if (!answer) {
    const std::string& why = answer.error().message;
    if (!options_.tls) return Error{why + "; if it speaks TLS, add --from-tls-ca or --tls-ca"};
    if (connection_.is_ready()) return answer.error();
    const char* const advice =
        connection_.is_tls_fault()
            ? ""
            : ". If the server requires a client certificate, add --from-tls-cert or --to-tls-cert";
    return Error{formatted("no TLS: {}{}", why, advice)};
  }
  const std::optional<client::ConnectResponse> response = client::read_connect_response(*answer);
  if (!response) return Error{"it does not speak ZooKeeper's protocol"};
  if (response->is_expired) {
    // Start a new session on the next attempt. Reset the zxid too, because a server that has lost
    // its data has lower zxids and would refuse us.
    key_ = {};
    zxid_ = 0;
    return Error{"the session has expired"};
  }
  key_ = response->session;
  return authenticate(until);
}

Status Session::authenticate(Clock::time_point until) {
  for (const std::string& credential : options_.credentials) {
    connection_.unsent() += client::message(client::kAuthXid, client::authenticate(credential));
    const Result<std::string_view> answer = next_frame(until);
    if (!answer) return answer.error();
    const std::optional<client::Header> header = client::read_header(*answer);
    if (!header || header->xid != client::kAuthXid || header->code != kOk) {
      return Error{"it rejects one of the USER:PASSWORD credentials"};
    }
  }
  return {};
}

void Session::close() {
  if (!connection_.is_open()) return;
  send({jute::Op::kClose});
  (void)next_frame(Clock::now() + options_.silence);
  connection_.close();
}

// --- Receiving -----------------------------------------------------------------------------------

Result<std::optional<std::string_view>> Session::take_frame() {
  std::string_view rest = connection_.received();
  std::string_view frame;
  const client::Parsed parsed = client::take_frame(rest, frame);
  if (parsed == client::Parsed::kMalformed) return Error{"it does not speak ZooKeeper's protocol"};
  if (parsed == client::Parsed::kNeedMore) return std::optional<std::string_view>();
  connection_.take(connection_.received().size() - rest.size());
  return std::optional(frame);
}

Result<std::string_view> Session::next_frame(Clock::time_point until) {
  while (true) {
    const auto frame = take_frame();
    if (!frame) return frame.error();
    if (*frame) return **frame;
    const Result<bool> moved = client::transfer(connection_, until);
    if (!moved) return moved.error();
    if (!*moved && Clock::now() >= until) return Error{"it does not respond"};
  }
}

// --- Requests ------------------------------------------------------------------------------------

void Session::send(const Request& request) {
  // ZooKeeper always answers a ping with kPingXid.
  awaited_.push_back(request.op == jute::Op::kPing ? client::kPingXid : ++last_xid_);
  connection_.unsent() += client::message(awaited_.back(), request);
}

Result<std::vector<Answer>> Session::ask(const std::vector<Request>& requests) {
  std::vector<Answer> answers;
  answers.reserve(requests.size());
  std::size_t sent = 0;
  std::size_t under_way = kUnderWay;
  int breaks = 0;
  std::size_t broke_at = 0;
  auto heard = Clock::now();
  while (answers.size() < requests.size()) {
    if (!connection_.is_open()) {
      if (Status connected = connect(); !connected) return connected.error();
      sent = answers.size();
      heard = Clock::now();
    }
    while (sent < requests.size() && sent - answers.size() < under_way &&
           connection_.unsent().size() < kUnsentBytes) {
      send(requests[sent++]);
    }
    const Result<bool> moved = client::transfer(connection_, heard + options_.silence);
    if (moved && *moved) heard = Clock::now();
    if (moved && take_answers(answers) && Clock::now() < heard + options_.silence) continue;
    connection_.close();
    under_way = std::clamp<std::size_t>(sent - answers.size(), 1, under_way);
    if (under_way > 1) {
      under_way = std::max<std::size_t>(1, under_way / kFewer);
      continue;
    }
    breaks = answers.size() == broke_at ? breaks + 1 : 1;
    broke_at = answers.size();
    if (breaks >= kBreaksMax && answers.size() < requests.size()) {
      answers.push_back({kConnectionLoss, {}});
    }
  }
  return answers;
}

Result<Answer> Session::ask(const Request& request) {
  Result<std::vector<Answer>> answers = ask(std::vector<Request>{request});
  if (!answers) return answers.error();
  return std::move(answers->front());
}

Status Session::take_answers(std::vector<Answer>& answers) {
  while (true) {
    const auto frame = take_frame();
    if (!frame) return frame.error();
    if (!*frame) return {};
    const std::optional<client::Header> header = client::read_header(**frame);
    if (header && header->xid == client::kEventXid) {
      jute::Reader in(header->body);
      in.i32();
      in.i32();
      changed_.insert(in.text());
      continue;
    }
    if (!header || awaited_.empty() || header->xid != awaited_.front()) {
      return Error{"malformed reply"};
    }
    awaited_.pop_front();
    zxid_ = std::max(zxid_, header->zxid);
    answers.push_back({header->code, std::string(header->code == kOk ? header->body : "")});
  }
}

Status Session::listen(Clock::time_point until) {
  if (const Result<Answer> alive = ask(Request{jute::Op::kPing}); !alive) return alive.error();
  while (changed_.empty() && Clock::now() < until && connection_.is_open()) {
    std::vector<Answer> none;
    // After an error, close the connection. The next request opens a new one.
    if (!client::transfer(connection_, until) || !take_answers(none)) connection_.close();
  }
  return {};
}

}  // namespace ticketd::copy
