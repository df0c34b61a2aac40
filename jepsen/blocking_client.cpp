#include "jepsen/blocking_client.h"

#include <cstddef>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "base/check.h"

namespace ticketd::jepsen {

BlockingClient::BlockingClient(std::vector<Address> nodes, Credentials credentials)
    : nodes_(std::move(nodes)), credentials_(std::move(credentials)), streams_(nodes_.size()) {}

template <class Begin>
Status BlockingClient::wait_for(Stream& stream, Begin begin) {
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
Status BlockingClient::receive(Stream& stream, Parse<Answer> parse, Use use) {
  while (true) {
    std::string_view rest = stream.received();
    Answer answer;
    const client::Parsed parsed = parse(rest, answer);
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

Status BlockingClient::authenticate(Stream& stream) {
  if (credentials_.token.empty()) return {};
  stream.write(client::redis_command({"AUTH", credentials_.token}));
  return receive(stream, client::take_redis_reply, [](const client::RedisReply& reply) {
    return reply.type == '+' ? Status() : Error{std::string(reply.text)};
  });
}

template <class Answer>
Status BlockingClient::ask(Step& step, const std::string& request, Parse<Answer> parse,
                           Interpret<Answer> interpret, Clock::time_point deadline) {
  constexpr bool kIsRedis = std::is_same_v<Answer, client::RedisReply>;
  if (is_cut_.exchange(false)) streams_.assign(nodes_.size(), nullptr);
  deadline_ = deadline;
  is_malformed_ = false;
  const auto node = static_cast<std::size_t>(step.node - 1);
  std::shared_ptr<Stream>& stream = streams_.at(node);
  Status status;
  if (!stream || !stream->is_idle()) {
    stream = std::make_shared<Stream>(loop_, credentials_.tls);
    status = wait_for(*stream,
                      [&](Stream::Done done) { stream->connect(nodes_[node], std::move(done)); });
    if (status && kIsRedis) status = authenticate(*stream);
  }
  step.type = status ? EventType::kInfo : EventType::kFail;
  bool must_close = false;
  if (status) {
    stream->write(request);
    status = receive(*stream, parse, [&](const Answer& answer) {
      if constexpr (!kIsRedis) must_close = answer.close;
      Status understood = interpret(answer, step);
      is_malformed_ = !understood;
      return understood;
    });
  }
  if (!status) step.error = status.error().message;
  const bool is_wrong = is_malformed_ || stream->is_tls_fault();
  if (!status || must_close) stream->close();
  return is_wrong ? status : Status();
}

Status BlockingClient::ask_http(Step& step, const HttpCall& call,
                                Interpret<client::HttpAnswer> interpret,
                                Clock::time_point deadline) {
  const std::string host = to_string(nodes_.at(static_cast<std::size_t>(step.node - 1)));
  const client::HttpRequest request{call.method,        call.target,  host,
                                    credentials_.token, call.headers, call.body};
  return ask(step, to_string(request), client::take_http_answer, interpret, deadline);
}

Status BlockingClient::ask_redis(Step& step, const std::string& command,
                                 Interpret<client::RedisReply> interpret,
                                 Clock::time_point deadline) {
  return ask(step, command, client::take_redis_reply, interpret, deadline);
}

}  // namespace ticketd::jepsen
