// The connection of a simulated tree client. Only the files of TreeClients include this header.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "services/tree/reader.h"
#include "services/tree/tree.h"
#include "tests/sim/node/process.h"
#include "tests/sim/tree/tree_clients.h"
#include "tests/sim/tree/watch_model.h"

namespace ticketd::sim {

/// A node's end of a client's connection. Its callbacks run on that node's event loop.
class TreeClients::Connection final : public tree::Client {
 public:
  Connection(std::uint64_t number, std::uint32_t owner, Process& node, TreeClients& all,
             const tree::Identities& identities)
      : tree::Client(number),
        client(owner),
        process(node),
        life(node.life()),
        watches(std::make_shared<WatchModel>(all.audit_.model(), identities)),
        all_(all),
        identities_(identities) {}

  void on_attached(const std::optional<tree::Attached>& attached) override;
  void on_written(const tree::Outcome& outcome) override;
  void on_event(const tree::Event& event, tree::Zxid zxid) override;
  void on_operation(const tree::FindNode& find) override;
  void on_settled() override { settled = true; }
  void on_contact() override { all_.on_received(*this); }
  void on_lost(std::string_view /*why*/) override { is_closed = true; }
  const tree::Identities& identities() const override { return identities_; }

  /// Tells the client that its session is alive. Like the real front end, delays this while the
  /// node has no contact with the leader.
  void report_contact() {
    if (tree()->may_send_to(*this)) all_.on_received(*this);
  }
  /// Returns the tree on the connected node, or nullptr if that node's process has ended.
  tree::Tree* tree() const {
    return process.up() && process.life() == life ? &process.service<tree::Tree>() : nullptr;
  }

  const std::uint32_t client;
  Process& process;
  const std::uint32_t life;
  bool is_attached = false;
  /// True once the node has closed the connection.
  bool is_closed = false;
  /// True while all previous writes are visible to reads.
  bool settled = true;
  std::uint64_t session = 0;
  std::uint64_t writes_answered = 0;
  /// True if the client has asked to close the session.
  bool is_closing = false;
  Micros began = 0;
  std::optional<tree::Reader> reader;
  /// Pending checks share the model, because they may outlive the connection.
  const std::shared_ptr<WatchModel> watches;
  /// The writes that have not been answered, with the times at which they were sent.
  std::deque<std::pair<Micros, std::vector<tree::Change>>> unanswered;
  /// A znode to read right after the session's next operation, or an empty string.
  std::string deferred_read;

 private:
  TreeClients& all_;
  const tree::Identities identities_;
};

template <class Action>
void TreeClients::run_on_node(const std::shared_ptr<Connection>& connection, Action action) {
  if (connection->tree() == nullptr) return;
  connection->process.on_loop([this, connection, action = std::move(action)] {
    tree::Tree* tree = connection->tree();
    if (tree == nullptr || connection->is_closed) return;
    check_events(*connection);
    action(*connection, *tree);
  });
}

}  // namespace ticketd::sim
