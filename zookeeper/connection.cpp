#include "zookeeper/connection.h"

#include <algorithm>
#include <asio/ip/address.hpp>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/client_network.h"
#include "zookeeper/four_letter_words.h"
#include "zookeeper/server.h"

namespace ticketd::zookeeper {

namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kBufferBytesKept = 4096;
/// Approximate overhead of a request in memory.
constexpr std::size_t kRequestBytes = 128;
constexpr std::string_view kHasSeenMore = "it has seen newer changes than this node";
constexpr std::string_view kNoConnectRequest =
    "its first message is not a ZooKeeper connect request";

/// Returns the operation to count in the metrics, or null for a request about the session.
const metrics::Operation* operation_of(Op op) {
  if (writes(op)) return &metrics::kWrite;
  switch (op) {
    case Op::kExists:
    case Op::kGetData:
    case Op::kGetChildren:
    case Op::kGetChildren2:
    case Op::kGetAcl:
    case Op::kGetEphemerals:
    case Op::kCountDescendants:
    case Op::kMultiRead:
    case Op::kSync:
      return &metrics::kRead;
    default:
      return nullptr;
  }
}

/// Returns false for requests about the session, which everybody may send.
bool is_about_tree(Op op) {
  switch (op) {
    case Op::kPing:
    case Op::kClose:
    case Op::kAuth:
    case Op::kSasl:
    case Op::kWhoAmI:
    case Op::kReconfig:  // always refused
      return false;
    default:
      return true;
  }
}

metrics::Outcome outcome_of(Op op, tree::Code code) {
  const bool asked_whether = op == Op::kExists && code == tree::Code::kNoNode;
  return code == tree::Code::kOk || asked_whether ? metrics::Outcome::kDone
                                                  : metrics::Outcome::kRefused;
}

/// Returns the result code of a write: the code of its first failed change.
tree::Code code_of(const tree::Outcome& outcome) {
  for (const tree::Verdict& verdict : outcome.results) {
    if (verdict.code != tree::Code::kOk) return verdict.code;
  }
  return tree::Code::kOk;
}

std::size_t length_of(std::string_view bytes) {
  return static_cast<std::uint32_t>(jute::Reader(bytes).i32());
}

}  // namespace

Connection::Connection(io::Connection& connection, Server& owner)
    : tree::Client(owner.next_number()),
      connection_(connection),
      owner_(owner),
      identities_{{"ip", unmapped(connection.client().address()).to_string()}},
      principal_(*owner.options().guard, identities_.front().id) {}

Connection::~Connection() { leave_tree(); }

/// Detaches from the session. The session expires early if the client has no permission for the
/// tree and has never used the tree. This keeps unauthenticated clients from piling up sessions.
void Connection::leave_tree() {
  if (stage_ != Stage::kEntering && stage_ != Stage::kServing) return;
  owner_.tree().leave(*this, is_unused_ && !principal_.may(access::Permission::kTree));
}

std::string Connection::address() const {
  const asio::ip::tcp::endpoint from = connection_.client();
  return to_string(Address{unmapped(from.address()).to_string(), from.port()});
}

// --- Bytes ---------------------------------------------------------------------------------------

void Connection::take(std::string_view& input) {
  if (stage_ == Stage::kOver || stage_ == Stage::kFourLetterWord) {
    input = {};
    return;
  }
  // Moves input to partial_ until it holds `bytes` bytes. Returns false if the input runs out
  // first.
  const auto fill = [&](std::size_t bytes) {
    const std::size_t missing = bytes - std::min(bytes, partial_.size());
    partial_.append(input.substr(0, missing));
    input.remove_prefix(std::min(missing, input.size()));
    return partial_.size() >= bytes;
  };
  if (!fill(kLengthBytes) || take_word()) return;
  const std::size_t length = length_of(partial_);
  // Limit the memory that a client can use before it has sent a connect request.
  if (stage_ == Stage::kNew && length > kConnectRequestBytesMax) return end(kNoConnectRequest);
  if (length > kFrameBytesMax) return end("a request is longer than 1 MiB");
  if (length > kUnauthenticatedFrameBytesMax && lacks_credentials()) {
    return end("it sent a request of more than 64 KiB without permission to use the tree");
  }
  if (!fill(kLengthBytes + length)) return;
  const std::string frame = std::exchange(partial_, {});
  take_frame(std::string_view(frame).substr(kLengthBytes));
}

/// Returns true if the client has no permission for the tree, and has no auth request queued.
bool Connection::lacks_credentials() {
  return !principal_.may(access::Permission::kTree) &&
         std::none_of(queue_.begin(), queue_.end(),
                      [](const Request& each) { return each.op == Op::kAuth; });
}

/// Answers a four-letter word, if the input begins with one. Some tools add a newline to it, which
/// is ignored.
bool Connection::take_word() {
  if (stage_ != Stage::kNew || partial_.size() != kLengthBytes) return false;
  if (!is_four_letter_word(partial_)) return false;
  const bool may = is_probe(partial_) || !principal_.authorize(access::Permission::kObserve);
  const std::string word = std::exchange(partial_, {});
  stage_ = Stage::kFourLetterWord;
  auto answer = lifetime_.guard([this](std::string text) {
    if (stage_ != Stage::kFourLetterWord) return;
    ready_ = std::move(text);
    end();
  });
  may ? owner_.answer_word(word, answer) : answer(decline_word(word));
  return true;
}

