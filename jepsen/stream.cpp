#include "jepsen/stream.h"

#include <sys/socket.h>

#include <asio/post.hpp>
#include <cerrno>
#include <system_error>

namespace ticketd::jepsen {

void Stream::connect(const Address& address, Done done) {
  const auto endpoints = client::resolve(to_string(address));
  const Status opened = endpoints ? connection_.open(endpoints->front(), tls_) : endpoints.error();
  if (!opened) {
    return asio::post(socket_.get_executor(), [opened, done = std::move(done)] { done(opened); });
  }
  socket_.assign(connection_.descriptor());
  wait(asio::posix::descriptor_base::wait_write,
       [this, done = std::move(done)](const Status& writable) {
         const Status connected = writable ? connection_.finish_connecting() : writable;
         if (!connected) return done(connected);
         flush();
         continue_handshake(done);
       });
}

void Stream::continue_handshake(Done done) {
  if (connection_.is_ready()) return done({});
  read([this, done = std::move(done)](const Status& received) {
    received ? continue_handshake(done) : done(received);
  });
}

void Stream::wait(asio::posix::descriptor_base::wait_type what, Done done) {
  socket_.async_wait(
      what, [self = shared_from_this(), this, done = std::move(done)](std::error_code error) {
        if (closed()) error = asio::error::operation_aborted;
        done(error ? Error{error.message()} : Status());
      });
}

void Stream::write(std::string_view bytes) {
  connection_.unsent() += bytes;
  if (!flushing_) flush();
}

void Stream::flush() {
  flushing_ = connection_.send().ok() && connection_.wants_to_send();
  if (!flushing_) return;
  wait(asio::posix::descriptor_base::wait_write, [this](const Status& writable) {
    if (writable) flush();
  });
}

void Stream::read(Done done) {
  wait(asio::posix::descriptor_base::wait_read,
       [this, done = std::move(done)](const Status& readable) {
         const Status received = readable ? connection_.receive() : readable;
         if (received && !flushing_) flush();
         done(received);
       });
}

bool Stream::is_idle() const {
  char byte = 0;
  return !closed() && ::recv(connection_.descriptor(), &byte, 1, MSG_PEEK) < 0 && errno == EAGAIN;
}

void Stream::close() {
  if (socket_.is_open()) socket_.release();
  connection_.close();
}

void Stream::cut() {
  const linger reset{1, 0};
  ::setsockopt(connection_.descriptor(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  close();
}

}  // namespace ticketd::jepsen
