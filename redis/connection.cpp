#include "redis/connection.h"

#include <algorithm>
#include <functional>
#include <typeinfo>
#include <utility>
#include <variant>

#include "base/text/format.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "services/ticket/answers.h"

namespace ticketd::redis {

Connection::Connection(io::Connection& connection, Server& server)
    : connection_(connection),
      server_(server),
      if_follower_(server.options().forward || connection.is_unix() ? ticket::IfFollower::kForward
                                                                    : ticket::IfFollower::kRefuse),
      share_(server.options().budget),
      parser_(server.options().request, std::bind_front(&Connection::admit_batch, this)),
      dispatcher_(*this, connection, server) {}

void Connection::take(std::string_view& input) {
  const Parsed parsed = parser_.next(input);
  if (const auto* arguments = std::get_if<Arguments>(&parsed)) {
    connection_.note_request();
    server_.count_commands(1);
    dispatcher_.dispatch(*arguments, input);
    if (share_.empty() && arguments->size() <= RequestLimits().arguments) return;
  } else if (const auto* error = std::get_if<ProtocolError>(&parsed)) {
    reply_error("ERR Protocol error: " + error->message);
    connection_.end_input();
  } else if (const auto* refused = std::get_if<RefusedBatch>(&parsed)) {
    dispatcher_.refuse(*find_command(kBatchCommand), refused->reply);
    connection_.end_large_input();
  } else {
    return;
  }
  parser_.release_memory();
  share_.release();
}

Status Connection::admit_batch(std::string_view series, std::size_t bytes) {
  if (const auto refusal = dispatcher_.principal().authorize(access::Permission::kTake, {series})) {
    return Error{denied(*refusal)};
  }
  if (share_.resize(bytes)) return {};
  return Error{error_text(Verdict::kBusy, io::Budget::kUsedUp)};
}

void Connection::write_ready(std::string& out) {
  start_ready();
  pipeline_.take_ready(out, server_.requests(connection_.transport()), connection_.batch_time());
}

void Connection::count_reply(std::string_view bytes) {
  count_if_refusal(bytes, server_.requests(connection_.transport()));
}

void Connection::reply_error(std::string_view text) {
  reply([&](ReplyWriter& writer) { writer.error(text); });
}

void Connection::send_close_reason(io::Reason why) {
  switch (why) {
    case io::Reason::kTooSlow:
      return reply_error(formatted("ERR Protocol error: the request was not complete after {} ms",
                                   connection_.limits().request_time.count()));
    case io::Reason::kCutShort:
      return reply_error("ERR Protocol error: the connection ended in the middle of a request");
    case io::Reason::kTooManyConnections:
      return reply_error("ERR max number of clients reached");
    case io::Reason::kNotServing:
      return reply_error(kNoLeader);
    case io::Reason::kTlsRequired:
      return reply_error("ERR this port requires TLS: use redis-cli --tls");
    case io::Reason::kTlsUnknown:
      return reply_error("ERR this port does not speak TLS");
  }
}

// --- Order ---------------------------------------------------------------------------------------

bool Connection::may_start(Order order) {
  if (running(Order::kAlone) > 0) return false;
  if (order == Order::kRead) return running(Order::kChange) == 0;
  const bool may_overlap = order == Order::kChange && if_follower_ == ticket::IfFollower::kRefuse;
  return running(Order::kRead) == 0 && (running(Order::kChange) == 0 || may_overlap);
}

/// Advances next_to_ask_ to the next command that has not started. Returns false if there is no
/// such command, or if it must wait for earlier replies.
bool Connection::has_to_ask() {
  next_to_ask_ = std::max(next_to_ask_, pipeline_.begin());
  while (next_to_ask_ < pipeline_.end() && !pipeline_.at(next_to_ask_).is_asked()) {
    ++next_to_ask_;
  }
  if (next_to_ask_ == pipeline_.end()) return false;
  return may_start(pipeline_.at(next_to_ask_).order);
}

/// Uses a loop instead of recursion, because a command may be answered while it starts.
void Connection::start_ready() {
  if (std::exchange(asking_, true)) return;
  while (serving() && has_to_ask()) {
    const Pipeline::Slot& slot = pipeline_.at(next_to_ask_);
    if (slot.call != nullptr) {
      start_call(next_to_ask_);
    } else if (slot.order == Order::kRead) {
      start_read(next_to_ask_);
    } else {
      start_change(next_to_ask_);
    }
  }
  asking_ = false;
}

/// Keeps the connection alive, and holds back the commands that `order` excludes, until end_run().
void Connection::begin_run(Order order) {
  connection_.call_begun();
  ++running(order);
}

/// May destroy the connection.
void Connection::end_run(Order order) {
  --running(order);
  start_ready();
  connection_.call_ended();
}

void Connection::tell_if_slow(const metrics::Request& counted, std::string_view sequence) {
  io::SlowRequests* slow = server_.options().slow_requests;
  if (slow == nullptr || !slow->is_slow(counted)) return;
  slow->log({.counted = counted,
             .protocol = connection_.transport() == io::Transport::kTls ? "rediss" : "redis",
             .client = connection_.client().address(),
             .subject = {"sequence", std::string(sequence)}});
}

// --- Calls ---------------------------------------------------------------------------------------

void Connection::add(std::unique_ptr<Call> call) {
  const std::uint64_t place = call->place_ = pipeline_.end();
  pipeline_.push(std::move(call), dispatcher_.session().protocol, connection_.batch_time());
  if (pipeline_.at(place).order == Order::kIndependent) start_call(place);
}

void Connection::start_call(std::uint64_t place) {
  Call& call = *pipeline_.start(place).call;
  begin_run(call.order);
  call.start(*this);
}

Call* Connection::waiting_after(const Call& call, std::size_t between) {
  const std::uint64_t place = call.place_ + between + 1;
  const bool waits = place < pipeline_.end() && pipeline_.at(place).is_asked();
  return waits ? pipeline_.at(place).call.get() : nullptr;
}

std::vector<std::unique_ptr<Call>> Connection::take_successors(Call& call, std::size_t max) {
  const auto is_successor = [&](const Call* other) {
    return other != nullptr && typeid(*other) == typeid(call);
  };
  std::size_t count = 0;
  while (count < max && is_successor(waiting_after(call, count))) ++count;
  std::vector<std::unique_ptr<Call>> successors(count);
  for (std::size_t i = 0; i < count; ++i) {
    successors[i] = std::move(pipeline_.start(call.place_ + i + 1).call);
  }
  // The slot of the last reply owns the call.
  pipeline_.at(call.place_).call.swap(pipeline_.at(call.place_ + count).call);
  return successors;
}

void Connection::find_leader(LeaderCall& call) {
  begin_run(Order::kAlone);
  server_.operations().find_leader([this, &call](const services::Leader& leader) {
    serving() ? call.on_leader(*this, leader) : answer_encoded(call, kNotCounted, "");
    end_run(Order::kAlone);
  });
}

void Connection::answer_encoded(Call& call, metrics::Outcome outcome, std::string bytes) {
  const std::uint64_t place = call.place_++;
  Pipeline::Slot& slot = pipeline_.at(place);
  if (serving()) {
    if (const auto sequence = call.logged_sequence()) tell_if_slow(slot.counted, *sequence);
    pipeline_.answer_written(place, outcome, std::move(bytes));
  }
  if (slot.call == nullptr) return;  // its successors still need answers
  const Order order = call.order;
  slot.call.reset();
  end_run(order);
}

// --- The fast path for tickets -------------------------------------------------------------------

void Connection::add(ticket::Request&& request, Shape shape, std::string_view& input) {
  take_repeats(request, input);
  pipeline_.push(std::move(request), shape, dispatcher_.session().protocol,
                 connection_.batch_time());
}

/// Removes repetitions of `request` from the front of `input`, and handles them as one batch.
/// Pipelines usually repeat the same request, and this doubles their rate.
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
  server_.count_commands(repeats);
}

