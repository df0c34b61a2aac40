#include "tests/sim/tree/tree_clients.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "replica/replica.h"
#include "services/tree/reader.h"
#include "services/tree/tree.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr std::uint32_t kMinTimeoutMs = 4'000, kMaxTimeoutMs = 10'000;
constexpr std::uint64_t kPaths = 4;
constexpr Micros kMaxPause = 500'000;
/// Maximum time until a node notices that a client's machine is gone.
constexpr Micros kMaxDetectionDelay = 30'000'000;

}  // namespace

/// A node's end of a client's connection. Its callbacks run on that node's event loop.
class TreeClients::Connection final : public tree::Client {
 public:
  Connection(std::uint64_t number, std::uint32_t owner, Process& node, TreeClients& all)
      : tree::Client(number), client(owner), process(node), life(node.life()), all_(all) {}

  void on_attached(const std::optional<tree::Attached>& attached) override;
  void on_written(const tree::Outcome& outcome) override;
  void on_event(const tree::Event& event, tree::Zxid zxid) override;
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
  /// How many writes were sent, and how many were answered.
  std::uint64_t writes_sent = 0, writes_answered = 0;
  /// True if the client has asked to close the session.
  bool is_closing = false;
  Micros began = 0;
  std::optional<tree::Reader> reader;
  /// A watch that has not fired. `modified` identifies the znode's last change before the watch was
  /// set. It is 0 if the znode did not exist.
  struct Watch {
    std::string path;
    tree::Zxid modified = 0;
  };
  std::optional<Watch> watch;

 private:
  TreeClients& all_;
  const tree::Identities identities_;
};

void TreeClients::Connection::on_attached(const std::optional<tree::Attached>& attached) {
  TreeClients::Client& client_here = all_.clients_[client];
  const bool is_current = client_here.connection.get() == this;
  if (!attached) {
    is_closed = true;
    // The session has expired, so the client will open a new one.
    if (is_current) client_here.session = 0;
    return;
  }
  is_attached = true;
  settled = false;
  if (!is_current) return;
  client_here.session = attached->session;
  client_here.password = attached->password;
  client_here.timeout_ms = attached->timeout_ms;
  report_contact();
}

void TreeClients::Connection::on_written(const tree::Outcome& outcome) {
  settled = false;
  const TreeAudit::WriteId id{outcome.session, outcome.epoch, ++writes_answered};
  all_.answers_.push_back({id, outcome});
  report_contact();
  if (!is_closing || writes_answered < writes_sent) return;
  is_closed = true;
  tree()->leave(*this);
  TreeClients::Client& client_here = all_.clients_[client];
  if (client_here.connection.get() == this) client_here.session = 0;
}

void TreeClients::Connection::on_event(const tree::Event& event, tree::Zxid /*zxid*/) {
  const bool is_of_children = event.kind == tree::Event::Kind::kChildrenChanged;
  if (watch && watch->path == event.path && !is_of_children) watch.reset();
  report_contact();
}

TreeClients::TreeClients(Simulation& simulation, unsigned clients, TreeAudit& audit)
    : simulation_(simulation),
      audit_(audit),
      random_(stream(simulation.plan.seed, "clients of the tree")),
      clients_(clients) {}

TreeClients::~TreeClients() = default;

void TreeClients::begin() {
  for (std::uint32_t client = 0; client < clients_.size(); ++client) {
    clients_[client].timeout_ms =
        static_cast<std::uint32_t>(random_.between(kMinTimeoutMs, kMaxTimeoutMs));
    sleep(client, random_.below(kMaxPause));
  }
}

void TreeClients::sleep(std::uint32_t client, Micros span) {
  simulation_.events.after(1 + span, [this, client] { step(client); });
}

Micros TreeClients::longest_session() { return kMaxTimeoutMs * kMillisecond * 3 / 2; }

void TreeClients::stop() {
  is_stopped_ = true;
  for (Client& client : clients_) {
    if (client.connection != nullptr) abandon_connection(client);
  }
}

