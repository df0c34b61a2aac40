// The Redis protocol of one client connection.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics/requests.h"
#include "net/access/principal.h"
#include "net/serve/connection.h"
#include "net/serve/protocol.h"
#include "redis/commands.h"
#include "redis/counters/mistaken_counters.h"
#include "redis/lua/scripts.h"
#include "redis/operations.h"
#include "redis/parser.h"
#include "redis/pipeline.h"
#include "redis/session.h"
#include "redis/transaction.h"
#include "services/lock/draft.h"
#include "services/ticket/api.h"

namespace ticketd::redis {

class Watches;

/// Parses commands, passes them to the service or the node, and writes the replies in order. Use
/// only on the event loop's thread.
///
/// Commands take effect in the order in which they were sent. Consecutive writes run in parallel,
/// and so do consecutive reads. But a read waits for all earlier writes, and a write waits for all
/// earlier reads. Commands of other services run alone, or as a group of the same command (see
/// ServiceCommand). When forwarding to the leader, the connection sends consecutive writes as one
/// group too. Only one group runs at a time, because separate writes could be reordered when they
/// are retried after a change of leader.
class Connection final : public serve::Protocol, private Clients {
 public:
  /// The interface that a connection uses to call its server.
  class Owner {
   public:
    virtual ticket::Api& service() = 0;
    /// See lock::Locks::transact().
    virtual void transact(std::function<bool(lock::Draft&)> attempt, lock::Done done) = 0;
    virtual const ServiceCommands& service_commands() const = 0;
    virtual Scripts& scripts() = 0;
    virtual MistakenCounters& mistaken_counters() = 0;
    virtual Surroundings surroundings() = 0;
    virtual const Options& options() const = 0;
    /// Returns the number of a new connection, starting at 1.
    virtual std::uint64_t count_connection() = 0;
    virtual void count_commands(std::size_t number) = 0;
    virtual metrics::Requests& counted_requests(serve::Transport transport) = 0;
    /// Returns the lines of CLIENT LIST for all open connections, ordered by connection number.
    virtual std::string describe_all() = 0;

   protected:
    ~Owner() = default;
  };

  /// `connection` owns this object. `owner` must stay valid until the connection is closed.
  Connection(serve::Connection& connection, Owner& owner);

  std::uint64_t number() const { return session_.id; }
  /// Returns the line for CLIENT LIST.
  std::string describe() const;

 private:
  // --- serve::Protocol ---------------------------------------------------------------------------
  void set_certificate_names(const std::vector<std::string>& names) override {
    principal_.set_certificate_names(names);
  }
  bool is_unauthenticated() override { return principal_.is_unauthenticated(); }
  void take(std::string_view& input) override;
  serve::Load load() const override {
    return {pipeline_.size(), pipeline_.held_bytes(), parser_.in_request()};
  }
  void write_ready(std::string& out) override {
    ask_next();
    pipeline_.take_ready(out, owner_.counted_requests(connection_.transport()),
                         connection_.batch_time());
  }
  void send_close_reason(serve::Reason why) override;
  void release_memory() override {
    parser_.release_memory();
    pipeline_.release_memory();
  }

  // --- Clients -----------------------------------------------------------------------------------
  std::string own_line() const override { return describe(); }
  std::string all_lines() const override { return owner_.describe_all(); }

  // Starts to handle a request. `input` is the unparsed data that follows it. Identical requests at
  // the start of `input` may be consumed and handled in the same call.
  void begin(Arguments arguments, std::string_view& input);
  void carry_out(const Command& command, Arguments arguments, std::string_view& input);
  void refuse_asked(const Command& command, std::string_view text);
  void count_refused(const Command& command);
  std::optional<access::Refusal> authorize(const Command& command, Arguments arguments);
  void take_repeats(ticket::Request& request, std::string_view& input);
  void reply_at_once(const Command& command, Arguments arguments);
  void quit();
  void end_if_guessing();
  void reset();
  void refuse(std::string_view text);
  void refuse(const Command& command, std::string_view text);

  /// Answers the most recent request. `write` is called to produce the reply.
  template <class Write>
  void reply(Write write);
  void reply_error(std::string_view text);

