// A ticket service whose answers the test controls.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "services/leader.h"
#include "services/ticket/api.h"

namespace ticketd::ticket::testing {

/// Issues numbers like the real service, but without idempotency keys and limits. The test can
/// replace or delay its answers.
class FakeService : public Api {
 public:
  using LeaderDone = std::function<void(services::Leader)>;
  using ChangeDone = std::function<void(Answer)>;
  using GroupDone = std::function<void(GroupAnswer)>;
  using QueryDone = std::function<void(QueryAnswer)>;

  bool leads() const override { return std::holds_alternative<services::LeaderHere>(leader); }
  void ask(Request&& request, IfFollower if_follower, ChangeDone done) override {
    with_leader(if_follower, done, [this, request = std::move(request), done] {
      changed = request;
      if (hold) return waiting.push_back(done);
      done(answer ? *answer : apply(*changed));
    });
  }
  void ask(std::vector<Request> requests, IfFollower if_follower, GroupDone done) override {
    with_leader(if_follower, done, [this, requests = std::move(requests), done] {
      changed_together = requests;
      if (hold) return group_waiting.push_back(done);
      if (answer_group) return done(*answer_group);
      std::vector<Answer> answers;
      answers.reserve(changed_together.size());
      for (const Request& request : changed_together) answers.push_back(apply(request));
      done(std::move(answers));
    });
  }
  void ask(Read read, IfFollower if_follower, QueryDone done) override {
    const auto look_up = [this, read, done] {
      asked = read;
      if (hold) return queries_waiting.push_back(done);
      done(query_answer ? *query_answer : look(read.query));
    };
    read.stale || read.at_least ? look_up() : with_leader(if_follower, done, look_up);
  }
  /// Looks up the leader for each request that only the leader can answer.
  void find_leader(LeaderDone done) {
    ++leader_questions;
    if (hold_leader) return leader_waiting.push_back(std::move(done));
    done(leader);
  }

  /// Answers all delayed calls, as the real service does when it closes.
  void answer_all() {
    hold_leader = false;
    for (auto& done : std::exchange(leader_waiting, {})) done(services::NoLeader{});
    for (auto& done : std::exchange(waiting, {})) done(Refusal{});
    for (auto& done : std::exchange(group_waiting, {})) done(Refusal{});
    for (auto& done : std::exchange(queries_waiting, {})) done(Refusal{});
  }

  services::Leader leader = services::LeaderHere{};
  bool hold_leader = false;
  /// If true, calls wait until the test answers them. If false, they are answered immediately: with
  /// `answer` if it is set, and with the real result otherwise.
  bool hold = false;
  std::optional<Answer> answer;
  std::optional<GroupAnswer> answer_group;
  std::optional<QueryAnswer> query_answer;
  /// Last number issued by the unnamed sequence (`last`) and by each named one (`sequences`).
  std::uint64_t last = 0;
  std::map<std::string, std::uint64_t> sequences;
  std::size_t forwarded = 0;
  std::size_t leader_questions = 0;
  /// The last request of each kind.
  std::optional<Request> changed;
  std::vector<Request> changed_together;
  std::optional<Read> asked;
  std::vector<LeaderDone> leader_waiting;
  std::vector<ChangeDone> waiting;
  std::vector<GroupDone> group_waiting;
  std::vector<QueryDone> queries_waiting;

 private:
  template <class Done, class GoOn>
  void with_leader(IfFollower if_follower, const Done& done, const GoOn& go_on) {
    find_leader([this, if_follower, done, go_on](const services::Leader& found) {
      const auto* there = std::get_if<services::LeaderThere>(&found);
      const bool here = std::holds_alternative<services::LeaderHere>(found);
      if (!here && (there == nullptr || if_follower == IfFollower::kRefuse)) {
        Refusal refusal{Reason::kNoLeader, "no leader here"};
        if (there != nullptr) refusal.leader = there->addresses;
        return done(std::move(refusal));
      }
      if (!here) ++forwarded;
      go_on();
    });
  }
  Answer apply(const Request& request) {
    const bool unnamed = request.sequence.empty();
    const bool known = unnamed || sequences.contains(request.sequence);
    if ((request.kind == Kind::kRemove || request.kind == Kind::kRead) && !known) {
      return Done{};
    }
    std::uint64_t& number = unnamed ? last : sequences[request.sequence];
    const std::uint64_t before = number;
    if (request.kind == Kind::kRead) return Done{.first = before, .count = 1};
    if (request.kind == Kind::kRemove) {
      sequences.erase(request.sequence);
      return Done{.first = before, .count = 1};
    }
    if (request.kind == Kind::kAdvance) {
      number = request.value;
      return Done{.first = number};
    }
    const std::uint64_t first = known ? before + 1 : 0;
    number = first + (request.times * request.value - 1);
    return Done{.first = first, .count = request.value, .times = request.times};
  }
  QueryResult look(const Query& query) const {
    QueryResult result;
    result.applied_index = 77;
    if (const auto* lookup = std::get_if<Lookup>(&query)) {
      for (const std::string& name : lookup->sequences) {
        const auto at = sequences.find(name);
        result.found.push_back(
            {name, at == sequences.end() ? std::nullopt : std::optional(at->second)});
      }
      return result;
    }
    const auto& listing = std::get<Listing>(query);
    for (const auto& [name, number] : sequences) {
      if (name > listing.after && name.starts_with(listing.prefix)) {
        result.more = result.found.size() == listing.limit;
        if (result.more) {
          break;
        }
        result.found.push_back({name, number});
      }
    }
    return result;
  }
};

}  // namespace ticketd::ticket::testing
