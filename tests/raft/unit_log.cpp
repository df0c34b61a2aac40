// Compares Log with a simple model, a plain vector of entries.
#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <limits>
#include <string>

#include "base/random.h"
#include "raft/log.h"
#include "tests/raft/fixture.h"

namespace ticketd::raft {
namespace {

constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();

struct Model {
  SnapshotId compacted;
  Entries entries;  // starts at compacted.index + 1
  ConfigurationAt at_compacted;
  Index cached_first{1};

  Index last() const { return compacted.index + entries.size(); }
  const Entry& at(Index index) const { return entries[index - compacted.index - 1]; }

  std::optional<Term> term_at(Index index) const {
    if (index < compacted.index || index > last()) {
      return std::nullopt;
    }
    return index == compacted.index ? compacted.term : at(index).term;
  }

  Index last_index_not_above(Term term, Index limit) const {
    Index index = std::min(limit, last());
    while (index > compacted.index && *term_at(index) > term) {
      index = index - 1;
    }
    return std::max(index, compacted.index);
  }

  ConfigurationAt configuration_at(Index index) const {
    ConfigurationAt found = at_compacted;
    for (const Entry& entry : entries) {
      if (entry.index <= index && entry.type == EntryType::kConfiguration) {
        found = {entry.index, Configuration::decode(entry.payload.view()).value()};
      }
    }
    return found;
  }
};

Entry random_entry(Random& random, Index index, Term term) {
  if (random.chance(1, 6)) {
    return testing::configuration_entry(index.value, term.value,
                                        testing::voters({1, 2 + random.below(5)}));
  }
  return {index, term, EntryType::kCommand, Payload(std::string(random.below(50), 'x'))};
}

class Pair {
 public:
  explicit Pair(Random& random) : random_(random) {
    if (random_.chance(1, 2)) {
      model_.compacted = {Index(random_.between(1, 20)), Term(random_.between(1, 3))};
      model_.at_compacted = {Index(1), testing::voters({1})};
    }
    model_.cached_first = model_.compacted.index + 1;
    log_.emplace(model_.compacted, std::vector<TermStart>{},
                 std::vector<ConfigurationAt>{model_.at_compacted}, model_.last(), Entries{});
  }

  void change() {
    switch (random_.below(6)) {
      case 0:
        return truncate();
      case 1:
        return compact();
      case 2:
        return evict();
      case 3:
        return reopen();
      default:
        return append();
    }
  }

  void compare() const {
    RC_ASSERT(log_->last_index() == model_.last());
    RC_ASSERT(log_->last_term() == *model_.term_at(model_.last()));
    RC_ASSERT(log_->compacted() == model_.compacted);
    RC_ASSERT(log_->cached_first() == std::min(model_.cached_first, model_.last() + 1));
    RC_ASSERT(log_->configuration() == model_.configuration_at(model_.last()));
    for (Index i(0); i <= model_.last() + 2; ++i) {
      RC_ASSERT(log_->term_at(i) == model_.term_at(i));
      if (i >= model_.compacted.index) {
        RC_ASSERT(log_->configuration_at(i) == model_.configuration_at(i));
      }
      for (Term term(0); term < Term(9); ++term) {
        RC_ASSERT(log_->last_index_not_above(term, i) == model_.last_index_not_above(term, i));
      }
    }
    compare_slices();
  }

 private:
  void compare_slices() const {
    for (Index from = log_->cached_first(); from <= model_.last(); ++from) {
      const Index to = from + random_.below(model_.last() - from + 1);
      const std::size_t max_bytes = random_.chance(1, 3) ? kUnlimited : random_.below(200);
      const Entries slice = log_->slice(from, to, max_bytes);
      RC_ASSERT(!slice.empty());
      std::size_t bytes = 0;
      std::size_t charge = 0;
      for (std::size_t i = 0; i < slice.size(); ++i) {
        RC_ASSERT(slice[i] == model_.at(from + i));
        bytes += slice[i].payload.size();
        charge += slice[i].charge();
      }
      RC_ASSERT((slice.size() == 1 || bytes <= max_bytes));
      const Index end = slice.back().index;
      RC_ASSERT(end <= to);
      RC_ASSERT((end == to || bytes + model_.at(end + 1).payload.size() > max_bytes));
      RC_ASSERT(log_->bytes_between(from - 1, end) == charge);
    }
  }

  void append() {
    Entries added;
    Term term = log_->last_term();
    for (std::uint64_t count = random_.below(5); count > 0; --count) {
      term = term + (random_.chance(1, 4) ? random_.below(3) : 0);
      added.push_back(random_entry(random_, model_.last() + 1, term));
      model_.entries.push_back(added.back());
    }
    log_->append(added);
  }

  void truncate() {
    const Index first = model_.compacted.index + 1 + random_.below(model_.entries.size() + 2);
    log_->truncate_from(first);
    if (first <= model_.last()) {
      model_.entries.resize(first - model_.compacted.index - 1);
      model_.cached_first = std::min(model_.cached_first, first);
    }
  }