  // Defined in connection_calls.cpp.
  bool serving() const { return connection_.serving(); }
  void call_begun() { connection_.call_begun(); }
  void call_ended() { connection_.call_ended(); }
  void ask(ParsedCommand&& asked);
  bool has_to_ask();
  void ask_next();
  void hand_over(std::uint64_t place);
  void ask_service(std::uint64_t place, ParsedCommand&& asked);
  void run_calls(std::uint64_t place, ServiceCall first);
  void forward(std::uint64_t place, ticket::Request&& first);
  /// Calls `on_leader` as soon as a leader is known, or when the wait times out.
  template <class OnLeader>
  void find_leader(OnLeader on_leader);
  void on_done(std::uint64_t place, const ticket::Answer& outcome);
  void tell_if_slow(std::uint64_t place);
  void on_found(std::uint64_t place, const ticket::QueryAnswer& outcome);
  /// Answers a read or a group of requests. If it was carried out, calls `write` with the answers
  /// and a ReplyWriter.
  template <class Write>
  void on_group(std::uint64_t place, const ticket::GroupAnswer& outcome, Write write);
  void on_unknown(std::uint64_t place, const services::Unknown& unknown);
  void on_not_done(std::uint64_t place, const services::Refusal& not_done);
  void reply_leader(std::uint64_t place, const services::Leader& leader);
  void make_snapshot();
  Operations::Done on_changed(std::uint64_t place);
  void on_outcome(std::uint64_t place, const Outcome& outcome);
  template <class Write>
  void answer(std::uint64_t place, Write write);

  // Defined in connection_locks.cpp.
  void ask_locks(const Command& command, Arguments arguments);
  void ask_script(const Command& command, Arguments arguments);
  void ask_locks(std::shared_ptr<Transaction> transaction, std::shared_ptr<Watches> watches);
  void ask_locks(const metrics::Operation* operation, LockCall call);
  void transact(std::uint64_t place, const std::shared_ptr<LockCall>& call);
  void run_lock_call(std::uint64_t place, const std::shared_ptr<LockCall>& call);
  void ask_counter(std::uint64_t place, const std::shared_ptr<LockCall>& call, Requests requests);
  void end_lock_call(std::uint64_t place, LockCall& call, metrics::Outcome outcome);

  // Defined in connection_transaction.cpp.
  bool is_queued(const Command& command) const;
  void queue(const Command& command, Arguments arguments);
  void begin_transaction();
  void end_transaction(CommandId id);
  std::optional<access::Refusal> authorize(const Transaction& transaction);
  void on_queued(std::uint64_t place, Transaction& transaction, const services::Leader& leader);
  void discard(std::uint64_t place);
  void execute(std::uint64_t place, const std::shared_ptr<Transaction>& transaction);

  serve::Connection& connection_;
  Owner& owner_;
  /// Whether to forward or redirect ticket requests if another node is the leader. Commands for
  /// counters are never redirected. After the first one, all other requests are forwarded too, so
  /// that they keep their order.
  ticket::IfFollower if_follower_;
  access::Principal principal_;
  Parser parser_;
  Pipeline pipeline_;
  Session session_;
  const std::chrono::steady_clock::time_point opened_ = std::chrono::steady_clock::now();
  /// The open transaction, between MULTI and EXEC. Otherwise null.
  std::shared_ptr<Transaction> transaction_;
  /// Null unless a WATCH is in effect. Pending lock commands share it.
  std::shared_ptr<Watches> watches_;
  /// Position in the pipeline of the next request to pass to the service. Earlier requests have
  /// already been passed on, or do not need the service.
  std::uint64_t next_to_ask_ = 0;
  /// True while ask_next() runs. Its loop also handles requests that are added in the meantime.
  bool asking_ = false;
  /// Number of pending changes, and number of pending reads. Normally one of the two is 0, because
  /// changes and reads never run concurrently. A request that runs alone increments both, in order
  /// to block all later requests.
  std::size_t changes_ = 0;
  std::size_t reads_ = 0;
};

template <class Write>
void Connection::reply(Write write) {
  if (pipeline_.empty()) {
    ReplyWriter writer(connection_.output(), session_.protocol);
    return write(writer);
  }
  std::string bytes;
  ReplyWriter writer(bytes, session_.protocol);
  write(writer);
  pipeline_.push_written(std::move(bytes));
}

template <class Write>
void Connection::answer(std::uint64_t place, Write write) {
  std::string bytes;
  ReplyWriter writer(bytes, pipeline_.protocol(place));
  write(writer);
  pipeline_.answer_written(place, std::move(bytes));
}

template <class Write>
void Connection::on_group(std::uint64_t place, const ticket::GroupAnswer& outcome, Write write) {
  if (serving()) {
    tell_if_slow(place);
    if (const auto* answers = std::get_if<std::vector<ticket::Answer>>(&outcome)) {
      answer(place, [&](ReplyWriter& writer) { write(*answers, writer); });
    } else if (const auto* unknown = std::get_if<services::Unknown>(&outcome)) {
      on_unknown(place, *unknown);
    } else {
      on_not_done(place, std::get<services::Refusal>(outcome));
    }
    ask_next();
  }
  call_ended();
}

}  // namespace ticketd::redis
