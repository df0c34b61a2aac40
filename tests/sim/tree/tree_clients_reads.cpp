// The reads and watches of simulated tree clients. Each result must equal the model at the zxid
// that the node has reached when it answers.
#include <algorithm>
#include <string>
#include <vector>

#include "tests/sim/simulation.h"
#include "tests/sim/tree/tree_connection.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

// --- Watches -------------------------------------------------------------------------------------

void TreeClients::check_events(const Connection& connection) {
  check_later(connection,
              [watches = connection.watches](tree::Zxid zxid) { watches->check_until(zxid); });
}

void TreeClients::add_watch(Connection& connection, const std::string& path, std::uint8_t kinds) {
  require(connection.tree()->watches().add(connection, path, kinds),
          "the node refused one of a few watches");
  check_events(connection);
  check_later(connection,
              [=, watches = connection.watches](tree::Zxid) { watches->add(path, kinds); });
}

void TreeClients::read_and_watch(const std::shared_ptr<Connection>& connection) {
  run_on_node(connection, [this, path = draw_any_path()](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    if (!here.settled) return;
    here.reader->node(path, [this, &here, path](const tree::Found& found) {
      if (here.is_closed || !here.settled) return;
      check_node(here, path, found.node);
      check_later(here, [this, path, data = found.data](tree::Zxid zxid) {
        const TreeModel::Znode* expected = audit_.model().find(path, zxid);
        require(expected == nullptr || data == expected->data, "a client reads the wrong data of ",
                path);
      });
      add_watch(here, path, tree::kDataWatch);
      here.report_contact();
    });
  });
}

/// Adds or removes watches of any kinds. That must not affect the connection's other watches.
void TreeClients::change_watches(const std::shared_ptr<Connection>& connection) {
  const std::string path = random_.chance(1, 4) ? "/" : draw_any_path();
  const auto kinds = static_cast<std::uint8_t>(random_.between(1, tree::kAnyWatch));
  const bool adds = random_.chance(1, 2);
  run_on_node(connection, [this, path, kinds, adds](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    tree::Watches& watches = tree.watches();
    const auto others = static_cast<std::uint8_t>(tree::kAnyWatch & ~kinds);
    const bool had_others = watches.has(here, path, others);
    if (adds) {
      add_watch(here, path, kinds);
    } else {
      watches.remove(here, path, kinds);
      check_later(here,
                  [path, kinds, model = here.watches](tree::Zxid) { model->remove(path, kinds); });
    }
    require(watches.has(here, path, kinds) == adds && watches.has(here, path, others) == had_others,
            "the wrong watches on ", path, " were added or removed");
    watches.check_invariants();
    here.report_contact();
  });
}

// --- Other reads ---------------------------------------------------------------------------------

void TreeClients::check_node(const Connection& connection, const std::string& path,
                             const std::optional<tree::Node>& node) {
  check_later(connection,
              [this, path, node](tree::Zxid zxid) { audit_.model().compare(path, zxid, node); });
}

void TreeClients::read(const std::shared_ptr<Connection>& connection) {
  const std::string path = random_.chance(1, 4)   ? "/"
                           : random_.chance(3, 4) ? draw_path()
                                                  : draw_any_path();
  const std::vector<std::string> paths{draw_any_path(), path};
  run_on_node(connection,
              [this, paths, kind = random_.below(8)](Connection& here, tree::Tree& tree) {
                tree.heard(here);
                switch (kind) {
                  case 0:
                  case 1:
                    return count(here, paths.back());
                  case 2:
                    return read_stats(here, paths);
                  case 3:
                    return read_ephemerals(here);
                  case 4:
                    return sync(here);
                  default:
                    return list(here, paths.back());
                }
              });
}

/// Tests the node's cached list of children, which is built page by page and updated incrementally.
void TreeClients::list(Connection& connection, const std::string& path) {
  connection.reader->children(path, [this, &connection, path](const tree::Found& found) {
    if (connection.is_closed) return;
    require(found.names != nullptr, "the node does not list the few children of ", path);
    check_node(connection, path, found.node);
    check_later(connection, [this, path, names = *found.names](tree::Zxid zxid) {
      tree::Listings::Names expected;
      for (const std::string& below : audit_.model().subtree(path, zxid)) {
        if (TreeModel::parent_of(below) == path)
          expected.insert(below.substr(below.rfind('/') + 1));
      }
      require(names == expected, "the node lists the wrong children for ", path, " (expected ",
              expected.size(), " children)");
    });
    if (found.node) add_watch(connection, path, tree::kChildWatch);
  });
}

/// Counts the descendants of a znode, and all ephemeral znodes. The node reads them page by page,
/// so a result is exact only if nothing has changed in the meantime.
void TreeClients::count(Connection& connection, const std::string& path) {
  const tree::Totals totals = connection.tree()->totals();
  const auto is_exact = [&connection, totals] {
    return !connection.is_closed && connection.tree()->zxid() == totals.zxid;
  };
  connection.reader->count(
      path, [this, &connection, path, is_exact](std::optional<std::uint64_t> below) {
        if (!is_exact()) return;
        check_later(connection, [this, path, counted = below ? 1 + *below : 0](tree::Zxid zxid) {
          const std::size_t expected = audit_.model().subtree(path, zxid).size();
          require(counted == expected, "a client counts ", counted, " znodes in ", path,
                  ", expected ", expected);
        });
      });
  connection.reader->all_ephemerals([is_exact, totals](const tree::Reader::Ephemerals& by_session) {
    std::uint64_t counted = 0;
    for (const auto& [session, paths] : by_session) counted += paths.size();
    require(!is_exact() || counted == totals.ephemerals, "a client counts ", counted,
            " ephemeral znodes, expected ", totals.ephemerals);
  });
}

void TreeClients::read_stats(Connection& connection, const std::vector<std::string>& paths) {
  connection.reader->stats(paths, [this, &connection, paths](const auto& stats) {
    if (connection.is_closed) return;
    check_later(connection, [this, paths, stats](tree::Zxid zxid) {
      for (std::size_t i = 0; i < paths.size(); ++i) {
        const TreeModel::Znode* expected = audit_.model().find(paths[i], zxid);
        require(expected != nullptr ? stats.at(i) == expected->stat : !stats.at(i),
                "a client reads the wrong stat of ", paths[i]);
      }
    });
  });
}

void TreeClients::read_ephemerals(Connection& connection) {
  const std::uint64_t session = connection.session;
  connection.reader->ephemerals(session, [this, &connection, session](const auto& paths) {
    if (connection.is_closed) return;
    check_later(connection, [this, session, paths](tree::Zxid zxid) {
      require(
          paths && std::ranges::is_permutation(*paths, audit_.model().ephemerals(session, zxid)),
          "the node lists the wrong ephemeral znodes for session ", session);
    });
  });
}

void TreeClients::sync(Connection& connection) {
  tree::Tree& tree = *connection.tree();
  tree.sync([&tree, committed = simulation_.oracle.reference.last()](bool is_done) {
    require(!is_done || tree.state().position().index >= committed,
            "a sync ends before its node has applied entry ", committed);
  });
}

}  // namespace ticketd::sim
