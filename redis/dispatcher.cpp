#include "redis/dispatcher.h"

#include <utility>
#include <variant>

#include "base/address.h"
#include "base/text/format.h"
#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/counters/counter_commands.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "redis/transaction.h"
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

Dispatcher::Dispatcher(Connection& connection, io::Connection& client, Server& server)
    : connection_(connection),
      client_(client),
      server_(server),
      principal_(*server.options().guard, client.client().address().to_string()) {
  session_.id = server.count_connection();
}

std::string Dispatcher::own_line() const {
  const auto now = std::chrono::steady_clock::now();
  const asio::ip::tcp::endpoint from = client_.client();
  return formatted(
      "id={} addr={} name={} age={} idle={} flags={} db=0 user=default resp={} lib-name={} "
      "lib-ver={}\n",
      session_.id, to_string(Address{from.address().to_string(), from.port()}), session_.name,
      (now - opened_) / std::chrono::seconds(1), client_.idle_time(now) / std::chrono::seconds(1),
      transaction_ != nullptr ? "x" : "N", session_.protocol == Protocol::kResp3 ? "3" : "2",
      session_.library, session_.library_version);
}

std::string Dispatcher::all_lines() const { return server_.describe_all(); }

void Dispatcher::dispatch(Arguments arguments, std::string_view& input) {
  const Command* command = find_command(arguments.front());
  const bool may_be_http =
      command == nullptr || (command->id == CommandId::kGet && arguments.size() > command->most);
  if (may_be_http && is_http(arguments)) {
    connection_.reply_error("ERR Protocol error: this port does not speak HTTP");
    return client_.end_input();
  }
  if (command == nullptr) return refuse(unknown_command(arguments.front()));
  if (!accepts_count(*command, arguments)) return refuse(kWrongArguments);
  const auto for_keys = command_for_keys(*command, arguments, server_.options().counters);
  if (!for_keys) return refuse(*command, for_keys.error().message);
  command = *for_keys;
  if (const auto refusal = authorize(*command, arguments)) {
    refuse(*command, denied(*refusal));
    return end_if_guessing();
  }
  if (client_.parting() && send_away(*command, arguments)) return;
  // Commands for counters are never redirected. After the first one, all other requests are
  // forwarded too, so that they keep their order.
  if (command->id == CommandId::kOfCounters) connection_.always_forward();
  if (is_queued(*command)) return queue(*command, arguments);
  carry_out(*command, arguments, input);
}

/// Returns a refusal if the client may not use the command, or nullopt if it may.
std::optional<access::Refusal> Dispatcher::authorize(const Command& command, Arguments arguments) {
  const std::optional<access::Permission> id = needed(command, arguments);
  if (!id && is_for_clients(command, arguments)) return principal_.authorize_as_client();
  if (!id) return std::nullopt;
  // --redis-admin is ignored if there is an access file.
  const bool by_option = server_.options().remote_admin && !principal_.has_access_file();
  if (id == access::Permission::kAdmin && by_option) return std::nullopt;
  if (command.id == CommandId::kTicketTimestamp) {
    return principal_.authorize(*id, {.name = "", .is_prefix = true});
  }
  const KeyList keys = keys_of(command, arguments);
  if (keys.empty()) return principal_.authorize(*id);
  for (const std::string_view key : keys) {
    // The permission for a script's counter depends on the command that the script runs.
    if (command.keys == Command::Keys::kCounted && server_.options().counters.contain(key)) {
      if (auto refusal = principal_.authorize_as_client()) return refusal;
      continue;
    }
    if (auto refusal = principal_.authorize(*id, {key})) return refusal;
  }
  return std::nullopt;
}

void Dispatcher::carry_out(const Command& command, Arguments arguments, std::string_view& input) {
  if (command.parse != nullptr) {
    auto asked = command.parse(arguments);
    if (!asked) return refuse(command, asked.error().message);
    if (auto* request = std::get_if<ticket::Request>(&asked->what)) {
      if (!request->key.empty()) request->user = ticket::user_number(principal_.user_name());
      connection_.add(std::move(*request), asked->shape, input);
    } else {
      connection_.add(sequences_call(std::move(*asked)));
    }
  } else if (command.parse_call != nullptr || command.needs == access::Permission::kLock) {
    ParsedCall call = parse_call(command, arguments);
    if (!call) return refuse(command, call.error().message);
    connection_.add(*std::move(call));
  } else if (command.id == CommandId::kTime && server_.awaits_clocks()) {
    connection_.add(time_call());
  } else {
    return reply_at_once(command, arguments);
  }
  // Commands for counters, series and locks start later, so that the rest of the input can join.
  const bool is_grouped = command.id == CommandId::kOfCounters ||
                          command.id == CommandId::kOfSeries || is_lock_command(command);
  if (!is_grouped) connection_.start_ready();
}