io::Load Connection::load() const {
  const std::size_t first = stage_ == Stage::kEntering || stage_ == Stage::kFourLetterWord ? 1 : 0;
  const std::size_t held = ready_.empty() ? 0 : 1;
  return {queue_.size() + first + held, queued_bytes_ + ready_.size(), !partial_.empty()};
}

void Connection::write_ready(std::string& out) {
  // Resume the requests that were waiting for time, or for space in the output buffer.
  advance();
  if (stage_ != Stage::kServing || owner_.tree().may_send_to(*this)) io::move_to(out, ready_);
}

std::size_t Connection::message_bytes(std::string_view out) const {
  // Cap the result at out.size() for the answer to a four-letter command. That answer has no length
  // prefix, and is the only message in `out`.
  return std::min(out.size(), kLengthBytes + length_of(out));
}

void Connection::note_reading() {
  if (stage_ == Stage::kServing) owner_.tree().heard(*this);
}

bool Connection::is_full() const {
  return ready_.size() + connection_.unsent() > connection_.limits().output_bytes;
}

void Connection::release_memory() {
  if (ready_.capacity() > kBufferBytesKept) ready_.shrink_to_fit();
  if (partial_.empty()) partial_.shrink_to_fit();
}

// --- The session ---------------------------------------------------------------------------------

void Connection::take_frame(std::string_view frame) {
  connection_.note_request();
  ++owner_.counters().received;
  ++counters_.received;
  if (stage_ == Stage::kNew) return take_connect_request(frame);
  owner_.tree().heard(*this);
  jute::Reader in(frame);
  Request request;
  request.xid = in.i32();
  request.op = Op{in.i32()};
  if (!in.ok()) return end("a request has no header");
  request.body = frame.substr(frame.size() - in.remaining());
  request.came = std::chrono::steady_clock::now();
  queued_bytes_ += kRequestBytes + request.body.size();
  queue_.push_back(std::move(request));
  advance();
}

void Connection::take_connect_request(std::string_view frame) {
  std::optional<ConnectRequest> request = read_connect_request(frame);
  if (!request) return end(kNoConnectRequest);
  tree::Tree& tree = owner_.tree();
  // Refuse a new session if the client has seen a newer zxid than this node. A resumed session is
  // checked later, in on_attached(). That way, a client whose cluster was deleted first learns that
  // its session has expired.
  if (request->session == 0 && tree.zxid() > 0 &&
      request->last_zxid_seen > static_cast<std::int64_t>(tree.zxid())) {
    return end(kHasSeenMore);
  }
  has_read_only_ = request->has_read_only;
  if (request->session != 0 && request->password.size() != tree::kPasswordBytes) {
    append_session_expired(ready_, has_read_only_);
    return end();
  }
  if (!tree.is_serving()) {
    const std::string closed = tree.host().why_closed();
    return end(closed.empty() ? "this node has no contact with a leader" : closed);
  }
  reader_.emplace(tree.host(), tree.listings());
  stage_ = Stage::kEntering;
  const auto timeout_ms = static_cast<std::uint32_t>(std::max(request->timeout_ms, 0));
  is_unused_ = request->session == 0;
  if (is_unused_) return tree.open(*this, timeout_ms);
  last_zxid_seen_ = request->last_zxid_seen;
  tree.attach(*this, static_cast<std::uint64_t>(request->session), std::move(request->password),
              timeout_ms);
}

void Connection::on_attached(const std::optional<tree::Attached>& attached) {
  if (!attached) {
    append_session_expired(ready_, has_read_only_);
    return end();
  }
  session_ = attached->session;
  timeout_ms_ = attached->timeout_ms;
  stage_ = Stage::kServing;
  if (last_zxid_seen_ > static_cast<std::int64_t>(owner_.tree().zxid())) return end(kHasSeenMore);
  append_connect_response(ready_, *attached, has_read_only_);
  // Delay reads until all results and events of this log entry are sent. A client must receive a
  // watch event before it reads the changed data.
  unsettled_ = true;
  connection_.write_soon();
}

void Connection::on_lost(std::string_view why) {
  stage_ = Stage::kOver;  // the tree has dropped this client already
  end(why);
  // Without contact with the leader, the session may have expired. Drop the unsent answers, because
  // the client would take them as proof that the session is alive.
  if (!owner_.tree().is_in_contact(timeout_ms_)) connection_.discard();
}

void Connection::end(std::string_view why) {
  if (!why.empty()) owner_.log_close(why);
  leave_tree();
  stage_ = Stage::kOver;
  for (std::size_t i = 0; i < sent_; ++i) {
    if (queue_[i].is_deferred) continue;
    owner_.requests(connection_.transport())
        .answered({operation_of(queue_[i].op), metrics::Outcome::kUnknown, queue_[i].came},
                  std::chrono::steady_clock::now());
  }
  queue_.clear();
  queued_bytes_ = 0;
  sent_ = deferred_ = 0;
  partial_.clear();
  connection_.end_input();
  connection_.write_soon();
}