void TreeClients::process_ended(const Process& process) {
  const auto is_there = [&](const std::shared_ptr<Connection>& connection) {
    return connection != nullptr && &connection->process == &process;
  };
  std::erase_if(abandoned_, is_there);
  for (Client& client : clients_) {
    // The client notices the process's death only if the machine stays up and closes the socket.
    if (is_there(client.connection) && simulation_.knobs.reports_disconnects) {
      client.connection->is_closed = true;
    }
  }
}

// --- Requests ------------------------------------------------------------------------------------

void TreeClients::step(std::uint32_t number) {
  if (is_stopped_) return;
  Client& client = clients_[number];
  const Micros now = simulation_.events.now();
  const Micros timeout = client.timeout_ms * kMillisecond;
  if (client.connection != nullptr && client.connection->is_closed) {
    client.connection.reset();
  } else if (client.connection != nullptr) {
    const Micros since = client.connection->is_attached ? client.session_valid_until
                                                        : client.connection->began + timeout;
    if (now >= since || random_.chance(1, 100)) abandon_connection(client);
  }
  if (client.connection == nullptr) {
    connect(number);
    return sleep(number, random_.below(kMaxPause));
  }
  const std::shared_ptr<Connection> connection = client.connection;
  if (!connection->is_attached) return sleep(number, random_.below(kMaxPause));
  switch (random_.below(5)) {
    case 0:
      random_.chance(1, 2) ? ping(connection) : change_watches(connection);
      break;
    case 1:
      read_and_watch(connection);
      break;
    case 2:
      random_.chance(1, 2) ? list(connection) : count(connection);
      break;
    default:
      write(connection);
  }
  // Real clients send something at least three times per session timeout.
  sleep(number, random_.chance(1, 2) ? random_.below(100 * kMillisecond) : timeout / 3);
}

void TreeClients::connect(std::uint32_t number) {
  Client& client = clients_[number];
  const auto& processes = simulation_.processes();
  Process& process = *processes[random_.below(processes.size())];
  if (!process.up() || process.newest_format() < tree::kSinceLogFormat) return;
  client.connection = std::make_shared<Connection>(++last_connection_id_, number, process, *this);
  client.connection->began = simulation_.events.now();
  run_on_node(client.connection, [this, number](Connection& connection, tree::Tree& tree) {
    const Client& arriving = clients_[number];
    // Like the front end, refuse the client if it has seen a newer state than this node.
    if (arriving.newest_seen > tree.zxid() || !tree.is_serving()) {
      connection.is_closed = true;
      return;
    }
    connection.reader.emplace(tree.host(), tree.listings());
    if (arriving.session == 0) return tree.open(connection, arriving.timeout_ms);
    tree.attach(connection, arriving.session, arriving.password, arriving.timeout_ms);
  });
}

void TreeClients::abandon_connection(Client& client) {
  const std::shared_ptr<Connection> connection = std::exchange(client.connection, nullptr);
  client.session_valid_until = 0;
  if (connection->is_closed) return;
  abandoned_.push_back(connection);
  const bool ends_soon = random_.chance(1, 4);
  simulation_.events.after(random_.below(kMaxDetectionDelay), [this, connection, ends_soon] {
    run_on_node(connection, [ends_soon](Connection& lost, tree::Tree& tree) {
      lost.is_closed = true;
      tree.leave(lost, ends_soon);
    });
    std::erase(abandoned_, connection);
  });
}

template <class Action>
void TreeClients::run_on_node(const std::shared_ptr<Connection>& connection, Action action) {
  if (connection->tree() == nullptr) return;
  connection->process.on_loop([connection, action = std::move(action)] {
    tree::Tree* tree = connection->tree();
    if (tree != nullptr && !connection->is_closed) action(*connection, *tree);
  });
}

void TreeClients::ping(const std::shared_ptr<Connection>& connection) {
  run_on_node(connection, [](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    here.report_contact();
  });
}

