#include "replica/forwarding/duplicate_filter.h"

#include <doctest/doctest.h>

namespace ticketd::replica {
namespace {

using Done = net::ChangeReply;

/// Number of single-request calls that the leader remembers.
constexpr std::uint64_t kRemembered =
    DuplicateFilter::kRemembered / (DuplicateFilter::kCallWeight + 1);

net::CallId call(std::uint64_t asker, std::uint64_t number, std::uint64_t term = 1) {
  return {asker, number, raft::Term(term)};
}

/// Delivers one copy of a forwarded change, and records the reply.
struct Copy {
  Copy(DuplicateFilter& changes, const net::CallId& id, std::size_t requests = 1)
      : is_new(changes.begin({std::vector<ticket::Request>(requests), 0, id},
                             [reply = reply](const net::Reply& answer) { *reply = answer; })) {}
  /// Returns the number that was issued, if any.
  std::optional<std::uint64_t> issued() const {
    const auto* done = *reply ? std::get_if<net::ChangeReply>(&**reply) : nullptr;
    return done != nullptr ? std::optional(done->first) : std::nullopt;
  }
  std::optional<services::Reason> error() const {
    const auto* error = *reply ? std::get_if<net::ErrorReply>(&**reply) : nullptr;
    return error != nullptr ? std::optional(error->code) : std::nullopt;
  }

  std::shared_ptr<std::optional<net::Reply>> reply = std::make_shared<std::optional<net::Reply>>();
  bool is_new;
};

using services::Reason;

TEST_CASE("duplicates of a forwarded change get the same answer as the original") {
  DuplicateFilter changes;
  CHECK(Copy(changes, call(7, 1)).is_new);
  const Copy second(changes, call(7, 1));
  const Copy third(changes, call(7, 1));
  CHECK(Copy(changes, call(8, 1)).is_new);  // same call number, but from another member
  CHECK_FALSE(second.is_new);
  CHECK_FALSE(*second.reply);
  changes.finish(call(7, 1), Done{40, 1});
  CHECK(second.issued() == 40);
  CHECK(third.issued() == 40);
  CHECK(Copy(changes, call(7, 1)).issued() == 40);
  CHECK_FALSE(*Copy(changes, call(8, 1)).reply);
}

TEST_CASE("a refused change is not carried out if it arrives again") {
  DuplicateFilter changes;
  CHECK(Copy(changes, call(7, 1)).is_new);
  changes.finish(call(7, 1), net::ErrorReply{Reason::kBusy, "busy", ""});
  CHECK(Copy(changes, call(7, 1)).error() == Reason::kBusy);
}

TEST_CASE("a change is not carried out again, even if its answer has been forgotten") {
  DuplicateFilter changes;
  for (std::uint64_t number = 1; number <= kRemembered + 1; ++number) {
    CHECK(Copy(changes, call(7, number)).is_new);
    changes.finish(call(7, number), Done{number, 1});
  }
  CHECK(Copy(changes, call(7, 1)).error() == Reason::kUnknown);
  CHECK(Copy(changes, call(7, 2)).issued() == 2);
  changes.finish(call(7, 1), Done{1, 1});  // call 1 is already forgotten, so this has no effect
  CHECK(Copy(changes, call(7, kRemembered + 1)).issued() == kRemembered + 1);
}

TEST_CASE("a leader remembers fewer forwarded calls if each call contains many requests") {
  DuplicateFilter changes;
  const std::uint64_t calls = DuplicateFilter::kRemembered / ticket::kMaxGroup;
  for (std::uint64_t number = 1; number <= calls; ++number) {
    CHECK(Copy(changes, call(7, number), ticket::kMaxGroup).is_new);
    changes.finish(call(7, number), Done{number, 1});
  }
  CHECK(Copy(changes, call(7, 1)).error() == Reason::kUnknown);
  CHECK(Copy(changes, call(7, 2)).issued() == 2);
}

TEST_CASE("forwarded changes may arrive out of order") {
  DuplicateFilter changes;
  CHECK(Copy(changes, call(7, 5)).is_new);
  CHECK(Copy(changes, call(7, 4)).is_new);
  CHECK_FALSE(Copy(changes, call(7, 5)).is_new);
}

TEST_CASE("if too many nodes forward changes, the least recently active one is forgotten") {
  DuplicateFilter changes;
  for (std::uint64_t asker = 1; asker <= DuplicateFilter::kAskersMax + 5; ++asker) {
    CHECK(Copy(changes, call(100, asker)).is_new);
    CHECK(Copy(changes, call(asker, 1)).is_new);
  }
  CHECK_FALSE(Copy(changes, call(100, 1)).is_new);
  CHECK(Copy(changes, call(1, 1)).is_new);
}

TEST_CASE("a call in a new term does not get the answer to a call from an earlier term") {
  DuplicateFilter changes;
  CHECK(Copy(changes, call(7, 1, 1)).is_new);
  const Copy earlier(changes, call(7, 1, 1));
  CHECK(Copy(changes, call(7, 1, 2)).is_new);
  const Copy later(changes, call(7, 1, 2));
  changes.finish(call(7, 1, 1), Done{40, 1});
  CHECK(earlier.issued() == 40);
  CHECK_FALSE(*later.reply);
}

}  // namespace
}  // namespace ticketd::replica