ParsedCall Dispatcher::parse_call(const Command& command, Arguments arguments) {
  if (command.parse_call != nullptr) return command.parse_call(arguments, principal_);
  if (command.id == CommandId::kWatch && !watches_) watches_ = std::make_shared<Watches>();
  if (is_lock_command(command)) return lock_call({principal_, watches_}, command, arguments);
  return script_call({principal_, watches_}, command, arguments, server_.scripts());
}

void Dispatcher::start(std::unique_ptr<Call> call) {
  connection_.add(std::move(call));
  connection_.start_ready();
}

void Dispatcher::reply_at_once(const Command& command, Arguments arguments) {
  switch (command.id) {
    case CommandId::kQuit:
      reply_ok();
      return client_.end_input();
    case CommandId::kMulti:
      return begin_transaction();
    case CommandId::kExec:
    case CommandId::kDiscard:
      return end_transaction(command.id);
    case CommandId::kReset:
      return reset();
    case CommandId::kUnwatch:
      watches_ = nullptr;
      return reply_ok();
    case CommandId::kAuth:
      connection_.reply([&](ReplyWriter& writer) { reply_auth(arguments, principal_, writer); });
      return end_if_guessing();
    case CommandId::kHello: {
      std::string bytes;
      reply_hello(arguments, server_, principal_, session_, bytes);
      connection_.reply_encoded(std::move(bytes));
      return end_if_guessing();
    }
    case CommandId::kCluster: {
      std::string bytes;
      ReplyWriter writer(bytes, session_.protocol);
      const auto view = reply_cluster(arguments, server_, writer);
      const auto* asked = std::get_if<ClusterView>(&view);
      knows_cluster_ = knows_cluster_ || asked != nullptr;
      return asked ? start(cluster_view_call(*asked)) : connection_.reply_encoded(std::move(bytes));
    }
    default:
      connection_.reply([&](ReplyWriter& writer) { write_reply(command, arguments, writer); });
  }
}

/// Handles the commands that need nothing from the connection but a reply.
void Dispatcher::write_reply(const Command& command, Arguments arguments, ReplyWriter& writer) {
  switch (command.id) {
    case CommandId::kCounterExpiry:
      return writer.integer(0);
    case CommandId::kPing:
      return reply_ping(arguments, writer);
    case CommandId::kEcho:
      return writer.bulk(arguments[1]);
    case CommandId::kInfo:
      // Every client may use INFO cluster: cluster clients send it first, even before they
      // authenticate, to find out whether the server is part of a cluster.
      static constexpr std::string_view kForEverybody[] = {"INFO", "cluster"};
      if (!principal_.may(access::Permission::kObserve)) arguments = kForEverybody;
      return reply_info(arguments, server_, writer);
    case CommandId::kRole:
      return reply_role(server_.operations().view(), writer);
    case CommandId::kDbSize:
      return reply_dbsize(server_.operations().view(), writer);
    case CommandId::kLatency:
      return reply_latency(arguments, writer);
    case CommandId::kSlowLog:
      return reply_slowlog(arguments, writer);
    case CommandId::kCommand:
      return reply_command(arguments, writer);
    case CommandId::kClient:
      return reply_client(arguments, *this, session_, writer);
    case CommandId::kConfig:
      return reply_config(arguments, server_, writer);
    case CommandId::kScript:
      return server_.scripts().reply_script(arguments, writer);
    case CommandId::kSelect:
      return reply_select(arguments, writer);
    case CommandId::kReadOnly:  // accepted, but reads always go to the leader
    case CommandId::kReadWrite:
      return writer.ok();
    case CommandId::kTime:
      return reply_time(server_.options().wall_clock_ms(), writer);
    default:
      return reply_raft(command.id, server_.operations().view(), writer);
  }
}

void Dispatcher::reply_ok() {
  connection_.reply([](ReplyWriter& writer) { writer.ok(); });
}

/// Resets the connection to its initial state, except for its number.
void Dispatcher::reset() {
  transaction_ = nullptr;
  watches_ = nullptr;
  principal_.forget();
  const std::uint64_t id = session_.id;
  session_ = {};
  session_.id = id;
  connection_.reply([](ReplyWriter& writer) { writer.simple("RESET"); });
}

void Dispatcher::end_if_guessing() {
  if (principal_.has_too_many_wrong_tokens()) client_.end_input();
}

// --- Refusals ------------------------------------------------------------------------------------

/// Replies with an error, and marks an open transaction as failed.
void Dispatcher::refuse(std::string_view text) {
  if (transaction_ != nullptr) transaction_->mark_failed();
  connection_.reply_error(text);
}

