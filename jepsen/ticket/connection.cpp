#include "jepsen/ticket/connection.h"

#include <system_error>
#include <utility>

#include "base/check.h"

namespace ticketd::jepsen {

Connection::Connection(asio::io_context& loop, const Protocol& protocol, Address address,
                       Credentials credentials)
    : loop_(loop),
      protocol_(protocol),
      address_(std::move(address)),
      credentials_(std::move(credentials)),
      timer_(loop),
      pause_(loop) {}

void Connection::ask(const TicketClient::Requests& requests, Clock::time_point deadline,
                     Answered answered, Failed failed) {
  ENSURE(!asked_);
  ENSURE(!requests.empty());
  asked_.emplace(Asked{requests, std::move(answered), std::move(failed)});
  answered_ = 0;
  timer_.expires_at(deadline);
  timer_.async_wait([self = shared_from_this(), this, round = round_](std::error_code error) {
    if (!error && round == round_) fail("no answer in time");
  });
  // Reuse the connection if the node has not closed it.
  if (stream_ && stream_->is_idle()) {
    send();
  } else {
    connect();
  }
}

void Connection::close() {
  ++round_;
  if (stream_) stream_->close();
  timer_.cancel();
  pause_.cancel();
  sent_ = 0;
  asked_.reset();
}

void Connection::cut() {
  if (stream_) stream_->cut();
  if (asked_) {
    fail("cut by the client");
  } else {
    close();
  }
}

void Connection::connect() {
  if (stream_) stream_->close();
  stream_ = std::make_shared<Stream>(loop_, credentials_.tls);
  stream_->connect(
      address_, [self = shared_from_this(), this, round = round_](const Status& connected) {
        if (round != round_) return;
        if (!connected.ok()) return fail(connected.error().message);
        const std::string& token = credentials_.token;
        std::string authentication = token.empty() ? "" : protocol_.authentication(token);
        auth_pending_ = !authentication.empty();
        send(std::move(authentication));
      });
}

void Connection::send(std::string text) {
  const auto& requests = asked_->requests;
  const bool first = sent_ == 0;
  do {
    text += protocol_.request(requests[sent_++], address_, credentials_.token);
  } while (sent_ < requests.size() && requests[sent_].pause == Clock::duration(0));
  stream_->write(text);
  if (first) receive();
  if (sent_ == requests.size()) return;
  pause_.expires_after(requests[sent_].pause);
  pause_.async_wait([self = shared_from_this(), this, round = round_](std::error_code error) {
    if (!error && round == round_) send();
  });
}

void Connection::receive() {
  stream_->read([self = shared_from_this(), this, round = round_](const Status& received) {
    if (round != round_) return;
    if (!received.ok()) return fail(received.error().message);
    take_answers();
  });
}

void Connection::take_answers() {
  const std::uint64_t round = round_;
  while (take_auth_reply() && take_answer()) {
  }
  if (round == round_) receive();
}

/// Consumes the reply to AUTH if it is OK. An error such as CLUSTERDOWN stays in the buffer and
/// counts as the answer to the first request, which would get the same error.
bool Connection::take_auth_reply() {
  if (!auth_pending_) return true;
  const std::string_view begin = stream_->received().substr(0, kAuthAccepted.size());
  if (begin.size() < kAuthAccepted.size() && kAuthAccepted.starts_with(begin)) return false;
  auth_pending_ = false;
  if (begin == kAuthAccepted) stream_->take(begin.size());
  return true;
}

bool Connection::take_answer() {
  const std::string_view received = stream_->received();
  if (received.empty()) return false;
  const auto refuse = [this](const std::string& why) {
    end(Failure::kMalformed, why);
    return false;
  };
  if (answered_ == sent_) return refuse("an answer before its request");
  std::string_view rest = received;
  Answer answer;
  const client::Parsed parsed = protocol_.take_answer(asked_->requests[answered_], rest, answer);
  if (parsed == client::Parsed::kNeedMore) return false;
  if (parsed == client::Parsed::kMalformed) {
    return refuse("no answer begins with " + check_detail::quoted(received.substr(0, 80)));
  }
  stream_->take(received.size() - rest.size());
  if (answered_ + 1 == asked_->requests.size()) {
    if (!rest.empty()) return refuse("more answers than requests");
    complete(answer);
    return false;
  }
  const std::uint64_t round = round_;
  // Copy the callback, because calling it may reset `asked_`, which contains the original.
  const auto answered = asked_->answered;
  answered(answered_++, answer);
  if (round != round_) return false;
  if (!answer.close) return true;
  fail("the node closed the connection");
  return false;
}

void Connection::complete(const Answer& answer) {
  ++round_;
  timer_.cancel();
  sent_ = 0;
  const auto answered = std::move(asked_->answered);
  asked_.reset();
  if (answer.close) stream_->close();
  answered(answered_, answer);
}

void Connection::fail(const std::string& why) {
  const bool garbled = stream_ && stream_->is_tls_fault();
  end(garbled ? Failure::kMalformed : sent_ > 0 ? Failure::kBroken : Failure::kNotSent, why);
}

void Connection::end(Failure failure, const std::string& why) {
  const auto failed = std::move(asked_->failed);
  close();
  failed(failure, why);
}

}  // namespace ticketd::jepsen