// --- Requests, in order --------------------------------------------------------------------------

void Connection::advance() {
  if (advancing_) return;
  advancing_ = true;
  while (stage_ == Stage::kServing && !reading_ && sent_ < queue_.size() && start(queue_[sent_])) {
  }
  advancing_ = false;
}

bool Connection::start(Request& request) {
  if (owner_.tree().is_stopping()) return false;
  if (principal_.refuse_wrong_token()) {
    end("a client's token was removed from the access file");
    return true;
  }
  if (is_certificate_removed()) {
    end("the name in a client's certificate was removed from the access file");
    return true;
  }
  if (is_about_tree(request.op) && !principal_.may(access::Permission::kTree)) {
    if (sent_ > 0 || unsettled_) return false;  // this request is answered after the earlier writes
    principal_.authorize(access::Permission::kTree);
    answer(tree::Code::kNoAuth);
    return true;
  }
  if (is_about_tree(request.op) || request.op == Op::kClose) is_unused_ = false;
  if (writes(request.op)) return start_write(request);
  if (request.op == Op::kClose) {
    owner_.tree().close_session(*this);
    ++sent_;
    return true;
  }
  if (sent_ > 0) return defer_read(request);
  if (unsettled_ || is_full()) return false;
  if (connection_.is_slice_over()) {
    connection_.write_soon();
    return false;
  }
  reading_ = true;
  start_read(request);
  return true;
}

bool Connection::start_write(Request& request) {
  jute::Reader in(request.body);
  std::optional<Written> written = read_changes(request.op, in, identities_);
  const bool multi = request.op == Op::kMulti;
  std::optional<tree::Code> refused;
  if (!written) refused = tree::Code::kMarshallingError;
  if (written && !multi) {
    if (const auto* refuse = std::get_if<tree::Refuse>(&written->changes.front())) {
      refused = refuse->code;
    }
  }
  if (!refused && !owner_.tree().write(*this, std::move(written->changes))) {
    // The write is too large for a log entry. That can happen when the ACL scheme `auth` is
    // expanded to the client's identities.
    refused = tree::Code::kBadArguments;
  }
  if (refused) {
    // Wait until the earlier writes are answered, so that the answers stay in order.
    if (sent_ > 0 || unsettled_) return false;
    answer(*refused);
    return true;
  }
  request.ops = std::move(written->ops);
  ++sent_;
  return true;
}

void Connection::on_written(const tree::Outcome& outcome) {
  ENSURE_GT(sent_, 0);
  unsettled_ = true;
  --sent_;
  const Request& request = queue_.front();
  if (request.op == Op::kClose) {
    append_error(ready_, request.xid, last_zxid(), tree::Code::kOk);
    finish_front(tree::Code::kOk);
    return end();
  }
  append_written(ready_, request.xid, outcome, request.ops, request.op == Op::kMulti);
  finish_front(code_of(outcome));
}

void Connection::on_settled() {
  unsettled_ = false;
  advance();
  connection_.write_soon();
}

void Connection::on_event(const tree::Event& event, tree::Zxid /*zxid*/) {
  if (!principal_.may(access::Permission::kTree)) {
    return end("a client's permission to use the tree was removed from the access file");
  }
  ++events_;
  append_event(ready_, event);
  if (ready_.size() + connection_.unsent() > kUnreadBytesMax) {
    return end("it has too many unread watch events");
  }
  connection_.write_soon();
}

tree::Zxid Connection::last_zxid() {
  return principal_.may(access::Permission::kTree) ? owner_.tree().zxid() : tree::Zxid{};
}

void Connection::finish_front(tree::Code code) {
  const Request& request = queue_.front();
  const auto now = std::chrono::steady_clock::now();
  const metrics::Request counted{operation_of(request.op), outcome_of(request.op, code),
                                 request.came};
  owner_.requests(connection_.transport()).answered(counted, now);
  io::SlowRequests* slow = owner_.options().slow_requests;
  if (slow != nullptr && slow->is_slow(counted)) {
    slow->log(
        {.counted = counted,
         .protocol = connection_.transport() == io::Transport::kTls ? "zookeepers" : "zookeeper",
         .client = connection_.client().address(),
         .subject = {"path", path_of(request.op, request.body)}});
  }
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(now - request.came);
  for (Counters* counters : {&owner_.counters(), &counters_}) {
    counters->note_answer(static_cast<std::uint64_t>(took.count()));
  }
  queued_bytes_ -= kRequestBytes + request.body.size();
  queue_.pop_front();
}

void Connection::answer(tree::Code code) {
  if (stage_ != Stage::kServing) return;
  append_error(ready_, queue_.front().xid, last_zxid(), code);
  reading_ = false;
  finish_front(code);
  advance();
  connection_.write_soon();
}

}  // namespace ticketd::zookeeper
