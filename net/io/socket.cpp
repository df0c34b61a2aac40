#include "net/io/socket.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace ticketd::io {

namespace {

/// Returns true if the last call failed because it would have blocked.
bool is_not_ready() { return errno == EAGAIN || errno == EWOULDBLOCK; }

asio::ip::tcp::endpoint unix_client() { return {asio::ip::address_v4::loopback(), 0}; }

/// Makes a system call, and repeats it if a signal has interrupted it.
template <class Call>
ssize_t uninterrupted(Call call) {
  ssize_t result = call();
  while (result < 0 && errno == EINTR) {
    result = call();
  }
  return result;
}

}  // namespace

asio::ip::tcp::endpoint client_of(asio::ip::tcp::socket& socket) {
  asio::ip::tcp::endpoint client;
  // getpeername() may truncate the address of a Unix socket, but the address family stays valid.
  auto bytes = static_cast<socklen_t>(client.capacity());
  if (::getpeername(socket.native_handle(), client.data(), &bytes) != 0) return {};
  return client.data()->sa_family == AF_UNIX ? unix_client() : client;
}

Socket::Socket(asio::ip::tcp::socket socket, User& user)
    : client_(client_of(socket)),
      socket_(socket.release()),
      user_(user),
      is_unix_(client_ == unix_client()) {}

Socket::~Socket() { close(); }

bool Socket::join(ReadySet& set) {
  if (!set.add(socket_, *this, handle_)) {
    return false;
  }
  ready_set_ = &set;
  watch_writable(false);
  return true;
}

void Socket::set_urgent(bool urgent) {
  if (ready_set_ != nullptr) ready_set_->set_urgent(handle_, urgent);
}

void Socket::notify_later() {
  if (ready_set_ != nullptr) ready_set_->notify_later(handle_);
}

/// Turns "writable" events on or off for a Unix socket, which would otherwise cause a wakeup each
/// time the client reads. Does nothing for TCP, which reports such events only after its buffer was
/// full.
void Socket::watch_writable(bool reports) {
  if (is_unix_) ready_set_->watch_writable(socket_, handle_, reports);
}

void Socket::ready(bool readable, bool writable, bool read_on) {
  readable_ = readable_ || readable;
  read_on_ = read_on_ || read_on;
  const bool writable_again = writable && full_since_.has_value();
  if (writable_again) {
    full_since_.reset();
    watch_writable(false);
  }
  user_.on_ready(writable_again);
}

Socket::Read Socket::read(std::span<char> buffer) {
  const ssize_t size =
      uninterrupted([&] { return ::recv(socket_, buffer.data(), buffer.size(), MSG_DONTWAIT); });
  const bool nothing = size < 0 && is_not_ready();
  // A short read means that the socket is now empty, unless read_on_ is set.
  readable_ = read_on_ ? !nothing : size == static_cast<ssize_t>(buffer.size());
  if (size > 0) {
    return {Read::Outcome::kBytes, {buffer.data(), static_cast<std::size_t>(size)}};
  }
  if (size == 0) {
    ended_ = true;
    return {Read::Outcome::kEnd, {}};
  }
  return {nothing ? Read::Outcome::kNothing : Read::Outcome::kFailure, {}};
}

std::optional<std::size_t> Socket::write(std::string_view bytes) {
  const ssize_t taken = uninterrupted(
      [&] { return ::send(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL); });
  if (taken >= 0) {
    return static_cast<std::size_t>(taken);
  }
  if (!is_not_ready()) {
    return std::nullopt;
  }
  full_since_ = Clock::now();
  unacknowledged_ = unacknowledged_bytes();
  watch_writable(true);
  return 0;
}

int Socket::unacknowledged_bytes() const {
  int bytes = 0;
  return ::ioctl(socket_, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

bool Socket::check_progress(Clock::time_point now) {
  if (!full_since_) return false;
  const int before = std::exchange(unacknowledged_, unacknowledged_bytes());
  if (unacknowledged_ >= before) return false;
  full_since_ = now;
  return true;
}

bool Socket::end_writing() { return ::shutdown(socket_, SHUT_WR) == 0; }

void Socket::reset_on_close() {
  const linger at_once{1, 0};
  ::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

void Socket::close() {
  if (ready_set_ != nullptr) {
    std::exchange(ready_set_, nullptr)->remove(handle_);
  }
  if (socket_ >= 0) {
    ::close(std::exchange(socket_, -1));
  }
}

}  // namespace ticketd::io
