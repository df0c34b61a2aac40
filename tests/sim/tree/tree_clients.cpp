#include "tests/sim/tree/tree_clients.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "replica/replica.h"
#include "tests/sim/simulation.h"
#include "tests/sim/tree/tree_connection.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr std::uint32_t kMinTimeoutMs = 4'000, kMaxTimeoutMs = 10'000;
constexpr Micros kMaxPause = 500'000;
/// Maximum time until a node notices that a client's machine is gone.
constexpr Micros kMaxDetectionDelay = 30'000'000;

}  // namespace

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
  session = attached->session;
  if (!is_current) return;
  require(attached->timeout_ms == std::max(client_here.timeout_ms, kMinTimeoutMs),
          "a client asks for a timeout of ", client_here.timeout_ms, " ms, and gets ",
          attached->timeout_ms);
  client_here.session = attached->session;
  client_here.password = attached->password;
  client_here.timeout_ms = attached->timeout_ms;
  report_contact();
}

void TreeClients::Connection::on_written(const tree::Outcome& outcome) {
  settled = false;
  const TreeAudit::WriteId id{outcome.session, outcome.epoch, ++writes_answered};
  require(!unanswered.empty(), "a client gets more answers than it has sent writes");
  auto& [sent, changes] = unanswered.front();
  all_.answers_.push_back({id, outcome, &process, sent, std::move(changes)});
  unanswered.pop_front();
  report_contact();
  if (!is_closing || !unanswered.empty()) return;
  is_closed = true;
  tree()->leave(*this);
  TreeClients::Client& client_here = all_.clients_[client];
  if (client_here.connection.get() == this) client_here.session = 0;
}

void TreeClients::Connection::on_event(const tree::Event& event, tree::Zxid zxid) {
  watches->received(zxid, event);
  report_contact();
}

/// Like the front end, reads a znode between two operations of an entry.
void TreeClients::Connection::on_operation(const tree::FindNode& find) {
  const std::string path = std::exchange(deferred_read, {});
  if (path.empty() || !reader->is_cached(path) || !reader->is_self_contained(path)) return;
  all_.check_node(*this, path, find(path));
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
        static_cast<std::uint32_t>(random_.between(kMinTimeoutMs - 1'000, kMaxTimeoutMs));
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
    // A request to close the session may take effect after its connection has ended.
    if (client.connection->is_closing) client.session_valid_until = 0;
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
      read(connection);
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
  if (!process.up()) return;
  client.connection = std::make_shared<Connection>(++last_connection_id_, number, process, *this,
                                                   draw_identities());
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

void TreeClients::ping(const std::shared_ptr<Connection>& connection) {
  run_on_node(connection, [](Connection& here, tree::Tree& tree) {
    tree.heard(here);
    here.report_contact();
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

void TreeClients::check_later(const Connection& connection, std::function<void(tree::Zxid)> check) {
  checks_.emplace_back(connection.tree()->zxid(), std::move(check));
}

/// The log must have the client's changes, unless the leader had a reason to refuse them.
void TreeClients::check_write(const Answer& answer) const {
  audit_.answered(answer.id, answer.outcome);
  if (answer.changes.empty() || audit_.changes_of(answer.id) == answer.changes) return;
  const std::vector<tree::Change> refused(answer.changes.size(),
                                          tree::Refuse{tree::Code::kSystemError});
  require(audit_.changes_of(answer.id) == refused, "the log has a write that no client has sent");
  const bool grows = std::ranges::any_of(answer.changes, [](const tree::Change& change) {
    return std::holds_alternative<tree::Create>(change) ||
           std::holds_alternative<tree::SetData>(change) ||
           std::holds_alternative<tree::SetAcl>(change);
  });
  simulation_.refusals.check(*answer.process, "a write of znodes",
                             {grows ? Need::kSpace : Need::kChange}, answer.sent,
                             services::Refusal{services::Reason::kNoSpace, "SystemError"});
}

void TreeClients::check_answers() {
  for (const Answer& answer : std::exchange(answers_, {})) {
    check_write(answer);
    ++writes;
  }
  for (; !checks_.empty() && checks_.front().first <= audit_.model().zxid(); checks_.pop_front()) {
    checks_.front().second(checks_.front().first);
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
