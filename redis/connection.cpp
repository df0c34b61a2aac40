#include "redis/connection.h"

#include <utility>
#include <variant>

#include "base/address.h"
#include "base/check.h"
#include "redis/counters/counter_commands.h"
#include "redis/replies/replies.h"
#include "redis/watches.h"

namespace ticketd::redis {

namespace {

/// Returns true for the first lines of an HTTP request. A web page can make a browser send such a
/// request to any port, with a body that looks like Redis commands.
bool is_http(Arguments arguments) {
  return arguments.back().starts_with("HTTP/1.") ||
         equals_ignoring_case(arguments.front(), "POST") ||
         equals_ignoring_case(arguments.front(), "HOST:");
}

}  // namespace

Connection::Connection(serve::Connection& connection, Owner& owner)
    : connection_(connection),
      owner_(owner),
      if_follower_(owner.options().forward || connection.is_unix() ? ticket::IfFollower::kForward
                                                                 : ticket::IfFollower::kRefuse),
      principal_(*owner.options().guard, connection.client().address().to_string()),
      parser_(owner.options().request) {
  session_.id = owner.count_connection();
}

std::string Connection::describe() const {
  const auto now = std::chrono::steady_clock::now();
  const asio::ip::tcp::endpoint from = connection_.client();
  return client_line(session_, {to_string(Address{from.address().to_string(), from.port()}),
                                now - opened_, connection_.idle_time(now), transaction_ != nullptr});
}

void Connection::take(std::string_view& input) {
  const Parsed parsed = parser_.next(input);
  if (const auto* arguments = std::get_if<Arguments>(&parsed)) {
    begin(*arguments, input);
  } else if (const auto* error = std::get_if<ProtocolError>(&parsed)) {
    reply_error("ERR Protocol error: " + error->message);
    connection_.end_input();
  }
}

void Connection::begin(Arguments arguments, std::string_view& input) {
  connection_.note_request();
  owner_.count_commands(1);
  const Command* command = find_command(arguments.front());
  const bool may_be_http =
      command == nullptr || (command->id == CommandId::kGet && arguments.size() > command->most);
  if (may_be_http && is_http(arguments)) {
    reply_error("ERR Protocol error: this port does not speak HTTP");
    return connection_.end_input();
  }
  if (command == nullptr) return refuse(unknown_command(arguments.front()));
  if (!accepts_count(*command, arguments)) return refuse(kWrongArguments);
  const auto for_keys = command_for_keys(*command, arguments, owner_.options().counters);
  if (!for_keys) return refuse(*command, for_keys.error().message);
  command = *for_keys;
  if (const auto refusal = authorize(*command, arguments)) {
    refuse(*command, denied(*refusal));
    return end_if_guessing();
  }
  if (command->id == CommandId::kOfCounters) if_follower_ = ticket::IfFollower::kForward;
  if (command->id == CommandId::kSet) owner_.mistaken_counters().notice(arguments);
  if (is_queued(*command)) {
    return queue(*command, arguments);
  }
  carry_out(*command, arguments, input);
}

void Connection::carry_out(const Command& command, Arguments arguments, std::string_view& input) {
  if (command.parse != nullptr) {
    auto asked = command.parse(arguments);
    if (!asked) return refuse_asked(command, asked.error().message);
    if (auto* request = std::get_if<ticket::Request>(&asked->what)) {
      take_repeats(*request, input);
    }
    if (command.id != CommandId::kOfCounters) return ask(std::move(*asked));
    // write_ready() asks, so that the rest of the input can join the same group.
    pipeline_.push(std::move(*asked), session_.protocol, connection_.batch_time());
    return;
  }
  if (command.id == CommandId::kOfService) {
    const ServiceCommand& of_service = owner_.service_commands().at(command.name);
    auto request = of_service.parse(arguments, principal_);
    if (!request) return refuse_asked(command, request.error().message);
    // write_ready() starts the call, when the rest of the input has been parsed and can join it.
    pipeline_.push({ServiceCall{&of_service, *std::move(request), command.counted}},
                   session_.protocol, connection_.batch_time());
    return;
  }
  if (is_lock_command(command)) return ask_locks(command, arguments);
  if (command.keys == Command::Keys::kCounted) return ask_script(command, arguments);
  reply_at_once(command, arguments);
}

void Connection::refuse_asked(const Command& command, std::string_view text) {
  count_refused(command);
  reply_error(text);
}

void Connection::count_refused(const Command& command) {
  const auto now = connection_.batch_time();
  owner_.counted_requests(connection_.transport())
      .answered({operation_of(command), metrics::Outcome::kRefused, now}, now);
}

/// Returns a refusal if the client may not use the command, or nullopt if it may.
std::optional<access::Refusal> Connection::authorize(const Command& command, Arguments arguments) {
  const std::optional<access::Permission> id = needed(command, arguments);
  if (!id) return is_for_clients(command, arguments) ? principal_.authorize_as_client() : std::nullopt;
  // --redis-admin is ignored if there is an access file.
  const bool by_option = owner_.options().remote_admin && !principal_.has_access_file();
  if (id == access::Permission::kAdmin && by_option) return std::nullopt;
  const KeyList keys = keys_of(command, arguments);
  if (keys.empty()) return principal_.authorize(*id);
  for (const std::string_view key : keys) {
    // The permission for a script's counter depends on the command that the script runs.
    if (command.keys == Command::Keys::kCounted && owner_.options().counters.contain(key)) {
      if (auto refusal = principal_.authorize_as_client()) return refusal;
      continue;
    }
    if (auto refusal = principal_.authorize(*id, {key})) return refusal;
  }
  return std::nullopt;
}

/// Removes repetitions of `request` from the front of `input`, and handles them as one batch.
/// Pipelines usually repeat the same request, so this saves parsing each copy.
void Connection::take_repeats(ticket::Request& request, std::string_view& input) {
  if (!takes_numbers(request.kind)) return;
  if (!request.key.empty()) {
    // Do not batch requests with an idempotency key. Their copies are retries, which must get the
    // same reply as the first request.
    return;
  }
  // Limits::output_bytes need not be checked here, because each reply is only a number.
  const std::size_t room =
      std::min<std::size_t>(connection_.limits().pipeline - pipeline_.size(), ticket::kMaxTimes);
  const std::size_t repeats = parser_.take_repeats(input, room - 1);
  request.times += static_cast<std::uint32_t>(repeats);
  owner_.count_commands(repeats);
}

void Connection::reply_at_once(const Command& command, Arguments arguments) {
  const auto with = [&](auto write) { reply(write); };
  switch (command.id) {
    case CommandId::kRaftSnapshot:
      return make_snapshot();
    case CommandId::kQuit:
      return quit();
    case CommandId::kMulti:
      return begin_transaction();
    case CommandId::kExec:
    case CommandId::kDiscard:
      return end_transaction(command.id);
    case CommandId::kReset:
      return reset();
    case CommandId::kUnwatch:
      watches_ = nullptr;
      return with([](ReplyWriter& writer) { writer.ok(); });
    case CommandId::kCounterExpiry:
      return with([](ReplyWriter& writer) { writer.integer(0); });
    case CommandId::kPing:
      return with([&](ReplyWriter& writer) { reply_ping(arguments, writer); });
    case CommandId::kEcho:
      return with([&](ReplyWriter& writer) { writer.bulk(arguments[1]); });
    case CommandId::kAuth:
      with([&](ReplyWriter& writer) { reply_auth(arguments, principal_, writer); });
      return end_if_guessing();
    case CommandId::kInfo: {
      // Every client may use INFO cluster: cluster clients send it first, even before they
      // authenticate, to find out whether the server is part of a cluster.
      static constexpr std::string_view kForEverybody[] = {"INFO", "cluster"};
      if (!principal_.may(access::Permission::kObserve)) arguments = kForEverybody;
      return with(
          [&](ReplyWriter& writer) { reply_info(arguments, owner_.surroundings(), writer); });
    }
    case CommandId::kRole:
      return with([&](ReplyWriter& writer) {
        reply_role(owner_.surroundings().operations.view(), writer);
      });
    case CommandId::kDbSize:
      return with([&](ReplyWriter& writer) {
        reply_dbsize(owner_.surroundings().operations.view(), writer);
      });
    case CommandId::kLatency:
      return with([&](ReplyWriter& writer) { reply_latency(arguments, writer); });
    case CommandId::kSlowLog:
      return with([&](ReplyWriter& writer) { reply_slowlog(arguments, writer); });
    case CommandId::kCommand:
      return with([&](ReplyWriter& writer) { reply_command(arguments, writer); });
    case CommandId::kClient:
      return with([&](ReplyWriter& writer) { reply_client(arguments, *this, session_, writer); });
    case CommandId::kConfig:
      return with(
          [&](ReplyWriter& writer) { reply_config(arguments, owner_.surroundings(), writer); });
    case CommandId::kScript:
      return with([&](ReplyWriter& writer) { owner_.scripts().reply_script(arguments, writer); });
    case CommandId::kSelect:
      return with([&](ReplyWriter& writer) { reply_select(arguments, writer); });
    case CommandId::kReadOnly:  // accepted, but reads always go to the leader
    case CommandId::kReadWrite:
      return with([](ReplyWriter& writer) { writer.ok(); });
    case CommandId::kTime:
      return with([&](ReplyWriter& writer) { reply_time(writer); });
    case CommandId::kHello: {
      std::string bytes;
      reply_hello(arguments, owner_.surroundings(), principal_, session_, bytes);
      pipeline_.push_written(std::move(bytes));
      return end_if_guessing();
    }
    case CommandId::kCluster: {
      std::string bytes;
      ReplyWriter writer(bytes, session_.protocol);
      const auto view = reply_cluster(arguments, owner_.surroundings(), writer);
      if (const auto* asked = std::get_if<ClusterView>(&view)) return ask(ParsedCommand{*asked});
      return pipeline_.push_written(std::move(bytes));
    }
    default:
      return with([&](ReplyWriter& writer) {
        reply_raft(command.id, owner_.surroundings().operations.view(), writer);
      });
  }
}

void Connection::quit() {
  reply([](ReplyWriter& writer) { writer.ok(); });
  connection_.end_input();
}

void Connection::end_if_guessing() {
  if (principal_.has_too_many_wrong_tokens()) connection_.end_input();
}

/// Resets the connection to its initial state, except for its number.
void Connection::reset() {
  transaction_ = nullptr;
  watches_ = nullptr;
  principal_.forget();
  const std::uint64_t id = session_.id;
  session_ = {};
  session_.id = id;
  reply([](ReplyWriter& writer) { writer.simple("RESET"); });
}

/// Replies with an error, and marks an open transaction as failed.
void Connection::refuse(std::string_view text) {
  if (transaction_ != nullptr) {
    transaction_->mark_failed();
  }
  reply_error(text);
}

/// A client that pipelines its transaction does not see in time that its WATCH was refused.
void Connection::refuse(const Command& command, std::string_view text) {
  count_refused(command);
  if (command.id == CommandId::kWatch && transaction_ == nullptr) {
    if (!watches_) watches_ = std::make_shared<Watches>();
    watches_->give_up();
  }
  refuse(text);
}

void Connection::reply_error(std::string_view text) {
  reply([&](ReplyWriter& writer) { writer.error(text); });
}

void Connection::send_close_reason(serve::Reason why) {
  switch (why) {
    case serve::Reason::kTooSlow:
      return reply_error("ERR Protocol error: the request was not complete after " +
                         std::to_string(connection_.limits().request_time.count()) + " ms");
    case serve::Reason::kCutShort:
      return reply_error("ERR Protocol error: the connection ended in the middle of a request");
    case serve::Reason::kTooManyConnections:
      return reply_error("ERR max number of clients reached");
    case serve::Reason::kNotServing:
      return reply_error(kNoLeader);
    case serve::Reason::kTlsRequired:
      return reply_error("ERR this port requires TLS: use redis-cli --tls");
    case serve::Reason::kTlsUnknown:
      return reply_error("ERR this port does not speak TLS");
  }
}

}  // namespace ticketd::redis
