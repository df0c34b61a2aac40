// What the commands of one client mean.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/access/principal.h"
#include "net/io/connection.h"
#include "redis/call.h"
#include "redis/commands.h"
#include "redis/session.h"

namespace ticketd::redis {

class Server;
class Transaction;
class Watches;

/// Checks each command, and answers it or hands it to the connection as a Call or a
/// ticket::Request. Never waits. Keeps the state that commands change: the client's identity, its
/// settings, MULTI and WATCH. Owned by the Connection.
class Dispatcher final : public Clients {
 public:
  Dispatcher(Connection& connection, io::Connection& client, Server& server);

  /// `input` is the unparsed data that follows the command (see Connection::add()).
  void dispatch(Arguments arguments, std::string_view& input);
  /// Replies with an error, and counts the command with this outcome.
  void refuse(const Command& command, std::string_view text,
              metrics::Outcome outcome = metrics::Outcome::kRefused);

  const Session& session() const { return session_; }
  access::Principal& principal() { return principal_; }
  std::string own_line() const override;
  std::string all_lines() const override;

 private:
  std::optional<access::Refusal> authorize(const Command& command, Arguments arguments);
  void carry_out(const Command& command, Arguments arguments, std::string_view& input);
  ParsedCall parse_call(const Command& command, Arguments arguments);
  void start(std::unique_ptr<Call> call);
  void reply_at_once(const Command& command, Arguments arguments);
  void write_reply(const Command& command, Arguments arguments, ReplyWriter& writer);
  void reply_ok();
  void reset();
  void end_if_guessing();

  void refuse(std::string_view text);
  bool send_away(const Command& command, Arguments arguments);

  bool is_queued(const Command& command) const;
  void queue(const Command& command, Arguments arguments);
  void begin_transaction();
  void end_transaction(CommandId id);
  std::optional<access::Refusal> authorize(const Transaction& transaction);

  Connection& connection_;
  io::Connection& client_;
  Server& server_;
  access::Principal principal_;
  Session session_;
  const std::chrono::steady_clock::time_point opened_ = std::chrono::steady_clock::now();
  /// True once the client has asked which node has which slots. Such a client follows redirects.
  bool knows_cluster_ = false;
  /// The open transaction, between MULTI and EXEC. Otherwise null.
  std::shared_ptr<Transaction> transaction_;
  /// Null unless a WATCH is in effect. Pending lock commands share it.
  std::shared_ptr<Watches> watches_;
};

}  // namespace ticketd::redis
