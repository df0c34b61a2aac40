#include "zookeeper/server.h"

#include <utility>

#include "base/check.h"
#include "base/log/logger.h"
#include "base/version.h"

namespace ticketd::zookeeper {

namespace {

constexpr std::chrono::seconds kBetweenNotes{1};

}  // namespace

Result<std::unique_ptr<Server>> Server::open(asio::io_context& loop, Options options) {
  auto sockets = listen(loop, {"ZooKeeper", options.host, options.port});
  if (!sockets) return std::move(sockets).error();
  return std::unique_ptr<Server>(new Server(std::move(*sockets), std::move(options)));
}

Server::Server(Sockets sockets, Options options)
    : serve::Server(std::move(sockets), options.limits), options_(std::move(options)) {
  count({&metrics::kRead, &metrics::kWrite});
}

void Server::start(tree::Tree& tree, std::function<Role()> role) {
  ENSURE(tree_ == nullptr);
  tree_ = &tree;
  reader_.emplace(tree.host(), tree.listings());
  role_ = std::move(role);
  serve::Server::start();
}

std::unique_ptr<serve::Protocol> Server::make_protocol(serve::Connection& connection) {
  return std::make_unique<Connection>(connection, *this);
}

void Server::log_close(std::string_view why) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_note_) {
    ++unlogged_closes_;
    return;
  }
  next_note_ = now + kBetweenNotes;
  const std::uint64_t others = std::exchange(unlogged_closes_, 0);
  logger::info("closed the connection of a ZooKeeper client: {}{}", why,
               others == 0 ? ""
                           : " (and " + std::to_string(others) +
                                 " other connections since the last such message)");
}

void Server::answer_word(std::string_view word, std::function<void(std::string)> done) {
  const auto answer = [this, word = std::string(word),
                       done = std::move(done)](const tree::Reader::Ephemerals& ephemerals) {
    Facts found = facts(needs_clients(word), needs_watchers(word));
    found.ephemeral_paths = ephemerals;
    done(zookeeper::answer_word(word, found));
  };
  needs_ephemerals(word) ? reader_->all_ephemerals(answer) : answer({});
}

Facts Server::facts(bool with_clients, bool with_watchers) const {
  Facts facts;
  facts.version = ticketd::version();
  facts.serving = tree_->is_serving();
  facts.role = role_();
  const tree::Totals totals = tree_->totals();
  facts.zxid = tree_->zxid();
  facts.nodes = totals.nodes;
  facts.ephemerals = totals.ephemerals;
  facts.data_bytes = totals.data_bytes;
  facts.sessions = totals.sessions;
  facts.uptime_ms =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(
                                     std::chrono::steady_clock::now() - opened_)
                                     .count());
  facts.watches = tree_->watches().size();
  facts.counters = counters_;
  facts.watched_paths = tree_->watches().paths();
  facts.watching_clients = tree_->watches().clients();
  std::map<std::uint64_t, std::uint64_t> sessions;
  visit([&](const serve::Protocol& each) {
    const auto& connection = static_cast<const Connection&>(each);  // created by make_protocol()
    ++facts.connections;
    facts.waiting += connection.waiting();
    if (!with_clients) return;
    facts.clients.push_back({connection.address(), connection.session(), connection.timeout_ms(),
                             connection.waiting(), connection.counters()});
    sessions[connection.number()] = connection.session();
  });
  if (with_watchers) {
    tree_->watches().visit([&](const std::string& path, const tree::Client& client) {
      facts.watchers.emplace_back(path, sessions[client.number()]);
    });
  }
  const tree::Options& limits = tree_->options();
  facts.settings = {{"clientPort", std::to_string(port())},
                    {"tickTime", std::to_string(limits.timeout_min_ms / 2)},
                    {"maxClientCnxns", std::to_string(options_.limits.connections_of_address)},
                    {"minSessionTimeout", std::to_string(limits.timeout_min_ms)},
                    {"maxSessionTimeout", std::to_string(limits.timeout_max_ms)}};
  return facts;
}

}  // namespace ticketd::zookeeper