std::string TreeClients::draw_path() { return "/node-" + std::to_string(random_.below(kPaths)); }

tree::Change TreeClients::draw_change(Client& client) {
  const std::string path = draw_path();
  const std::string child = path + "/child-" + std::to_string(random_.below(2));
  switch (random_.below(14)) {
    case 0:
      return tree::Delete{path, tree::kAnyVersion};
    case 1:
      return tree::Create{path, "new", {}, tree::Node::Kind::kPersistent, false, 0};
    case 2:
    case 3: {
      const std::string lock = path + "/lock-";
      return tree::Create{lock, "", {}, tree::Node::Kind::kEphemeral, true, 0};
    }
    case 4:
      return tree::Check{path, static_cast<std::int32_t>(random_.below(3))};
    case 5:
      return tree::Create{child, "owned", {}, tree::Node::Kind::kEphemeral, false, 0};
    case 6:
      return tree::Create{child, "kept", {}, tree::Node::Kind::kPersistent, false, 0};
    case 7:
    case 8:
      return tree::Delete{child, tree::kAnyVersion};
    case 9: {
      // Write the largest data that fits into the znode's own record, or one byte more.
      const std::string data(tree::kInlineDataMax + random_.below(2), 'x');
      return tree::SetData{child, data, tree::kAnyVersion};
    }
    case 10: {
      const std::string brief = "/brief-" + std::to_string(random_.below(2 * kPaths));
      const std::uint64_t ttl_ms = random_.between(1, kMaxTtlMs);
      return tree::Create{brief, "brief", {}, tree::Node::Kind::kTtl, false, ttl_ms};
    }
    default:
      return tree::SetData{path, std::to_string(++client.values_written), tree::kAnyVersion};
  }
}

void TreeClients::write(const std::shared_ptr<Connection>& connection) {
  // Several writes may be in flight, and must not overtake each other.
  for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
    std::vector<tree::Change> changes{draw_change(clients_[connection->client])};
    if (random_.chance(1, 4)) changes.push_back(draw_change(clients_[connection->client]));
    const bool closes_session = random_.chance(1, 100);
    run_on_node(connection, [changes, closes_session](Connection& here, tree::Tree& tree) {
      tree.heard(here);
      if (here.is_closing) return;
      ++here.writes_sent;
      here.is_closing = closes_session;
      if (closes_session) return tree.close_session(here);
      require(tree.write(here, changes), "a short write does not fit into a log entry");
    });
    if (closes_session) return;
  }
}

/// Reads a znode and watches it. Later reads must show no change until the watch fires.
void TreeClients::read_and_watch(const std::shared_ptr<Connection>& connection) {
  const std::string drawn = draw_path();
  run_on_node(connection, [connection, drawn](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    if (!here.settled) return;
    const std::string path = here.watch ? here.watch->path : drawn;
    here.reader->node(path, [connection, path](const tree::Found& found) {
      if (connection->is_closed || !connection->settled) return;
      const tree::Zxid modified = found.node ? found.node->modified : 0;
      if (connection->watch && connection->watch->path == path) {
        require(connection->watch->modified == modified, "a client watches ", path, " at zxid ",
                connection->watch->modified, ", but was not notified of the change at zxid ",
                modified);
      } else if (!connection->watch) {
        require(connection->tree()->watches().add(*connection, path, tree::kDataWatch),
                "the node refused one of a few watches");
        connection->watch = {path, modified};
      }
      connection->report_contact();
    });
  });
}

