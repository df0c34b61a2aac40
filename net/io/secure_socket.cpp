#include "net/io/secure_socket.h"

#include <algorithm>
#include <utility>

#include "base/client_network.h"
#include "base/memory.h"

namespace ticketd::io {

namespace {

/// Maximum number of bytes to encrypt before sending them: four full TLS records.
constexpr std::size_t kSealedAtOnce = 64UL * 1024;
/// An empty buffer that has grown beyond this size is freed.
constexpr std::size_t kCiphertextKept = 1024;

}  // namespace

// --- The handshake -------------------------------------------------------------------------------

void SecureSocket::begin_tls(Encryption& encryption, std::string_view received) {
  transport_ = Transport::kTls;
  tls_ = std::make_shared<Tls>(Tls{encryption, encryption.context(), std::string(received)});
  const auto begin = [this, wanted = std::weak_ptr(tls_)](std::unique_ptr<Slots::Slot> slot) {
    if (wanted.expired()) return;
    tls_->slot = std::move(slot);
    tls_->channel = tls::Channel::accept(std::exchange(tls_->context, nullptr));
    start_handshake_step(std::exchange(tls_->received, {}));
  };
  encryption.slots().take(network_of(client().address()), begin);
}

void SecureSocket::start_handshake_step(std::string received) {
  if (tls_->waits_since) tls_->waited += Clock::now() - *std::exchange(tls_->waits_since, {});
  const auto wanted = [tls = std::weak_ptr(tls_)] { return !tls.expired(); };
  tls_->encryption.handshakes().take(
      std::move(tls_->channel), std::move(received),
      [this, wanted](tls::Handshakes::Step step) {
        if (wanted()) finish_handshake_step(std::move(step));
      },
      wanted);
}

void SecureSocket::finish_handshake_step(tls::Handshakes::Step step) {
  tls_->channel = std::move(step.channel);
  tls_->answered = tls_->answered || !step.to_send.empty();
  tls_->to_send.append(step.to_send);
  tls_->early = std::move(step.plain);
  tls_->processor_time += step.processor_time;
  if (!step.status) {
    tls_->fault = std::move(step.status).error().message;
  } else if (tls_->channel->is_open()) {
    tls_->encryption.note_handshake(tls_->processor_time);
  } else {
    tls_->waits_since = Clock::now();
  }
  if (!tls_->waits_since) tls_->slot.reset();
  flush();  // ignore the result, because the next read fails if the connection is broken
  user_.on_handshake();
}

SecureSocket::Clock::duration SecureSocket::handshake_time(Clock::time_point now) const {
  if (!in_handshake()) return {};
  return tls_->waited + (tls_->waits_since ? now - *tls_->waits_since : Clock::duration());
}

std::vector<std::string> SecureSocket::certificate_names() const {
  const bool is_open = tls_ && tls_->channel && tls_->channel->is_open();
  const auto certificate = is_open ? tls_->channel->peer_certificate() : std::nullopt;
  return certificate ? certificate->names : std::vector<std::string>();
}

// --- Reading -------------------------------------------------------------------------------------

bool SecureSocket::readable() const {
  if (!tls_ || tls_->ends) return socket_.readable();
  // If the client hangs up before the server's first handshake message, it has given up. If it
  // hangs up later, it may have just finished sending and still expect a response.
  if (!tls_->channel) return !tls_->answered && socket_.reads_on();
  return !tls_->fault.empty() || !tls_->early.empty() || tls_->channel->ended() ||
         socket_.readable();
}

SecureSocket::Read SecureSocket::read(std::span<char> buffer) {
  if (!tls_ || tls_->ends) return socket_.read(buffer);
  if (!tls_->channel || !tls_->fault.empty()) return {Read::Outcome::kFailure, {}};
  std::string& plain = tls_->encryption.buffer();
  if (!tls_->early.empty()) {
    plain = std::exchange(tls_->early, {});
    return {Read::Outcome::kBytes, plain};
  }
  if (tls_->channel->ended()) return {Read::Outcome::kEnd, {}};
  const Read read = socket_.read(buffer);
  if (read.outcome != Read::Outcome::kBytes) return read;
  if (!tls_->channel->is_open()) {
    start_handshake_step(std::string(read.bytes));
    return {Read::Outcome::kNothing, {}};
  }
  plain.clear();
  const Status opened = tls_->channel->open(read.bytes, plain, tls_->to_send);
  if (!flush() || !opened) return {Read::Outcome::kFailure, {}};
  if (!plain.empty()) return {Read::Outcome::kBytes, plain};
  return {tls_->channel->ended() ? Read::Outcome::kEnd : Read::Outcome::kNothing, {}};
}

bool SecureSocket::ended() const {
  return socket_.ended() || (tls_ && tls_->channel && tls_->channel->ended());
}

// --- Writing -------------------------------------------------------------------------------------

std::optional<std::size_t> SecureSocket::write(std::string_view bytes) {
  if (!tls_) return socket_.write(bytes);
  if (tls_->sealed == 0) seal(bytes);
  if (!flush()) return std::nullopt;
  return tls_->to_send.empty() ? std::exchange(tls_->sealed, 0) : 0;
}

/// Encrypts the front of `bytes`. Each message gets its own TLS records.
void SecureSocket::seal(std::string_view bytes) {
  std::size_t& sealed = tls_->sealed;
  const std::size_t end = std::min(bytes.size(), kSealedAtOnce);
  while (sealed < end) {
    if (tls_->message_left == 0) tls_->message_left = user_.message_bytes(bytes.substr(sealed));
    const std::size_t part = std::min(tls_->message_left, end - sealed);
    tls_->channel->seal(bytes.substr(sealed, part), tls_->to_send);
    sealed += part;
    tls_->message_left -= part;
  }
}

/// Passes encrypted data to the kernel. Returns false if the connection is broken.
bool SecureSocket::flush() {
  std::size_t sent = 0;
  while (sent < tls_->to_send.size() && !socket_.full_since()) {
    const auto taken = socket_.write(std::string_view(tls_->to_send).substr(sent));
    if (!taken) return false;
    sent += *taken;
  }
  tls_->to_send.erase(0, sent);
  if (tls_->to_send.empty()) clear_keeping(tls_->to_send, kCiphertextKept);
  return true;
}

void SecureSocket::on_ready(bool writable_again) {
  if (tls_ && writable_again) flush();  // if this fails, the next read reports the error
  user_.on_ready(writable_again && !socket_.full_since());
}

/// Skips the TLS close message if the socket buffer is full. The client still notices the end of
/// the connection.
bool SecureSocket::end_writing() {
  if (tls_) {
    if (tls_->channel) tls_->channel->finish(tls_->to_send);
    flush();
    tls_->ends = true;
  }
  return socket_.end_writing();
}

void SecureSocket::close() {
  // Send the close message, unless a part of a response is still unsent.
  if (tls_ && !tls_->ends && tls_->channel && tls_->to_send.empty()) {
    tls_->channel->finish(tls_->to_send);
    flush();
  }
  tls_.reset();
  socket_.close();
}

}  // namespace ticketd::io
