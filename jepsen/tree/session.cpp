#include "jepsen/tree/session.h"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <utility>

#include "base/text/format.h"

namespace ticketd::jepsen::tree {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds kCheckInterval{100};
constexpr milliseconds kPingInterval = kSessionTimeout / 4;

}  // namespace

asio::awaitable<void> pause(ClientContext& context, std::chrono::milliseconds least,
                            std::chrono::milliseconds most) {
  const auto ms = context.random.between(static_cast<std::uint64_t>(least.count()),
                                         static_cast<std::uint64_t>(most.count()));
  asio::steady_timer timer(context.loop, std::chrono::milliseconds(ms));
  std::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

std::shared_ptr<Session> Session::begin(ClientContext& context) {
  auto session = std::make_shared<Session>(context);
  asio::co_spawn(
      context.loop, [session]() { return session->run(); }, asio::detached);
  session->check_timeouts();
  return session;
}

Session::Session(ClientContext& context)
    : context_(context),
      process_(context.processes++),
      changed_(context.loop, Clock::time_point::max()),
      timeout_timer_(context.loop) {
  context_.sessions.insert(this);
}

Session::~Session() { context_.sessions.erase(this); }

asio::awaitable<void> Session::wait() {
  std::error_code ignored;
  co_await changed_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

asio::awaitable<bool> Session::ready() {
  while (stage_ != Stage::kConnected && stage_ != Stage::kOver) co_await wait();
  co_return stage_ == Stage::kConnected;
}

// --- Connections, to one server after the other --------------------------------------------------

asio::awaitable<void> Session::run() {
  const auto self = shared_from_this();
  std::size_t next = context_.random.below(context_.servers.size());
  while (stage_ != Stage::kOver) {
    const Address server = context_.servers[next];
    co_await connect(server, static_cast<std::int64_t>(next) + 1);
    next = (next + 1) % context_.servers.size();
    // Pause for a random time, as ZooKeeper's own clients do, so that not all clients reconnect at
    // the same moment.
    if (stage_ != Stage::kOver) co_await pause(context_, milliseconds(0), milliseconds(1000));
  }
}

asio::awaitable<void> Session::connect(Address server, std::int64_t number) {
  ++connection_number_;
  last_received_ = Clock::now();
  stream_ = std::make_shared<Stream>(context_.loop, context_.credentials.tls);
  stream_->connect(server, [self = shared_from_this(), this, number,
                            connection = connection_number_](const Status& connected) {
    if (connection != connection_number_ || stream_->closed()) return;
    if (!connected.ok()) return on_stream_error(connected.error().message);
    send_handshake();
    receive(number);
  });
  while (!stream_->closed()) co_await wait();
  on_connection_lost();
}

void Session::send_handshake() {
  stage_ = Stage::kHandshake;
  write(client::greeting(key_, last_zxid_, static_cast<std::int32_t>(kSessionTimeout.count())));
  if (const std::string& token = context_.credentials.token; !token.empty()) {
    write(client::message(client::kAuthXid, client::authenticate(kUser + (":" + token))));
  }
}

void Session::receive(std::int64_t server) {
  stream_->read([self = shared_from_this(), this, server,
                 connection = connection_number_](const Status& received) {
    if (connection != connection_number_ || stream_->closed()) return;
    if (!received.ok()) return on_stream_error(received.error().message);
    take_frames(server);
    if (!stream_->closed()) receive(server);
  });
}

void Session::take_frames(std::int64_t server) {
  while (!stream_->closed()) {
    std::string_view rest = stream_->received();
    std::string_view frame;
    const client::Parsed parsed = client::take_frame(rest, frame);
    if (parsed == client::Parsed::kMalformed) return reject_malformed("malformed frame");
    if (parsed == client::Parsed::kNeedMore) return;
    stream_->take(stream_->received().size() - rest.size());
    take_frame(frame, server);
    if (stage_ == Stage::kOver) close_connection("");
  }
}

void Session::on_stream_error(const std::string& why) {
  if (stream_->is_tls_fault()) {
    reject_malformed(why);
  } else {
    close_connection(why);
  }
}

/// Checks for timeouts periodically until the session is over.
void Session::check_timeouts() {
  timeout_timer_.expires_after(kCheckInterval);
  timeout_timer_.async_wait([self = shared_from_this(), this](std::error_code /*error*/) {
    if (stage_ == Stage::kOver) return;
    const auto now = Clock::now();
    const auto limit = stage_ == Stage::kConnected
                           ? kTrustTime
                           : kSessionTimeout / static_cast<int>(context_.servers.size());
    if (stream_ && !stream_->closed() && now - last_received_ > limit)
      close_connection("the server is silent");
    if (stage_ == Stage::kConnected && now - last_sent_ >= kPingInterval)
      write(client::message(client::kPingXid, {jute::Op::kPing}));
    check_timeouts();
  });
}

void Session::close_connection(const std::string& why) {
  if (close_reason_.empty()) close_reason_ = why;
  if (stream_) stream_->close();
  wake();
}

/// Handles a lost connection. Records all pending requests with an unknown outcome.
void Session::on_connection_lost() {
  ++connection_number_;
  const std::string why = std::exchange(close_reason_, {});
  const bool was_connected = stage_ == Stage::kConnected;
  if (stage_ != Stage::kOver) stage_ = Stage::kConnecting;
  for (PendingRequest& each : std::exchange(pending_, {})) {
    each.step.type = EventType::kInfo;
    each.step.error = why.empty() ? "the client left" : why;
    context_.recorder.report(each.step);
    context_.count(EventType::kInfo);
    if (each.on_answer) each.on_answer(each.step);
  }
  if (was_connected) report(StepFunction::kDisconnected, why);
  wake();
}

void Session::write(const std::string& bytes) {
  last_sent_ = Clock::now();
  stream_->write(bytes);
}

// --- Incoming messages ---------------------------------------------------------------------------

void Session::take_frame(std::string_view frame, std::int64_t server) {
  const auto now = Clock::now();
  // Ignore the frame if the server was silent for so long that the session may have expired.
  if (stage_ == Stage::kConnected && now - last_received_ > kTrustTime)
    return close_connection("the server was silent");
  last_received_ = now;
  if (stage_ == Stage::kHandshake) return take_handshake(frame, server);
  const auto header = client::read_header(frame);
  if (!header) return reject_malformed("answer without a header");
  extend_trust();
  if (header->xid == client::kEventXid) {
    take_event(*header);
  } else if (header->xid == client::kAuthXid) {
    if (header->code != client::kOk) return reject_malformed("the token was refused");
  } else if (header->xid != client::kPingXid) {
    take_answer(*header);
  }
  wake();
}

void Session::take_handshake(std::string_view frame, std::int64_t server) {
  const auto response = client::read_connect_response(frame);
  if (!response) return reject_malformed("malformed handshake");
  if (response->is_expired) {
    if (key_.id != 0) {
      end_trust();
      report(StepFunction::kExpired);
    }
    key_ = {};
    watched_ = {};
    events_.clear();
    return close_connection("its session has expired");
  }
  key_ = response->session;
  stage_ = Stage::kConnected;
  extend_trust();
  report(StepFunction::kConnected, {}, server);
  if (!watched_.empty()) {
    Step step;
    step.function = StepFunction::kWatchAgain;
    send(step);
  }
  wake();
}

void Session::take_event(const client::Header& header) {
  auto event = read_event(header.body);
  if (!event.ok()) return reject_malformed(event.error().message);
  const std::string& path = event->path;
  const bool deleted = event->function == StepFunction::kNodeDeleted;
  if (event->function != StepFunction::kChildrenChanged) {
    watched_.data.erase(path);
    watched_.missing.erase(path);
  }
  if (deleted || event->function == StepFunction::kChildrenChanged) watched_.children.erase(path);
  event->process = process_;
  context_.recorder.report(*event);
  events_.push_back(*std::move(event));
}

void Session::take_answer(const client::Header& header) {
  if (pending_.empty() || pending_.front().xid != header.xid) {
    return reject_malformed(formatted("an answer with the wrong xid {}", header.xid));
  }
  PendingRequest answered = std::move(pending_.front());
  pending_.pop_front();
  if (!read_answer(header, answered.step)) return reject_malformed("malformed answer");
  if (header.zxid > 0) last_zxid_ = header.zxid;
  const Step& step = answered.step;
  context_.recorder.report(step);
  context_.count(step.type);
  note_watch(step);
  if (step.function == StepFunction::kClose) stage_ = Stage::kOver;
  if (answered.on_answer) answered.on_answer(step);
}

void Session::note_watch(const Step& answered) {
  if (answered.watch != 1) return;
  const bool found = answered.type == EventType::kOk;
  if (answered.function == StepFunction::kChildren) {
    if (found) watched_.children.insert(answered.path);
  } else if (found) {
    watched_.data.insert(answered.path);
  } else if (answered.function == StepFunction::kExists && answered.error == kNoNode) {
    watched_.missing.insert(answered.path);
  }
}

void Session::reject_malformed(const std::string& what) {
  context_.malformed_answers.push_back(what);
  close_connection(what);
}

// --- Requests ------------------------------------------------------------------------------------

void Session::send(Step request, OnAnswer on_answer) {
  request.process = process_;
  if (stage_ != Stage::kConnected) {
    request.type = EventType::kFail;
    request.error = "not connected";
    if (on_answer) on_answer(request);
    return;
  }
  request.type = EventType::kInvoke;
  context_.recorder.report(request);
  const bool again = request.function == StepFunction::kWatchAgain;
  const std::int32_t xid = again ? client::kSetWatchesXid : ++last_xid_;
  const std::string bytes =
      client::message(xid, again ? watch_again(watched_, last_zxid_) : tree::request(request));
  pending_.push_back({xid, std::move(request), std::move(on_answer)});
  write(bytes);
}

asio::awaitable<Step> Session::ask(Step request) {
  const auto self = shared_from_this();
  const auto answer = std::make_shared<std::optional<Step>>();
  send(std::move(request), [answer](const Step& step) { *answer = step; });
  while (!*answer) co_await wait();
  co_return **answer;
}

// --- Trust in the session ------------------------------------------------------------------------

void Session::extend_trust() {
  if (trusted_until_ != Clock::time_point() && last_received_ > trusted_until_) {
    ++lapse_count_;
    lapsed_at_ = trusted_until_;
  }
  trusted_until_ = last_received_ + kTrustTime;
}

void Session::end_trust() {
  ++lapse_count_;
  lapsed_at_ = trusted_until_ = std::min(trusted_until_, Clock::now());
}

// --- End of the session --------------------------------------------------------------------------

void Session::cut() {
  if (stream_) stream_->cut();
  close_connection("cut by the client");
}

void Session::leave() {
  if (stage_ == Stage::kOver) return;
  report(StepFunction::kLeft);
  abandon();
}

void Session::abandon() {
  stage_ = Stage::kOver;
  close_connection("");
  wake();
}

asio::awaitable<void> Session::close() {
  const auto self = shared_from_this();
  while (co_await ready()) {
    Step request;
    request.function = StepFunction::kClose;
    co_await ask(request);
  }
  abandon();
}

void Session::report(StepFunction function, const std::string& error, std::int64_t server) {
  Step step;
  step.process = process_;
  step.function = function;
  step.error = error;
  step.node = server;
  if (key_.id != 0) step.session = key_.id;
  context_.recorder.report(step);
}

}  // namespace ticketd::jepsen::tree