/// Adds or removes watches of any kinds. That must not affect the connection's other watches.
void TreeClients::change_watches(const std::shared_ptr<Connection>& connection) {
  const std::string path = random_.chance(1, 4) ? "/" : draw_path();
  const auto kinds = static_cast<std::uint8_t>(random_.between(1, tree::kAnyWatch));
  const bool adds = random_.chance(1, 2);
  run_on_node(connection, [path, kinds, adds](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    tree::Watches& watches = tree.watches();
    const auto others = static_cast<std::uint8_t>(tree::kAnyWatch & ~kinds);
    const bool had_others = watches.has(here, path, others);
    if (adds) {
      require(watches.add(here, path, kinds), "the node refused one of a few watches");
    } else {
      watches.remove(here, path, kinds);
      if (here.watch && here.watch->path == path && (kinds & tree::kDataWatch) != 0) {
        here.watch.reset();
      }
    }
    require(watches.has(here, path, kinds) == adds && watches.has(here, path, others) == had_others,
            "the wrong watches on ", path, " were added or removed");
    watches.check_invariants();
    here.report_contact();
  });
}

/// Lists the children of a znode, and compares the result with a direct scan of the records. This
/// tests the node's cached list, which is built page by page and updated incrementally.
void TreeClients::list(const std::shared_ptr<Connection>& connection) {
  const std::string path = random_.chance(1, 4) ? "/" : draw_path();
  run_on_node(connection, [path](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    here.reader->children(path, [&here, &tree, path](const tree::Found& found) {
      if (here.is_closed) return;
      const services::Range all{tree::children_prefix(path), "",
                                std::numeric_limits<std::size_t>::max()};
      tree::Listings::Names expected;
      for (const services::Record& record : tree.state().list(all)) {
        expected.insert(tree::child_name(record, all.prefix));
      }
      require(found.names != nullptr && *found.names == expected,
              "the node lists the wrong children for ", path, " (expected ", expected.size(),
              " children)");
    });
  });
}

/// Counts all znodes, and all ephemeral ones. The node reads them page by page, so a result is
/// exact only if nothing has changed in the meantime.
void TreeClients::count(const std::shared_ptr<Connection>& connection) {
  run_on_node(connection, [](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    const tree::Totals totals = tree.totals();
    const auto compare = [&here, &tree, totals](std::uint64_t counted, std::uint64_t expected) {
      require(here.is_closed || tree.zxid() != totals.zxid || counted == expected,
              "a client counts ", counted, " znodes, expected ", expected);
    };
    here.reader->count("/", [compare, totals](std::optional<std::uint64_t> below) {
      compare(1 + below.value_or(0), totals.nodes);
    });
    here.reader->all_ephemerals([compare, totals](const tree::Reader::Ephemerals& by_session) {
      std::uint64_t counted = 0;
      for (const auto& [session, paths] : by_session) counted += paths.size();
      compare(counted, totals.ephemerals);
    });
  });
}

// --- Answers -------------------------------------------------------------------------------------

void TreeClients::on_received(Connection& connection) {
  Client& client = clients_[connection.client];
  if (client.connection.get() != &connection) return;  // an abandoned connection
  const tree::Zxid now = connection.tree()->zxid();
  require(now >= client.newest_seen, "a client sees change ", now, " after ", client.newest_seen);
  client.newest_seen = now;
  client.session_valid_until = simulation_.events.now() + client.timeout_ms * kMillisecond * 2 / 3;
}

void TreeClients::check_answers() {
  for (const Answer& answer : std::exchange(answers_, {})) {
    audit_.answered(answer.id, answer.outcome);
    ++writes;
  }
  for (const std::uint64_t session : audit_.take_expired()) {
    ++expired_sessions;
    for (const Client& client : clients_) {
      const Micros now = simulation_.events.now();
      // take_expired() also returns sessions that their clients have closed. Ignore those sessions.
      const bool relies = client.session == session && client.connection != nullptr &&
                          !client.connection->is_closed && !client.connection->is_closing &&
                          client.session_valid_until > now;
      // With Fault::kClocks, client and cluster disagree on how much time has passed.
      require(!relies || simulation_.plan.faults.has(Fault::kClocks), "session ", session,
              " expired too early: its client considers it valid for another ",
              client.session_valid_until - now, " us");
    }
  }
}

}  // namespace ticketd::sim