/// A client that pipelines its transaction does not see in time that its WATCH was refused.
void Dispatcher::refuse(const Command& command, std::string_view text, metrics::Outcome outcome) {
  const auto now = client_.batch_time();
  server_.requests(client_.transport()).answered({operation_of(command), outcome, now}, now);
  if (command.id == CommandId::kWatch && transaction_ == nullptr) {
    if (!watches_) watches_ = std::make_shared<Watches>();
    watches_->give_up();
  }
  refuse(text);
}

/// Call this while the node shuts down. Sends a cluster client to the leader, because some would
/// otherwise keep asking this node after it is gone. Returns false if this node must serve the
/// command, as for plain clients: they take a redirect for an error.
bool Dispatcher::send_away(const Command& command, Arguments arguments) {
  // The cluster client of go-redis asks for the slots on only one of its connections, so it looks
  // like the plain client. After -READONLY both clients reconnect and repeat the command, and the
  // cluster client reloads the slots. Neither repeats a transaction.
  const bool is_go_redis =
      session_.library.starts_with("go-redis") && transaction_ == nullptr && watches_ == nullptr;
  if (command.keys == Command::Keys::kNone || !(knows_cluster_ || is_go_redis)) return false;
  const NodeView view = server_.operations().view();
  const Member* leader = view.leader == view.self ? nullptr : view.leading();
  if (leader == nullptr) return false;
  const auto address = parse_address(leader->redis);
  if (!address) return false;
  const KeyList keys = keys_of(command, arguments);
  refuse(command,
         knows_cluster_ ? moved_text(key_slot(keys.empty() ? "" : keys.front()), *address)
                        : "READONLY this node is shutting down: connect to another one",
         metrics::Outcome::kRedirected);
  return true;
}

// --- MULTI and EXEC ------------------------------------------------------------------------------

/// Returns true if the command must be queued in an open transaction. That applies to all commands
/// except the ones that end the transaction.
bool Dispatcher::is_queued(const Command& command) const {
  if (transaction_ == nullptr) return false;
  switch (command.id) {
    case CommandId::kExec:
    case CommandId::kDiscard:
    case CommandId::kReset:
    case CommandId::kQuit:
      return false;
    default:
      return true;
  }
}

void Dispatcher::queue(const Command& command, Arguments arguments) {
  if (const auto added = transaction_->add(command, arguments); !added) {
    return connection_.reply_error(added.error().message);
  }
  if (command.parse == nullptr || command.id == CommandId::kOfCounters) {
    return connection_.reply([](ReplyWriter& writer) { writer.simple("QUEUED"); });
  }
  start(queued_call(transaction_, arguments.size() > 1 ? arguments[1] : ""));
}

void Dispatcher::begin_transaction() {
  TransactionLimits limits = server_.options().transaction;
  if (principal_.has_access_file() && principal_.user() == nullptr) {
    // Keep unauthenticated clients from tying up memory with many open transactions.
    limits.commands /= 16;
    limits.bytes /= 16;
  }
  transaction_ =
      std::make_shared<Transaction>(limits, server_.options().wall_clock_ms, watches_ != nullptr);
  reply_ok();
}

void Dispatcher::end_transaction(CommandId id) {
  const std::shared_ptr<Transaction> transaction = std::exchange(transaction_, nullptr);
  if (transaction == nullptr) {
    return connection_.reply_error(id == CommandId::kExec ? "ERR EXEC without MULTI"
                                                          : "ERR DISCARD without MULTI");
  }
  std::shared_ptr<Watches> watches = std::exchange(watches_, nullptr);
  if (id == CommandId::kDiscard) return reply_ok();
  if (transaction->has_failed()) return connection_.reply_error(kExecAborted);
  if (const auto refusal = authorize(*transaction)) {
    connection_.reply_error(denied(*refusal));
    return end_if_guessing();
  }
  if (transaction->uses_locks()) {
    return start(lock_exec_call({principal_, std::move(watches)}, transaction));
  }
  if (transaction->uses_sequences()) {
    transaction->give_keys_to(ticket::user_number(principal_.user_name()));
    return start(exec_call(transaction));
  }
  connection_.reply([&](ReplyWriter& writer) { transaction->reply({}, {}, writer); });
}

/// Checks the permissions again at EXEC, because they may have changed since the commands were
/// queued.
std::optional<access::Refusal> Dispatcher::authorize(const Transaction& transaction) {
  for (const ticket::Request& request : transaction.requests()) {
    if (auto refusal = principal_.authorize(permission_of(request), {request.sequence}))
      return refusal;
  }
  return std::nullopt;
}

}  // namespace ticketd::redis
