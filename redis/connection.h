// The Redis protocol of one client connection.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/metrics/requests.h"
#include "net/io/budget.h"
#include "net/io/connection.h"
#include "net/io/protocol.h"
#include "redis/call.h"
#include "redis/dispatcher.h"
#include "redis/parser.h"
#include "redis/pipeline.h"
#include "services/ticket/api.h"

namespace ticketd::redis {

/// Parses commands, starts them in order, and writes their replies in order. Its Dispatcher knows
/// what the commands mean, and turns each one into a reply, a Call or a ticket::Request. Use only
/// on the event loop's thread.
///
/// Commands take effect in the order in which they were sent (see Order). A ticket::Request is
/// ordered like a call, but needs no allocation. A change takes the requests that wait behind it
/// along, reads too, as one group in one log entry. When forwarding to the leader, only one group
/// runs at a time, because separate writes could be reordered when they are retried.
class Connection final : public io::Protocol {
 public:
  /// `connection` owns this object. `server` must stay valid until the connection is closed.
  Connection(io::Connection& connection, Server& server);

  const Dispatcher& dispatcher() const { return dispatcher_; }

  // --- For the dispatcher: each command gets one reply() or one add() ----------------------------
  /// Answers the most recent command. `write` is called to produce the reply.
  template <class Write>
  void reply(Write write);
  void reply_encoded(std::string bytes) { pipeline_.push_written(std::move(bytes)); }
  void reply_error(std::string_view text);
  void add(std::unique_ptr<Call> call);
  /// `input` is the unparsed data that follows the request. May consume repetitions from its start.
  void add(ticket::Request&& request, Shape shape, std::string_view& input);
  /// Starts the commands that need not wait. Otherwise they start after the input has been parsed.
  void start_ready();
  /// From now on, forwards requests to the leader instead of redirecting the client.
  void always_forward() { if_follower_ = ticket::IfFollower::kForward; }

  // --- For calls ---------------------------------------------------------------------------------
  /// Returns false once the connection is closed, and its calls are canceled.
  bool serving() const { return connection_.serving(); }
  /// Requires serving().
  Server& server() const { return server_; }
  ticket::IfFollower if_follower() const { return if_follower_; }
  /// Returns the version of the protocol at the time when the call arrived.
  redis::Protocol protocol_of(const Call& call) { return pipeline_.at(call.place_).protocol; }
  /// Calls `write` to produce the reply, unless the call was canceled. Destroys the call, and
  /// perhaps the connection.
  template <class Write>
  void answer(Call& call, metrics::Outcome outcome, Write write);
  void answer_encoded(Call& call, metrics::Outcome outcome, std::string bytes);
  /// Returns the command that follows `call`, after skipping `between` others. Returns null unless
  /// that command is a call that has not started.
  Call* waiting_after(const Call& call, std::size_t between);
  /// Returns up to `max` waiting calls of the same class that directly follow `call`. `call` then
  /// needs one more answer() for each of them, and only the last one destroys it.
  std::vector<std::unique_ptr<Call>> take_successors(Call& call, std::size_t max);
  /// Calls on_leader() as soon as a leader is known, or when the wait times out. Holds back later
  /// commands until then, because they may depend on the result. Ends a canceled call instead.
  void find_leader(LeaderCall& call);

 private:
  /// Counts a reply that does not go through the pipeline.
  void count_reply(std::string_view bytes);

  // --- io::Protocol ---------------------------------------------------------------------------
  void set_certificate_names(const std::vector<std::string>& names) override {
    dispatcher_.principal().set_certificate_names(names);
  }
  bool is_unauthenticated() override { return dispatcher_.principal().is_unauthenticated(); }
  void take(std::string_view& input) override;
  io::Load load() const override {
    return {pipeline_.size(), pipeline_.held_bytes(), parser_.in_request()};
  }
  void write_ready(std::string& out) override;
  void send_close_reason(io::Reason why) override;
  void release_memory() override {
    parser_.release_memory();
    pipeline_.release_memory();
  }

  Status admit_batch(std::string_view series, std::size_t bytes);

  std::size_t& running(Order order) { return running_[static_cast<std::size_t>(order)]; }
  bool may_start(Order order);
  bool has_to_ask();
  void begin_run(Order order);
  void end_run(Order order);
  void start_call(std::uint64_t place);
  void tell_if_slow(const metrics::Request& counted, std::string_view sequence);

  void take_repeats(ticket::Request& request, std::string_view& input);
  void start_read(std::uint64_t place);
  void start_change(std::uint64_t place);
  ticket::Request take_request(std::uint64_t place);
  void on_group(const std::vector<std::uint64_t>& places, const ticket::GroupAnswer& all);
  void on_done(std::uint64_t place, const ticket::Answer& outcome);

  io::Connection& connection_;
  Server& server_;
  ticket::IfFollower if_follower_;
  io::BudgetShare share_;
  Parser parser_;
  Pipeline pipeline_;
  Dispatcher dispatcher_;
  /// Position in the pipeline of the next command to start. Earlier ones have started already, or
  /// were answered at once.
  std::uint64_t next_to_ask_ = 0;
  /// True while start_ready() runs. Its loop also handles commands that become ready meanwhile.
  bool asking_ = false;
  /// Number of running commands of each Order.
  std::array<std::size_t, static_cast<std::size_t>(Order::kIndependent) + 1> running_{};
};

template <class Write>
void Connection::reply(Write write) {
  if (pipeline_.empty()) {
    std::string& out = connection_.output();
    const std::size_t begin = out.size();
    ReplyWriter writer(out, dispatcher_.session().protocol);
    write(writer);
    return count_reply(std::string_view(out).substr(begin));
  }
  std::string bytes;
  ReplyWriter writer(bytes, dispatcher_.session().protocol);
  write(writer);
  pipeline_.push_written(std::move(bytes));
}

template <class Write>
void Connection::answer(Call& call, metrics::Outcome outcome, Write write) {
  std::string bytes;
  ReplyWriter writer(bytes, protocol_of(call));
  if (serving()) write(writer);
  answer_encoded(call, outcome, std::move(bytes));
}

}  // namespace ticketd::redis
