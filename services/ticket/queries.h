// Answers reads of sequences on one member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "services/service.h"
#include "services/ticket/command.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"

namespace ticketd::ticket {

using QueryDone = std::function<void(QueryAnswer)>;

/// A linearizable query waits until this member has confirmed that it still leads. Stale queries
/// need no confirmation. Queries that are long, or whose records are not cached, are processed in
/// several steps, after the others.
///
/// A query may also wait until its sequence reaches a given number. Such a query begins with a
/// normal read. If the number has not been issued yet, the query waits until this member applies
/// the entry that issues the number. The member need not still be the leader then. The result is
/// linearizable, because it was true at some time after the query began.
class Queries {
 public:
  /// Maximum number of pending queries, and maximum total size of the sequence names in them.
  static constexpr std::size_t kMaxWaiting = 65'536;
  static constexpr std::size_t kMaxBytes = 64 << 20;
  /// Maximum number of queries that wait for a sequence to reach a number. Less than kMaxWaiting,
  /// to leave room for ordinary reads.
  static constexpr std::size_t kMaxAwaiting = kMaxWaiting / 2;

  explicit Queries(services::Host& host) : host_(host) {}

  /// Linearizable read. Call this at the leader. Answers within `timeout`.
  void read(Query query, raft::Micros timeout, QueryDone done);
  /// Answers from the current records of this member.
  void read_stale(Query query, QueryDone done);
  /// Answers once this member has applied index `not_before` and the sequence has reached
  /// `read.at_least`. If that has not happened by `deadline`, answers Refusal.
  void await(const Read& read, raft::Index not_before, raft::Time deadline, QueryDone done);

  /// Call this after an entry with these changes has been applied.
  void note_changes(const Batch& batch);
  void note_all_changed();
  /// Answers the queries that were waiting for the changes passed to note_changes().
  void answer_changed();

  void refuse_awaiting();
  std::optional<raft::Time> next_expiry() const;
  void expire(raft::Time now);
  /// Refuses all queries.
  void close();

  void check_invariants() const;
  bool holds_nothing() const { return all_.empty() && bytes_ == 0 && awaited_ == 0 && !caching_; }

 private:
  struct Pending;
  using Shared = std::shared_ptr<Pending>;
  using ByDeadline = std::multimap<raft::Time, Shared>;
  using List = std::list<Shared>;
  /// Queries that wait for a number, by sequence and number.
  using Awaiting = std::multimap<std::pair<std::string, std::uint64_t>, Shared>;
  struct Pending {
    Query query;     // empty once the query has been answered
    QueryDone done;  // null once the query has been answered
    ByDeadline::iterator place;
    std::size_t bytes = 0;
    /// The list that contains this query in addition to all_, or null.
    List* list = nullptr;
    List::iterator place_in_list;
    /// For a lookup: how many of its sequences are already cached or being loaded.
    std::size_t cached = 0;
    /// For a lookup of one sequence: the query waits until the sequence's last number has reached
    /// this value.
    std::optional<std::uint64_t> at_least;
    /// The query is answered only when this member has applied the entry at this index.
    raft::Index not_before;
    /// The query's entry in awaiting_. Set only while the query waits for its sequence to reach
    /// `at_least`.
    std::optional<Awaiting::iterator> awaits;
  };

  bool has_room_for(const Query& query) const;
  Shared add(Query query, raft::Micros timeout, QueryDone done);
  static void put_into(List& list, const Shared& pending);
  void take_out(Pending& pending);
  void look_up(const Shared& pending);
  bool is_small_and_cached(const Query& query) const;
  void cache_next();
  std::function<void()> answer_when_cached(std::vector<Shared> queries);
  QueryResult result_of(const Query& query) const;
  void answer_from_records(const Shared& pending);
  void note_changed(Awaiting::iterator first, Awaiting::iterator last);
  void settle(Pending& pending, QueryAnswer answer);

  services::Host& host_;
  /// All queries, at most kMaxWaiting. The other lists contain some of them.
  ByDeadline all_;
  std::size_t bytes_ = 0;
  /// Queries that can be answered once their records are cached.
  List uncached_;
  bool caching_ = false;
  /// awaiting_ holds the queries that wait for a sequence to reach a number. awaited_ is the number
  /// of such queries. It also counts queries that are not in awaiting_ yet, because their first
  /// read is still running.
  Awaiting awaiting_;
  std::size_t awaited_ = 0;
  /// Queries that were waiting for a sequence that has just changed.
  List changed_;
};

}  // namespace ticketd::ticket
