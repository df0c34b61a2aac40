// Keeps a counter from beginning while a lock has its name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "redis/operations.h"
#include "services/lock/draft.h"
#include "services/ticket/api.h"

namespace ticketd::redis {

/// The ticket service, as a Server with counters uses it. A node that lacks a key in
/// --redis-counters takes `SETNX orders 41872` for a lock. If the counter began at 1 later, it
/// would repeat the application's numbers. So this class refuses a request that would create a
/// counter while a lock of that name is held. The other requests of its group are carried out.
///
/// A request for a counter that is in this node's cache is passed on at once. Others first wait for
/// a few reads, and may be overtaken. A connection that uses counters has only one change running,
/// so it keeps its order. Owned by the Server. Use only on the event loop's thread.
class CounterGuard final : public ticket::Api {
 public:
  /// Calls lock::Locks::transact().
  using Transact = std::function<void(std::function<bool(lock::Draft&)>, lock::Done)>;

  /// The message of the refusal begins with this text.
  static constexpr std::string_view kRefusal = "a lock has the name of the new counter ";

  CounterGuard(ticket::Api& service, Operations& operations, Transact transact, bool allow_delete)
      : service_(service),
        operations_(operations),
        transact_(std::move(transact)),
        allow_delete_(allow_delete) {}

  bool leads() const override { return service_.leads(); }
  void ask(ticket::Request&& request, ticket::IfFollower if_follower,
           std::function<void(ticket::Answer)> done) override;
  void ask(std::vector<ticket::Request> requests, ticket::IfFollower if_follower,
           std::function<void(ticket::GroupAnswer)> done) override;
  void ask(ticket::Read read, ticket::IfFollower if_follower,
           std::function<void(ticket::QueryAnswer)> done) override {
    service_.ask(std::move(read), if_follower, std::move(done));
  }

 private:
  struct Group;
  using Names = std::vector<std::string>;
  using Step = void (CounterGuard::*)(const std::shared_ptr<Group>&, Names);

  static constexpr std::size_t kRememberedCounters = 16'384;

  bool may_create_counter(const ticket::Request& request);

  // Each step drops the names that need no refusal, and passes the rest to the next step.
  void drop_stored_counters(const std::shared_ptr<Group>& group, Names names);
  void drop_free_locks(const std::shared_ptr<Group>& group, Names names);
  void drop_recent_counters(const std::shared_ptr<Group>& group, Names names);
  void block(const std::shared_ptr<Group>& group, Names names);

  void drop_existing(const std::shared_ptr<Group>& group, ticket::Read read, Step next);
  void go_on(const std::shared_ptr<Group>& group, Names names, Step next);
  void carry_out(const std::shared_ptr<Group>& group);

  ticket::Api& service_;
  Operations& operations_;
  const Transact transact_;
  const bool allow_delete_;
  /// The hashes of some counters that exist, each at the index that its low bits give. Saves most
  /// requests two lookups of a record. Stays 0 if counters may be deleted.
  std::vector<std::uint64_t> remembered_ = std::vector<std::uint64_t>(kRememberedCounters);
  Lifetime lifetime_;
};

}  // namespace ticketd::redis
