#include "net/io/connection.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/memory.h"

namespace ticketd::io {

namespace {

/// Empty buffers that have grown beyond this size are freed.
constexpr std::size_t kBufferBytesKept = 4096;
/// Sent bytes are removed from the front of the output buffer only when this many have accumulated.
constexpr std::size_t kSentBytesKept = std::size_t{64} * 1024;

void give_back(std::string& buffer) {
  if (buffer.empty()) {
    clear_keeping(buffer, kBufferBytesKept);
  }
}

}  // namespace

Connection::Connection(asio::ip::tcp::socket socket, Owner& owner)
    : owner_(&owner),
      limits_(owner.limits()),
      socket_(std::move(socket), *this),
      protocol_(owner.make_protocol(*this)) {}

void Connection::serve() {
  if (join()) {
    settle();
  }
}

/// Registers the socket for events. If the kernel cannot register it, closes the connection and
/// returns false.
bool Connection::join() {
  if (!socket_.join(owner_->ready_set())) {
    close();
    return false;
  }
  return true;
}

void Connection::refuse(Reason why) {
  if (!join()) {
    return;
  }
  // Wait for the first byte, which shows whether the client uses TLS.
  if (protocol_->answers_refused() || may_start_tls()) {
    refusal_ = why;
    settle();
  } else {
    end(why);
  }
}

void Connection::end(Reason why) {
  if (socket_.in_handshake()) {
    return close();
  }
  protocol_->send_close_reason(why);
  end_input();
  advance();
}

void Connection::close_after_next_response() {
  if (closing_ == Closing::kNo) {
    closing_ = Closing::kParting;
  }
}

void Connection::drain() {
  if (!serving()) {
    return;
  }
  closing_ = Closing::kDraining;
  const Load load = protocol_->load();
  if (load.requests == 0 && out_.empty() && drained(load)) {
    close();
    return;
  }
  mark_if_last();
  settle();
}

void Connection::abandon() {
  owner_ = nullptr;
  close();
}

void Connection::discard() {
  if (!serving()) return;
  discards_ = true;
  socket_.reset_on_close();
  later();
}

void Connection::resume() {
  resume_due_ = false;
  if (discards_) {
    close();
    return;
  }
  read_if_ready();
  if (serving()) {
    advance();
  }
}

void Connection::later() {
  if (!resume_due_) {
    resume_due_ = true;
    owner_->resume_later(shared_from_this());
  }
}

/// Does nothing during parsing, because advance() writes the output as soon as parsing ends.
void Connection::write_soon() {
  if (serving() && !parsing_) {
    later();
  }
}

/// Parses requests and writes responses until neither makes progress, or the slice is over. Writing
/// may make room for requests that are waiting in input_ or in the protocol.
void Connection::advance() {
  const auto may_go_on = [this](bool wrote) {
    const Load load = protocol_->load();
    return (!input_.empty() && !full(load)) || (wrote && out_.empty() && load.requests > 0);
  };
  for (bool goes_on = true; goes_on;) {
    std::string_view input = input_;
    parse(input);
    input_.erase(0, input_.size() - input.size());
    give_back(input_);
    if (!serving()) {
      return;
    }
    mark_if_last();
    protocol_->write_ready(out_);
    const bool wrote = !out_.empty();
    send();
    goes_on = serving() && may_go_on(wrote);
    if (goes_on && is_slice_over()) {
      later();
      break;
    }
  }
  settle();
}

/// Parses requests from `input` until the pipeline is full. Leaves the rest in `input`.
void Connection::parse(std::string_view& input) {
  ENSURE(!parsing_);
  parsing_ = true;
  while (serving() && !input.empty() && !input_ended_ && !full(protocol_->load())) {
    protocol_->take(input);
  }
  parsing_ = false;
  if (input_ended_) {
    input = {};
  }
}

void Connection::note_request() {
  idle_since_.reset();
  request_began_.reset();
}

void Connection::call_begun() {
  if (calls_++ == 0) {
    held_by_calls_ = shared_from_this();
  }
}

void Connection::call_ended() {
  ENSURE_GT(calls_, 0);
  idle_since_.reset();
  write_soon();
  if (--calls_ == 0) {
    std::exchange(held_by_calls_, nullptr);
  }
}

/// Returns true if a limit on pending requests is reached, so that reading must pause.
bool Connection::full(const Load& load) const {
  return load.requests >= limits_.pipeline || unsent() + load.bytes >= limits_.output_bytes;
}

/// Returns true if the server is closing, and no unparsed input or partial request is left.
bool Connection::drained(const Load& load) const {
  return closing_ == Closing::kDraining && !load.in_request && input_.empty();
}

void Connection::mark_if_last() {
  if (closing_ != Closing::kDraining) {
    return;
  }
  const Load load = protocol_->load();
  if (drained(load) && load.requests > 0) {
    protocol_->mark_last();
  }
}

bool Connection::wants_bytes(const Load& load) const {
  return !input_ended_ && input_.empty() && !full(load) &&
         (closing_ != Closing::kDraining || load.in_request);
}

void Connection::send() {
  if (discards_) return;
  while (unsent() > 0 && !socket_.full_since()) {
    const std::optional<std::size_t> taken = socket_.write({out_.data() + sent_, unsent()});
    if (!taken) {
      close();
      return;
    }
    if (*taken > 0) {
      sent_ += *taken;
      idle_since_.reset();
      drop_sent();
    }
  }
  if (unsent() == 0) {
    sent_ = 0;
    out_.clear();
    give_back(out_);
  }
}

/// Removes sent bytes from the output buffer. Otherwise the buffer would grow without limit if a
/// client reads all the time but never catches up. Waits until half of the buffer is sent, so that
/// a large response is not moved again after each write.
void Connection::drop_sent() {
  if (sent_ >= std::max(kSentBytesKept, unsent())) {
    out_.erase(0, sent_);
    sent_ = 0;
  }
}

void Connection::settle() {
  if (!serving()) {
    return;
  }
  const Load load = protocol_->load();
  if (load.requests == 0 && out_.empty() && (input_ended_ || drained(load))) {
    linger();
    return;
  }
  const bool wants = wants_bytes(load);
  time_request(wants && load.in_request);
  if (wants) {
    wait_readable();
  }
}

/// Closes the sending side, and drops further input for a while. Closing a socket with unread data
/// would reset the connection, and the client might lose the last response.
void Connection::linger() {
  closing_ = Closing::kLingering;
  if (!socket_.end_writing() || socket_.ended()) {
    close();
    return;
  }
  linger_until_ = Clock::now() + (lingers_long_ ? limits_.request_time : limits_.linger_time);
  wait_readable();
}

void Connection::close() {
  closing_ = Closing::kClosed;
  socket_.close();
  clear_keeping(input_, 0);
  clear_keeping(out_, 0);
  sent_ = 0;
  if (owner_ != nullptr) {
    std::exchange(owner_, nullptr)->closed(*this);
  }
}

void Connection::on_ready(bool writable_again) {
  // Keep this object alive, because the calls below may close the connection.
  const std::shared_ptr<Connection> self = shared_from_this();
  if (is_slice_over()) {
    return later();
  }
  if (writable_again && serving()) {
    advance();
  }
  read_if_ready();
}

void Connection::on_handshake() {
  if (const std::vector<std::string> names = socket_.certificate_names(); !names.empty()) {
    protocol_->set_certificate_names(names);
  }
  later();
}

void Connection::wait_readable() {
  reading_ = true;
  if (socket_.readable()) {
    later();  // let other connections read first
  }
}

void Connection::read_if_ready() {
  if (!reading_ || !socket_.readable()) {
    return;
  }
  reading_ = false;
  if (closing_ == Closing::kLingering || (serving() && wants_bytes(protocol_->load()))) {
    read();
  }
}

void Connection::read() {
  const SecureSocket::Read read = socket_.read(owner_->read_buffer());
  switch (read.outcome) {
    case SecureSocket::Read::Outcome::kBytes:
      if (!serving()) {
        return drop(read.bytes.size());
      }
      return begun_ ? on_bytes(read.bytes) : on_first_bytes(read.bytes);
    case SecureSocket::Read::Outcome::kNothing:
      return wait_readable();
    case SecureSocket::Read::Outcome::kEnd:
      return serving() ? on_end() : close();
    case SecureSocket::Read::Outcome::kFailure:
      return on_failure();
  }
}

bool Connection::may_start_tls() const {
  const Encryption* encryption = owner_->encryption();
  return encryption != nullptr && encryption->context() != nullptr;
}

void Connection::on_first_bytes(std::string_view bytes) {
  begun_ = true;
  if (bytes.front() == tls::kFirstByte) {
    if (may_start_tls()) {
      socket_.begin_tls(*owner_->encryption(), bytes);
      return wait_readable();
    }
    owner_->on_tls_rejected(*this, "the client speaks TLS, but this port does not: set --tls-cert");
    return end(Reason::kTlsUnknown);
  }
  // Traffic on a Unix socket never leaves the machine, so it needs no encryption.
  if (may_start_tls() && owner_->encryption()->required() && !is_unix()) {
    owner_->on_tls_rejected(
        *this, "the client speaks plain text, but --client-tls requires TLS on this port");
    refusal_ = Reason::kTlsRequired;
  }
  on_bytes(bytes);
}

/// Parses requests directly in the read buffer. Copies only the bytes that cannot be parsed yet.
void Connection::on_bytes(std::string_view bytes) {
  if (refusal_ && !protocol_->answers_refused()) {
    return end(*refusal_);
  }
  // No older input is waiting, because reading pauses while input_ contains data.
  ENSURE(input_.empty());
  parse(bytes);
  input_.assign(bytes);
  advance();
}

void Connection::on_end() {
  if (protocol_->load().in_request) {
    protocol_->send_close_reason(Reason::kCutShort);
  }
  end_input();
  advance();
}

/// After a failed TLS handshake, gives the client time to receive the alert with the reason. If the
/// connection were reset, the alert would be lost.
void Connection::on_failure() {
  const std::string fault = socket_.handshake_error();
  if (fault.empty() || !serving()) {
    return close();
  }
  owner_->on_tls_rejected(*this, fault);
  linger();
}

/// Drops input after the last response, up to Limits::linger_bytes.
void Connection::drop(std::size_t bytes) {
  lingered_bytes_ += bytes;
  if (lingered_bytes_ > limits_.linger_bytes && !lingers_long_) {
    close();
  } else {
    wait_readable();
  }
}

}  // namespace ticketd::io