  void compact() {
    const Index index = model_.compacted.index + random_.below(model_.entries.size() + 1);
    log_->compact_to(index);
    model_.at_compacted = model_.configuration_at(index);
    const Term term = *model_.term_at(index);
    model_.entries.erase(
        model_.entries.begin(),
        model_.entries.begin() + static_cast<std::ptrdiff_t>(index - model_.compacted.index));
    model_.compacted = {index, term};
    model_.cached_first = std::max(model_.cached_first, index + 1);
  }

  void evict() {
    const Index limit(random_.below(model_.last().value + 2));
    const std::size_t max_bytes = random_.below(300);
    log_->evict(limit, max_bytes);
    while (model_.cached_first <= std::min(limit, model_.last()) && cached_bytes() > max_bytes) {
      ++model_.cached_first;
    }
  }

  std::size_t cached_bytes() const {
    std::size_t bytes = 0;
    for (Index i = model_.cached_first; i <= model_.last(); ++i) {
      bytes += model_.at(i).charge();
    }
    return bytes;
  }

  /// Reconstructs the log as a restart does, with only the newest entries cached.
  void reopen() {
    std::vector<TermStart> starts;
    std::vector<ConfigurationAt> configurations{model_.at_compacted};
    Term term;
    for (const Entry& entry : model_.entries) {
      if (starts.empty() || entry.term != term) {
        starts.push_back({entry.index, entry.term});
        term = entry.term;
      }
      if (entry.type == EntryType::kConfiguration) {
        configurations.push_back(model_.configuration_at(entry.index));
      }
    }
    const std::size_t skipped = random_.below(model_.entries.size() + 1);
    model_.cached_first = model_.compacted.index + 1 + skipped;
    log_.emplace(model_.compacted, starts, configurations, model_.last(),
                 Entries(model_.entries.begin() + static_cast<std::ptrdiff_t>(skipped),
                         model_.entries.end()));
  }

  Random& random_;
  Model model_;
  std::optional<Log> log_;
};

TEST_CASE("the log matches a plain vector of entries after random changes and restarts") {
  CHECK(rc::check([](std::uint64_t seed) {
    Random random(seed);
    Pair pair(random);
    for (int i = 0; i < 30; ++i) {
      pair.change();
      pair.compare();
    }
  }));
}

TEST_CASE("a candidate's log is up to date if its last entry is at least as recent as ours") {
  Log log({}, {{Index(1), Term(2)}}, {}, Index(3), {});
  CHECK(log.is_up_to_date(Index(3), Term(2)));
  CHECK(log.is_up_to_date(Index(4), Term(2)));
  CHECK(log.is_up_to_date(Index(1), Term(3)));
  CHECK(!log.is_up_to_date(Index(2), Term(2)));
  CHECK(!log.is_up_to_date(Index(9), Term(1)));
  CHECK(Log({}, {}, {}, Index(0), {}).is_up_to_date(Index(0), Term(0)));
}

TEST_CASE("matches() can check the term of the last compacted entry, but not of earlier entries") {
  Log log({Index(5), Term(2)}, {}, {{Index(1), {}}}, Index(5), {});
  CHECK(!log.term_at(Index(4)));
  CHECK(!log.matches(Index(4), Term(0)));
  CHECK(!log.matches(Index(5), Term(0)));
  CHECK(log.matches(Index(5), Term(2)));
}

TEST_CASE("a snapshot replaces the whole log") {
  Log log({}, {{Index(1), Term(1)}}, {}, Index(3), testing::entries(1, {1, 1, 1}));
  log.reset({Index(9), Term(4)}, {Index(2), testing::voters({7})});
  CHECK(log.last_index() == Index(9));
  CHECK(log.last_term() == Term(4));
  CHECK(log.cached_first() == Index(10));
  CHECK(!log.term_at(Index(3)));
  CHECK(log.configuration().configuration == testing::voters({7}));
}

TEST_CASE("opening a log aborts if the restored parts contradict each other") {
  using testing::aborts;
  const auto opens = [](SnapshotId compacted, std::vector<TermStart> starts, std::uint64_t last,
                        Entries cached) {
    return !aborts([&] { Log(compacted, starts, {}, Index(last), cached); });
  };
  CHECK(opens({}, {{Index(1), Term(1)}}, 2, testing::entries(2, {1})));
  CHECK(!opens({}, {}, 2, {}));
  CHECK(!opens({}, {{Index(2), Term(1)}}, 2, {}));
  CHECK(!opens({}, {{Index(1), Term(1)}, {Index(3), Term(2)}}, 2, {}));
  CHECK(!opens({}, {{Index(1), Term(2)}, {Index(2), Term(1)}}, 2, {}));
  CHECK(!opens({Index(5), Term(3)}, {{Index(6), Term(2)}}, 6, {}));
  CHECK(!opens({}, {{Index(1), Term(1)}}, 2, testing::entries(1, {1})));
  CHECK(!opens({}, {{Index(1), Term(1)}}, 2, testing::entries(2, {2})));
}

}  // namespace
}  // namespace ticketd::raft