ticket::Request Connection::take_request(std::uint64_t place) {
  begin_run(pipeline_.at(place).order);
  return pipeline_.take_request(place);
}

void Connection::start_read(std::uint64_t place) {
  ask_together(
      server_.tickets(), {take_request(place)}, if_follower_,
      [this, place](const ticket::GroupAnswer& all) { on_done(place, ticket::answer_at(all, 0)); });
}

void Connection::start_change(std::uint64_t place) {
  ticket::Request first = take_request(place);
  // A group of changes with idempotency keys can be repeated at a new leader. With a read, it could
  // not: the read would then see the changes that follow it.
  const bool takes_reads = first.key.empty();
  std::size_t size = first.times;
  std::vector<ticket::Request> group;
  std::vector<std::uint64_t> places;
  for (std::uint64_t next = place + 1; next < pipeline_.end(); ++next) {
    const Pipeline::Slot& slot = pipeline_.at(next);
    if (!slot.is_asked()) continue;
    if (slot.call != nullptr || size + slot.times > ticket::kMaxGroup) break;
    if (slot.order == Order::kRead && !takes_reads) break;
    size += slot.times;
    group.push_back(take_request(next));
    places.push_back(next);
  }
  if (group.empty()) {
    return server_.tickets().ask(
        std::move(first), if_follower_,
        [this, place](const ticket::Answer& answer) { on_done(place, answer); });
  }
  group.insert(group.begin(), std::move(first));
  places.insert(places.begin(), place);
  server_.tickets().ask(std::move(group), if_follower_,
                        [this, places = std::move(places)](const ticket::GroupAnswer& all) {
                          on_group(places, all);
                        });
}

/// If the group was refused, its reads start again by themselves, since a cluster that refuses
/// changes may still serve them. If its outcome is unknown, they fail, because they could now see
/// the changes that follow them.
void Connection::on_group(const std::vector<std::uint64_t>& places,
                          const ticket::GroupAnswer& all) {
  const auto* unknown = std::get_if<services::Unknown>(&all);
  for (std::size_t i = 0; i < places.size(); ++i) {
    const bool is_read = pipeline_.at(places[i]).order == Order::kRead;
    if (is_read && std::holds_alternative<services::Refusal>(all)) {
      pipeline_.put_read_back(places[i]);
      next_to_ask_ = std::min(next_to_ask_, places[i]);
      end_run(Order::kRead);
    } else if (is_read && unknown != nullptr) {
      on_done(places[i], refusal_of_read(*unknown));
    } else {
      on_done(places[i], ticket::answer_at(all, i));
    }
  }
}

void Connection::on_done(std::uint64_t place, const ticket::Answer& outcome) {
  const Pipeline::Slot& slot = pipeline_.at(place);
  if (serving()) {
    const metrics::Outcome counted = ticket::outcome_of(outcome);
    if (counted != metrics::Outcome::kRedirected) tell_if_slow(slot.counted, slot.text);
    if (const auto* done = std::get_if<ticket::Done>(&outcome)) {
      pipeline_.answer_numbers(place, counted, *done);
    } else {
      std::string bytes;
      ReplyWriter writer(bytes, slot.protocol);
      reply_failure(outcome, slot.shape, slot.text, writer);
      pipeline_.answer_written(place, counted, std::move(bytes));
    }
  }
  end_run(slot.order);
}

}  // namespace ticketd::redis
