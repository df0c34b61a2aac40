#include "tests/sim/tree/tree_request_kinds.h"

#include <utility>

#include "services/tree/tree.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr std::uint32_t kWriterTimeoutMs = 4'000;
/// Writes and syncs have no timeout while the member has contact with the leader. They wait for a
/// hung disk, or for a cluster that accepts no changes, which may last for a whole drill.
constexpr Micros kWriteDurationMax = 120'000'000;
/// The numbers of other clients are below this one.
constexpr std::uint64_t kFirstWriter = std::uint64_t{1} << 62;

}  // namespace

class TreeRequestKinds::SingleWriteClient final : public tree::Client {
 public:
  SingleWriteClient(std::uint64_t number, tree::Tree& tree, std::vector<tree::Change> changes,
                    Calls::Done<std::monostate> done)
      : tree::Client(number), tree_(tree), changes_(std::move(changes)), done_(std::move(done)) {}

  void on_attached(const std::optional<tree::Attached>& attached) override {
    require(attached.has_value(), "a new session has expired at once");
  }
  void on_settled() override {
    if (std::exchange(has_sent_, true)) return;
    require(tree_.write(*this, changes_), "a short write does not fit into a log entry");
    tree_.close_session(*this);
  }
  void on_written(const tree::Outcome& outcome) override {
    if (!done_) return tree_.leave(*this);
    const bool lacks_space = outcome.results.at(0).code == tree::Code::kSystemError;
    finish(lacks_space ? services::Refusal{services::Reason::kNoSpace, "SystemError"} : Response());
  }
  void on_lost(std::string_view why) override { finish(services::Unknown{std::string(why)}); }
  void on_event(const tree::Event& /*event*/, tree::Zxid /*zxid*/) override {}
  void on_contact() override {}
  const tree::Identities& identities() const override { return identities_; }

 private:
  void finish(Response response) {
    if (const auto done = std::exchange(done_, nullptr)) done(std::move(response));
  }

  tree::Tree& tree_;
  const std::vector<tree::Change> changes_;
  Calls::Done<std::monostate> done_;
  const tree::Identities identities_;
  bool has_sent_ = false;
};

TreeRequestKinds::TreeRequestKinds(Simulation& simulation) : simulation_(simulation) {}
TreeRequestKinds::~TreeRequestKinds() = default;

RequestKind TreeRequestKinds::changing(std::string name, Need need,
                                       const std::vector<tree::Change>& changes) {
  const auto ask = [=, this](Process& process, const RequestKind::Done& done) {
    const auto write = [this, &process, changes](const Calls::Done<std::monostate>& reply) {
      auto& tree = process.service<tree::Tree>();
      // Like the front end, accept no client without contact with the leader.
      if (!tree.is_serving()) return reply(services::Refusal{.message = "not serving"});
      clients_.push_back(std::make_unique<SingleWriteClient>(kFirstWriter + clients_.size(), tree,
                                                             changes, reply));
      tree.open(*clients_.back(), kWriterTimeoutMs);
    };
    simulation_.calls.send<std::monostate>(process, name, {need}, kWriteDurationMax, write, done);
  };
  return {std::move(name), need, ask, true};
}

RequestKinds TreeRequestKinds::all() {
  using enum tree::Node::Kind;
  const auto sync = [this](Process& process, const RequestKind::Done& done) {
    const auto ask = [&process](const Calls::Done<std::monostate>& reply) {
      process.service<tree::Tree>().sync([reply](bool is_done) {
        reply(is_done ? Response() : services::Refusal{.message = "not confirmed"});
      });
    };
    simulation_.calls.send<std::monostate>(process, "a sync", {Need::kLeader}, kWriteDurationMax,
                                           ask, done);
  };
  const std::string path = std::string("/") + kExample;
  const tree::SetData write{path, "x", tree::kAnyVersion};
  const tree::Delete deletion{"/gone", tree::kAnyVersion};
  const tree::Check check{path, 0};
  return {
      changing("a create", Need::kSpace, {tree::Create{path, "", {}, kPersistent, false, 0}}),
      changing("an ephemeral create", Need::kSpace,
               {tree::Create{path + "/", "", {}, kEphemeral, true, 0}}),
      changing("a write of data", Need::kSpace, {write}),
      changing("a write of an ACL", Need::kSpace, {tree::SetAcl{path, {}, tree::kAnyVersion}}),
      changing("a create of the znode that is deleted", Need::kSpace,
               {tree::Create{"/gone", "", {}, kPersistent, false, 0}}),
      changing("a deletion of a znode", Need::kChange, {deletion}),
      changing("a check of a version", Need::kChange, {check}),
      changing("a write between a check and a deletion", Need::kSpace, {check, write, deletion}),
      changing("a deletion after a check", Need::kChange, {check, deletion}),
      {"a sync", Need::kLeader, sync}};
}

}  // namespace ticketd::sim
