// The connection's calls into the service and the node.
#include <algorithm>
#include <any>
#include <utility>
#include <variant>
#include <vector>

#include "redis/connection.h"
#include "redis/replies/replies.h"
#include "services/ticket/answers.h"

namespace ticketd::redis {

void Connection::ask(ParsedCommand&& asked) {
  pipeline_.push(std::move(asked), session_.protocol, connection_.batch_time());
  ask_next();
}

/// Advances next_to_ask_ to the next request for the service. Returns false if there is no such
/// request, or if the request must wait for earlier replies.
[[gnu::flatten]] bool Connection::has_to_ask() {
  next_to_ask_ = std::max(next_to_ask_, pipeline_.begin());
  while (next_to_ask_ < pipeline_.end() && !pipeline_.is_asked(next_to_ask_)) {
    ++next_to_ask_;
  }
  if (next_to_ask_ == pipeline_.end()) return false;
  if (pipeline_.runs_alone(next_to_ask_)) return changes_ == 0 && reads_ == 0;
  if (pipeline_.reads(next_to_ask_)) return changes_ == 0;
  return reads_ == 0 && (changes_ == 0 || if_follower_ == ticket::IfFollower::kRefuse);
}

/// Passes requests to the service until the next one has to wait. Uses a loop instead of recursion,
/// because a call may be answered before it returns.
void Connection::ask_next() {
  if (std::exchange(asking_, true)) return;
  while (serving() && has_to_ask()) hand_over(next_to_ask_);
  asking_ = false;
}

void Connection::hand_over(std::uint64_t place) {
  const bool reads = pipeline_.reads(place);
  ParsedCommand asked = pipeline_.take_asked(place);
  const auto* exec = std::get_if<Exec>(&asked.what);
  if (exec != nullptr && exec->transaction->has_failed()) return discard(place);
  if (const auto* locking = std::get_if<Locking>(&asked.what)) {
    return transact(place, locking->call);
  }
  if (auto* call = std::get_if<ServiceCall>(&asked.what)) return run_calls(place, std::move(*call));
  if (const auto* view = std::get_if<ClusterView>(&asked.what)) {
    return find_leader([this, place, view = *view](const services::Leader&) {
      answer(place, [&](ReplyWriter& writer) {
        reply_cluster_view(view, owner_.surroundings().operations.view(), writer);
      });
    });
  }
  if (const auto* queued = std::get_if<Queued>(&asked.what)) {
    return find_leader(
        [this, place, transaction = queued->transaction](const services::Leader& leader) {
          on_queued(place, *transaction, leader);
        });
  }
  if (std::holds_alternative<AddVoter>(asked.what) ||
      std::holds_alternative<RemoveServer>(asked.what)) {
    return find_leader([this, place, asked = std::move(asked)](const services::Leader& leader) {
      if (!std::holds_alternative<services::LeaderHere>(leader)) return reply_leader(place, leader);
      call_begun();
      ++changes_;
      ask_service(place, ParsedCommand(asked));
    });
  }
  call_begun();
  ++(reads ? reads_ : changes_);
  ask_service(place, std::move(asked));
}

/// Looks up the leader. The lookup counts as both a read and a change, so that all later requests
/// wait for it. They may depend on the result.
template <class OnLeader>
void Connection::find_leader(OnLeader on_leader) {
  call_begun();
  ++reads_;
  ++changes_;
  owner_.surroundings().operations.find_leader(
      [this, on_leader = std::move(on_leader)](const services::Leader& leader) {
        --reads_;
        --changes_;
        if (serving()) {
          on_leader(leader);
          ask_next();
        }
        call_ended();
      });
}

void Connection::ask_service(std::uint64_t place, ParsedCommand&& asked) {
  if (auto* request = std::get_if<ticket::Request>(&asked.what)) {
    if (if_follower_ == ticket::IfFollower::kForward) return forward(place, std::move(*request));
    return owner_.service().ask(
        std::move(*request), if_follower_,
        [this, place](const ticket::Answer& answer) { on_done(place, answer); });
  }
  if (auto* query = std::get_if<ticket::Query>(&asked.what)) {
    return owner_.service().ask(
        ticket::Read{std::move(*query)}, if_follower_,
        [this, place](const ticket::QueryAnswer& answer) { on_found(place, answer); });
  }
  if (auto* requests = std::get_if<Requests>(&asked.what)) {
    return owner_.service().ask(
        std::move(*requests), if_follower_, [this, place](const ticket::GroupAnswer& outcome) {
          --changes_;
          on_group(place, outcome, [&](const auto& answers, ReplyWriter& writer) {
            reply_answers(pipeline_.shape(place), answers, writer);
          });
        });
  }
  if (const auto* exec = std::get_if<Exec>(&asked.what)) {
    return execute(place, exec->transaction);
  }
  Operations& operations = owner_.surroundings().operations;
  if (auto* voter = std::get_if<AddVoter>(&asked.what)) {
    return operations.add_voter(std::move(*voter), on_changed(place));
  }
  operations.remove_server(std::move(std::get<RemoveServer>(asked.what)), on_changed(place));
}

/// Runs `first` and the requests for the same command that follow it. Blocks all later requests.
void Connection::run_calls(std::uint64_t place, ServiceCall first) {
  const ServiceCommand& command = *first.command;
  std::size_t count = 1;
  while (count < command.together_max && pipeline_.is_call_of(command, place + count)) ++count;
  std::vector<std::any> requests;
  requests.reserve(count);
  requests.push_back(std::move(first.request));
  for (std::uint64_t next = place + 1; next < place + count; ++next) {
    requests.push_back(std::get<ServiceCall>(pipeline_.take_asked(next).what).request);
  }
  call_begun();
  ++reads_;
  ++changes_;
  command.run(requests,
              [this, place, count](std::size_t index, metrics::Outcome outcome, const auto& write) {
                if (serving()) {
                  tell_if_slow(place + index);
                  pipeline_.end_as(place + index, outcome);
                  answer(place + index, write);
                }
                if (index + 1 < count) return;
                --reads_;
                --changes_;
                ask_next();
                call_ended();
              });
}

/// Passes `first` and the changes that follow it to the service, as one group.
void Connection::forward(std::uint64_t place, ticket::Request&& first) {
  std::size_t size = first.times;
  std::vector<ticket::Request> group;
  std::vector<std::uint64_t> places;
  for (std::uint64_t next = place + 1; next < pipeline_.end(); ++next) {
    if (!pipeline_.is_asked(next)) continue;
    const ticket::Request* request = pipeline_.change_at(next);
    if (request == nullptr || size + request->times > ticket::kMaxGroup) break;
    size += request->times;
    group.push_back(std::get<ticket::Request>(pipeline_.take_asked(next).what));
    places.push_back(next);
    call_begun();
    ++changes_;
  }
  if (group.empty()) {
    return owner_.service().ask(
        std::move(first), if_follower_,
        [this, place](const ticket::Answer& answer) { on_done(place, answer); });
  }
  group.insert(group.begin(), std::move(first));
  places.insert(places.begin(), place);
  auto answered = [this, places = std::move(places)](const ticket::GroupAnswer& all) {
    for (std::size_t i = 0; i < places.size(); ++i) on_done(places[i], ticket::answer_at(all, i));
  };
  owner_.service().ask(std::move(group), if_follower_, std::move(answered));
}

void Connection::tell_if_slow(std::uint64_t place) {
  serve::SlowRequests* slow = owner_.options().slow_requests;
  if (slow == nullptr || !slow->is_slow(pipeline_.counted(place))) return;
  slow->log({.counted = pipeline_.counted(place),
              .protocol = connection_.transport() == serve::Transport::kTls ? "rediss" : "redis",
              .client = connection_.client().address(),
              .subject = {"sequence", pipeline_.sequence(place)}});
}

void Connection::on_done(std::uint64_t place, const ticket::Answer& outcome) {
  --changes_;
  if (serving()) {
    const metrics::Outcome counted = ticket::outcome_of(outcome);
    if (counted != metrics::Outcome::kRedirected) tell_if_slow(place);
    pipeline_.end_as(place, counted);
    if (const auto* done = std::get_if<ticket::Done>(&outcome)) {
      pipeline_.answer_numbers(place, *done);
    } else if (const auto* unknown = std::get_if<services::Unknown>(&outcome)) {
      on_unknown(place, *unknown);
    } else {
      on_not_done(place, std::get<services::Refusal>(outcome));
    }
    ask_next();
  }
  call_ended();
}

void Connection::on_found(std::uint64_t place, const ticket::QueryAnswer& outcome) {
  --reads_;
  on_group(place, as_group(outcome), [&](const auto& answers, ReplyWriter& writer) {
    reply_answers(pipeline_.shape(place), answers, writer);
  });
}

void Connection::on_unknown(std::uint64_t place, const services::Unknown& unknown) {
  const std::string text = error_text(unknown, is_for_counters(pipeline_.shape(place)));
  pipeline_.end_as(place, metrics::Outcome::kUnknown);
  answer(place, [&](ReplyWriter& writer) { writer.error(text); });
}

void Connection::on_not_done(std::uint64_t place, const services::Refusal& not_done) {
  if (not_done.leader) return reply_leader(place, services::LeaderThere{*not_done.leader});
  pipeline_.end_as(place, ticket::outcome_of(not_done));
  answer(place, [&](ReplyWriter& writer) { reply_not_done(not_done, writer); });
}

void Connection::reply_leader(std::uint64_t place, const services::Leader& leader) {
  const std::uint16_t slot = pipeline_.key_slot(place);
  const bool redirected = std::holds_alternative<services::LeaderThere>(leader);
  pipeline_.end_as(place, redirected ? metrics::Outcome::kRedirected : metrics::Outcome::kNotDone);
  answer(place, [&](ReplyWriter& writer) { reply_elsewhere(leader, slot, writer); });
}

void Connection::make_snapshot() {
  const std::uint64_t place = pipeline_.push_waiting(session_.protocol);
  call_begun();
  owner_.surroundings().operations.make_snapshot(
      [this, place](const Outcome& outcome) { on_outcome(place, outcome); });
}

Operations::Done Connection::on_changed(std::uint64_t place) {
  return [this, place](const Outcome& outcome) {
    --changes_;
    on_outcome(place, outcome);
  };
}

void Connection::on_outcome(std::uint64_t place, const Outcome& outcome) {
  if (serving()) {
    if (outcome.kind == Outcome::Kind::kNoLeader) {
      find_leader([this, place](const services::Leader& leader) { reply_leader(place, leader); });
    } else {
      answer(place, [&](ReplyWriter& writer) { reply_outcome(outcome, writer); });
    }
    ask_next();
  }
  call_ended();
}

}  // namespace ticketd::redis
