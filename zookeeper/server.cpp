#include "zookeeper/server.h"

#include <asio/post.hpp>
#include <utility>

#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"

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
    : io::Server(std::move(sockets), options.limits), options_(std::move(options)) {
  count({&metrics::kRead, &metrics::kWrite});
}

void Server::start(tree::Tree& tree, std::function<Role()> role) {
  ENSURE(tree_ == nullptr);
  tree_ = &tree;
  reader_.emplace(tree.host(), tree.listings());
  role_ = std::move(role);
  io::Server::start();
}

std::unique_ptr<io::Protocol> Server::make_protocol(io::Connection& connection) {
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
               others == 0
                   ? ""
                   : formatted(" (and {} other connections since the last such message)", others));
}

void Server::answer_word(std::string_view word, std::function<void(std::string)> done) {
  if (lists_watches(word) && tree_->is_serving()) {
    return list_watches(std::make_shared<WatchList>(word, *this), std::move(done));
  }
  const auto answer = [this, word = std::string(word),
                       done = std::move(done)](const tree::Reader::Ephemerals& ephemerals) {
    done(zookeeper::answer_word(word, *this, ephemerals));
  };
  needs_ephemerals(word) ? reader_->all_ephemerals(answer) : answer({});
}

void Server::list_watches(std::shared_ptr<WatchList> list, std::function<void(std::string)> done) {
  if (auto text = list->step()) return done(*std::move(text));
  asio::post(loop(), lifetime_.guard([this, list = std::move(list), done = std::move(done)] {
    if (connections() > 0) list_watches(list, done);  // otherwise the tree may be gone
  }));
}

void Server::visit_clients(const std::function<void(const Connection&)>& see) const {
  visit([&](const io::Protocol& each) {
    see(static_cast<const Connection&>(each));  // created by make_protocol()
  });
}

}  // namespace ticketd::zookeeper
