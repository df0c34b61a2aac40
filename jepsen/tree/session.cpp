#include "jepsen/tree/session.h"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <utility>

namespace ticketd::jepsen::tree {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds kCheckInterval{100};
constexpr milliseconds kPingInterval = kTimeout / 4;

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
      clock_(context.loop) {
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
  ++round_;
  last_received_ = Clock::now();
  stream_ = std::make_shared<Stream>(context_.loop, context_.credentials.tls);
  stream_->connect(
      server, [self = shared_from_this(), this, number, round = round_](const Status& connected) {
        if (round != round_ || stream_->closed()) return;
        if (!connected.ok()) return lose_stream(connected.error().message);
        greet();
        receive(number);
      });
  while (!stream_->closed()) co_await wait();
  lose();
}

void Session::greet() {
  stage_ = Stage::kGreeting;
  put(client::greeting(key_, last_zxid_, static_cast<std::int32_t>(kTimeout.count())));
  if (const std::string& token = context_.credentials.token; !token.empty()) {
    put(client::message(client::kAuthXid, client::authenticate(kUser + (":" + token))));
  }
}

void Session::receive(std::int64_t server) {
  stream_->read([self = shared_from_this(), this, server, round = round_](const Status& received) {
    if (round != round_ || stream_->closed()) return;
    if (!received.ok()) return lose_stream(received.error().message);
    take_frames(server);
    if (!stream_->closed()) receive(server);
  });
}

void Session::take_frames(std::int64_t server) {
  while (!stream_->closed()) {
    std::string_view rest = stream_->received();
    std::string_view frame;
    const client::Parsed parsed = client::take_frame(rest, frame);
    if (parsed == client::Parsed::kMalformed) return malformed("malformed frame");
    if (parsed == client::Parsed::kNeedMore) return;
    stream_->take(stream_->received().size() - rest.size());
    take_frame(frame, server);
    if (stage_ == Stage::kOver) drop("");
  }
}

void Session::lose_stream(const std::string& why) {
  if (stream_->garbled()) {
    malformed(why);
  } else {
    drop(why);
  }
}

/// Checks for timeouts periodically until the session is over.
void Session::check_timeouts() {
  clock_.expires_after(kCheckInterval);
  clock_.async_wait([self = shared_from_this(), this](std::error_code /*error*/) {
    if (stage_ == Stage::kOver) return;
    const auto now = Clock::now();
    const auto limit = stage_ == Stage::kConnected
                           ? kTrustTime
                           : kTimeout / static_cast<int>(context_.servers.size());
    if (stream_ && !stream_->closed() && now - last_received_ > limit) drop("the server is silent");
    if (stage_ == Stage::kConnected && now - last_sent_ >= kPingInterval)
      put(client::message(client::kPingXid, {jute::Op::kPing}));
    check_timeouts();
  });
}

void Session::drop(const std::string& why) {
  if (why_lost_.empty()) why_lost_ = why;
  if (stream_) stream_->close();
  wake();
}

/// Handles a lost connection. Records all pending requests with an unknown outcome.
void Session::lose() {
  ++round_;
  const std::string why = std::exchange(why_lost_, {});
  const bool was_connected = stage_ == Stage::kConnected;
  if (stage_ != Stage::kOver) stage_ = Stage::kConnecting;
  for (Open& each : std::exchange(open_, {})) {
    each.step.type = EventType::kInfo;
    each.step.error = why.empty() ? "the client left" : why;
    context_.recorder.report(each.step);
    context_.count(EventType::kInfo);
    if (each.on_answer) each.on_answer(each.step);
  }
  if (was_connected) report(Function::kDisconnected, why);
  wake();
}

void Session::put(const std::string& bytes) {
  last_sent_ = Clock::now();
  stream_->write(bytes);
}

// --- Incoming messages ---------------------------------------------------------------------------

void Session::take_frame(std::string_view frame, std::int64_t server) {
  const auto now = Clock::now();
  // Ignore the frame if the server was silent for so long that the session may have expired.
  if (stage_ == Stage::kConnected && now - last_received_ > kTrustTime)
    return drop("the server was silent");
  last_received_ = now;
  if (stage_ == Stage::kGreeting) return take_greeting(frame, server);
  const auto header = client::read_header(frame);
  if (!header) return malformed("answer without a header");
  extend_trust();
  if (header->xid == client::kEventXid) {
    take_event(*header);
  } else if (header->xid == client::kAuthXid) {
    if (header->code != client::kOk) return malformed("the token was refused");
  } else if (header->xid != client::kPingXid) {
    take_answer(*header);
  }
  wake();
}

void Session::take_greeting(std::string_view frame, std::int64_t server) {
  const auto response = client::read_connect_response(frame);
  if (!response) return malformed("malformed handshake");
  if (response->is_expired) {
    if (key_.id != 0) {
      end_trust();
      report(Function::kExpired);
    }
    key_ = {};
    watched_ = {};
    events_.clear();
    return drop("its session has expired");
  }
  key_ = response->session;
  stage_ = Stage::kConnected;
  extend_trust();
  report(Function::kConnected, {}, server);
  if (!watched_.empty()) {
    Step step;
    step.function = Function::kWatchAgain;
    send(step);
  }
  wake();
}

void Session::take_event(const client::Header& header) {
  auto event = read_event(header.body);
  if (!event.ok()) return malformed(event.error().message);
  const std::string& path = event->path;
  const bool deleted = event->function == Function::kNodeDeleted;
  if (event->function != Function::kChildrenChanged) {
    watched_.data.erase(path);
    watched_.missing.erase(path);
  }
  if (deleted || event->function == Function::kChildrenChanged) watched_.children.erase(path);
  event->process = process_;
  context_.recorder.report(*event);
  events_.push_back(*std::move(event));
}

void Session::take_answer(const client::Header& header) {
  if (open_.empty() || open_.front().xid != header.xid) {
    return malformed("an answer with the wrong xid " + std::to_string(header.xid));
  }
  Open answered = std::move(open_.front());
  open_.pop_front();
  if (!read_answer(header, answered.step)) return malformed("malformed answer");
  if (header.zxid > 0) last_zxid_ = header.zxid;
  const Step& step = answered.step;
  context_.recorder.report(step);
  context_.count(step.type);
  note_watch(step);
  if (step.function == Function::kClose) stage_ = Stage::kOver;
  if (answered.on_answer) answered.on_answer(step);
}

void Session::note_watch(const Step& answered) {
  if (answered.watch != 1) return;
  const bool found = answered.type == EventType::kOk;
  if (answered.function == Function::kChildren) {
    if (found) watched_.children.insert(answered.path);
  } else if (found) {
    watched_.data.insert(answered.path);
  } else if (answered.function == Function::kExists && answered.error == kNoNode) {
    watched_.missing.insert(answered.path);
  }
}

void Session::malformed(const std::string& what) {
  context_.malformed_answers.push_back(what);
  drop(what);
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
  const bool again = request.function == Function::kWatchAgain;
  const std::int32_t xid = again ? client::kSetWatchesXid : ++last_xid_;
  const std::string bytes =
      client::message(xid, again ? watch_again(watched_, last_zxid_) : tree::request(request));
  open_.push_back({xid, std::move(request), std::move(on_answer)});
  put(bytes);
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
  drop("cut by the client");
}

void Session::leave() {
  if (stage_ == Stage::kOver) return;
  report(Function::kLeft);
  abandon();
}

void Session::abandon() {
  stage_ = Stage::kOver;
  drop("");
  wake();
}

asio::awaitable<void> Session::close() {
  const auto self = shared_from_this();
  while (co_await ready()) {
    Step request;
    request.function = Function::kClose;
    co_await ask(request);
  }
  abandon();
}

void Session::report(Function function, const std::string& error, std::int64_t server) {
  Step step;
  step.process = process_;
  step.function = function;
  step.error = error;
  step.node = server;
  if (key_.id != 0) step.session = key_.id;
  context_.recorder.report(step);
}

}  // namespace ticketd::jepsen::tree
