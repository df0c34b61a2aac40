// Compares the tree's outcomes, records and reads with the simulator's model, under random
// operations. Simulated clients send fewer kinds of operations.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "services/tree/execution.h"
#include "services/tree/path.h"
#include "services/tree/reader.h"
#include "tests/seed.h"
#include "tests/services/tree/alone.h"
#include "tests/services/tree/nodes.h"
#include "tests/sim/tree/tree_audit.h"

namespace ticketd::tree {
namespace {

class TreeAndModel : Alone {
 public:
  explicit TreeAndModel(std::uint64_t seed) : random_(seed) {
    nodes_.large_sessions = seed % 2 == 0;
  }

  /// Applies an entry, and compares everything.
  void step() {
    now_ms_ += random_.below(4);
    nodes_.wall_clock_lead_ms = 1'000 + random_.below(8);  // so the wall clock may go backward
    std::vector<Operation> operations(random_.between(1, 3));
    for (Operation& operation : operations) operation = any_operation();
    const bool is_first = nodes_.records.records.empty();
    nodes_.records.uncached_reads = 0;
    const std::vector<Outcome> outcomes = nodes_.apply(operations, now_ms_);
    // Only an earlier change in the same entry can make a change need unforeseen records.
    if (!is_first && operations.size() == 1 && outcomes[0].results.size() <= 1) {
      REQUIRE(nodes_.records.uncached_reads == 0);
    }
    audit_.committed(*nodes_.last, now_ms_ * 1'000);
    paths_ = model_.subtree("/", model_.zxid());
    for (std::size_t i = 0; i < operations.size(); ++i) {
      for (const Event& event : outcomes[i].events) listings_.note(event);
      for (const Verdict& verdict : outcomes[i].results) codes.insert(verdict.code);
      note_connection(operations[i], outcomes[i]);
      const std::string path = any_path();
      model_.compare(path, outcomes[i].zxid, nodes_.last->node_after(i + 1, path));
    }
    std::erase_if(sessions_, [this](const auto& each) { return !audit_.has_session(each.first); });
    compare_all();
  }

  std::set<Code> codes;

 private:
  const services::StateStore& state() const override { return nodes_.state; }
  void cache(std::vector<std::string> keys, std::function<void()> done) override {
    nodes_.records.cached.insert(keys.begin(), keys.end());
    done();
  }

  template <class T>
  T one_of(std::initializer_list<T> values) {
    return values.begin()[random_.below(values.size())];
  }
  template <class Range>
  auto& element_of(Range& range) {
    return *std::next(range.begin(), static_cast<long>(random_.below(range.size())));
  }
  /// Returns an existing path, or one below it. Some names are hashed, or look sequential.
  std::string any_path(bool is_below = false) {
    std::string path = element_of(paths_);
    if (is_reserved_path(path)) path.clear();
    if (!is_below && !path.empty() && random_.chance(7, 8)) return path;
    return path + "/" + one_of<std::string>({"a", "a", numbered("a", 2), std::string(250, 'n')});
  }
  Identity anybody() { return {"digest", one_of({"ann:x", "bob:x"})}; }
  Acl any_acl() {
    if (random_.chance(2, 3)) return {};
    const auto permissions = [this] { return static_cast<std::uint32_t>(random_.below(kAll + 1)); };
    return {{permissions(), anybody()}, {permissions(), {"world", "anyone"}}};
  }
  Change any_change() {
    const std::int32_t version = one_of({-1, -1, -1, 0, 0, 1, 2});
    std::optional<std::string> data;
    const auto size = one_of<std::size_t>({0, 3, kInlineDataMax, kInlineDataMax + 1, 2'000});
    if (random_.chance(5, 6)) data.emplace(size, one_of({'d', 'e', 'f'}));
    switch (random_.below(12)) {
      case 0:
      case 1:
        return Delete{any_path(), version};
      case 2:
      case 3:
      case 4:
        return SetData{any_path(), data, version};
      case 5:
        return SetAcl{any_path(), any_acl(), version};
      case 6:
        return one_of<Change>({Check{any_path(), version}, Check{any_path()}, Refuse{}});
      case 7:
        return Advance{any_path(), random_.below(5)};
      default:
        Create create{any_path(true), data, any_acl()};
        create.kind = random_.chance(1, 3) ? usual_kind_ : Node::Kind(random_.below(4));
        create.sequential = random_.chance(1, 3);
        if (create.kind == Node::Kind::kTtl) create.ttl_ms = random_.between(1, 12);
        return create;
    }
  }
  Operation any_operation() {
    const auto timeout_ms = static_cast<std::uint32_t>(random_.between(1, 9'999));
    if (sessions_.size() < sessions_min_) return Open{std::string(kPasswordBytes, 'p'), timeout_ms};
    const auto almost = [this](std::uint64_t value) { return value + one_of({1U, 0U, 2U}) - 1; };
    const auto usually = [&](std::uint64_t value) {
      return random_.chance(1, 10) ? almost(value) : value;
    };
    auto& [id, own] = element_of(sessions_);
    const std::uint64_t session = usually(id), epoch = usually(own.epoch);
    const std::uint64_t ordinal = std::max<std::uint64_t>(usually(own.ordinal + 1), 1);
    const std::uint64_t choice = random_.below(24);
    if (choice == 0) return Close{session, epoch, one_of<std::uint64_t>({0, ordinal})};
    if (choice == 1) {
      const std::string password(kPasswordBytes, one_of({'p', 'p', 'q'}));
      return Attach{session, password, random_.between(1, 3), timeout_ms};
    }
    if (const std::string& path = element_of(paths_); choice < 7 && !is_reserved_path(path)) {
      return Sweep{path, usually(znode(path).stat.created)};
    }
    own.ordinal = ordinal;
    Write write{session, epoch, ordinal, {anybody()}, {}};
    for (int left = one_of({1, 1, 2, 3}); left > 0; --left) write.changes.push_back(any_change());
    return write;
  }

  const sim::TreeModel::Znode& znode(const std::string& path) const {
    return *model_.find(path, model_.zxid());
  }
  /// A session takes its timeout from its newest connection.
  void note_connection(const Operation& operation, const Outcome& outcome) {
    if (const auto* open = std::get_if<Open>(&operation)) {
      sessions_[outcome.session] = {open->timeout_ms, outcome.epoch};
    }
    const auto* attach = std::get_if<Attach>(&operation);
    if (attach == nullptr || outcome.fate != Outcome::Fate::kDone) return;
    Session& own = sessions_.at(attach->session);
    if (own.epoch != outcome.epoch) own = {attach->timeout_ms, outcome.epoch};
  }
  /// Reads as a client would. Lists stay cached, so later ones depend on the events.
  void compare_family(const std::string& path) {
    Listings::Names names, expected;
    std::optional<std::uint64_t> count;
    std::uint64_t descendants = 0;
    for (const std::string& other : paths_) {
      if (sim::TreeModel::parent_of(other) == path)
        expected.insert(other.substr(other.rfind('/') + 1));
      if (other != path && other.starts_with(path == "/" ? path : path + "/")) ++descendants;
    }
    reader_.children(path, [&](const Found& found) { names = *found.names; });
    reader_.count(path, [&](std::optional<std::uint64_t> told) { count = told; });
    REQUIRE((names == expected && count == descendants));
  }
  void compare_all() {
    std::uint64_t data_bytes = 0, ephemerals = 0;
    for (const std::string& path : paths_) {
      Found found;
      reader_.node(path, [&](const Found& told) { found = told; });
      model_.compare(path, model_.zxid(), found.node);
      REQUIRE((found.data == znode(path).data && found.node->creations == znode(path).next_number));
      data_bytes += found.data.value_or("").size();
      ephemerals += znode(path).stat.owner != 0 ? 1U : 0U;
    }
    const Totals totals = nodes_.totals();
    REQUIRE((totals.nodes == paths_.size() && totals.data_bytes == data_bytes));
    REQUIRE((totals.sessions == sessions_.size() && totals.ephemerals == ephemerals));
    compare_family(element_of(paths_));
    Reader::Ephemerals listed;
    reader_.all_ephemerals([&](const Reader::Ephemerals& told) { listed = told; });
    for (auto& [id, expected] : sessions_) {
      Reader::Paths own;
      reader_.ephemerals(id, [&](std::optional<Reader::Paths> told) { own = told.value(); });
      REQUIRE(own == listed[id]);
      std::ranges::sort(own);
      REQUIRE(own == model_.ephemerals(id, model_.zxid()));
      const Session stored = decode_session(*state().find(session_key(id))).value();
      REQUIRE(stored.timeout_ms == expected.timeout_ms);
      expected.ordinal = stored.ordinal;  // some writes were out of order
    }
    listings_.check_invariants();
    REQUIRE(nodes_.fault() == "");
    REQUIRE(state().position().digest == nodes_.records.digest());
  }

  Random random_;
  const std::uint64_t sessions_min_ = random_.between(1, 3);
  const Node::Kind usual_kind_ = Node::Kind(random_.below(4));
  std::uint64_t now_ms_ = 0;
  Nodes nodes_;
  sim::TreeAudit audit_;
  const sim::TreeModel& model_ = audit_.model();
  std::vector<std::string> paths_;
  std::map<std::uint64_t, Session> sessions_;
  Listings listings_{*this, random_.between(1, 4)};
  Reader reader_{*this, listings_};
};

TEST_CASE("random operations have the same outcomes, events and reads as in a simple model") {
  std::set<Code> codes;
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 60; ++seed) {
    CAPTURE(seed);
    TreeAndModel run(seed);
    for (int entry = 0; entry < 80; ++entry) run.step();
    codes.merge(run.codes);
  }
  CHECK(codes.size() == 9);
}

}  // namespace
}  // namespace ticketd::tree
