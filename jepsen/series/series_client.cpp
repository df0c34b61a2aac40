#include "jepsen/series/series_client.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "jepsen/series/protocols.h"

namespace ticketd::jepsen::series {

SeriesClient::SeriesClient(bool uses_redis, std::vector<Address> nodes, Credentials credentials)
    : uses_redis_(uses_redis),
      nodes_(std::move(nodes)),
      credentials_(std::move(credentials)),
      streams_(nodes_.size()) {}

template <class Begin>
Status SeriesClient::wait_for(Stream& stream, Begin begin) {
  constexpr std::chrono::milliseconds kCheckInterval(50);
  std::optional<Status> result;
  begin([&result](const Status& status) { result = status; });
  const char* gave_up = nullptr;
  // The handler refers to `result`, so wait for it even after closing the stream.
  while (!result) {
    loop_.restart();
    loop_.run_one_for(kCheckInterval);
    if (result || (!is_cut_ && Clock::now() < deadline_)) continue;
    gave_up = is_cut_ ? "cut by the client" : "no answer in time";
    stream.close();
  }
  return gave_up == nullptr ? *result : Error{gave_up};
}

template <class Answer, class Use>
Status SeriesClient::receive(Stream& stream, client::Parsed (*take)(std::string_view&, Answer&),
                             Use use) {
  while (true) {
    std::string_view rest = stream.received();
    Answer answer;
    const client::Parsed parsed = take(rest, answer);
    if (parsed == client::Parsed::kWhole) {
      Status used = use(answer);
      stream.take(stream.received().size() - rest.size());
      return used;
    }
    if (parsed == client::Parsed::kMalformed) {
      is_malformed_ = true;
      return Error{"no answer begins with " + check_detail::quoted(rest.substr(0, 80))};
    }
    Status read = wait_for(stream, [&](Stream::Done done) { stream.read(std::move(done)); });
    if (!read) return read;
  }
}

Status SeriesClient::connect(Stream& stream, const Address& node) {
  Status connected =
      wait_for(stream, [&](Stream::Done done) { stream.connect(node, std::move(done)); });
  if (!connected || !uses_redis_ || credentials_.token.empty()) return connected;
  stream.write(client::redis_command({"AUTH", credentials_.token}));
  return receive(stream, client::take_redis_reply, [](const client::RedisReply& reply) {
    return reply.type == '+' ? Status() : Error{std::string(reply.text)};
  });
}

Status SeriesClient::ask(Step& step, Clock::time_point deadline) {
  if (is_cut_.exchange(false)) streams_.assign(nodes_.size(), nullptr);
  deadline_ = deadline;
  is_malformed_ = false;
  const auto node = static_cast<std::size_t>(step.node - 1);
  std::shared_ptr<Stream>& stream = streams_.at(node);
  Status status;
  if (!stream || !stream->is_idle()) {
    stream = std::make_shared<Stream>(loop_, credentials_.tls);
    status = connect(*stream, nodes_[node]);
  }
  step.type = status ? EventType::kInfo : EventType::kFail;
  bool must_close = false;
  const auto use = [&](const auto& answer) {
    if constexpr (requires { answer.close; }) must_close = answer.close;
    Status understood = interpret(answer, step);
    is_malformed_ = !understood;
    return understood;
  };
  if (status && uses_redis_) {
    stream->write(redis_request(step));
    status = receive(*stream, client::take_redis_reply, use);
  } else if (status) {
    stream->write(http_request(step, nodes_[node], credentials_.token));
    status = receive(*stream, client::take_http_answer, use);
  }
  if (!status) step.error = status.error().message;
  const bool is_wrong = is_malformed_ || stream->is_tls_fault();
  if (!status || must_close) stream->close();
  return is_wrong ? status : Status();
}

}  // namespace ticketd::jepsen::series
