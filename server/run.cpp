#include "server/run.h"

#include <algorithm>
#include <asio/post.hpp>
#include <thread>
#include <utility>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "server/join/admission.h"
#include "server/member_options.h"
#include "server/node_process.h"
#include "server/security/security_check.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

namespace {

int exit_code(replica::End why) {
  return why == replica::End::kRemoved ? kExitRemoved : kExitError;
}

/// Returns the node's role for status messages, such as "leader in term 2".
std::string role_in_words(replica::Replica& replica) {
  const raft::Node& node = replica.node();
  const std::string term = formatted(" in term {}", node.current_term().value);
  if (replica.leads()) return "leader" + term;
  const auto leader = node.leader();
  return leader ? formatted("follower of node {}{}", leader->node.value, term) : "no leader" + term;
}

}  // namespace

void NodeProcess::forget_cluster() {
  logger::warn(
      "discarding this node's data and starting over: its new cluster never opened for requests, "
      "or opened without this node");
  forgets_ = true;
  // Close the replica first, because its data is about to be deleted. Otherwise it could still
  // acknowledge the log entry that opens the cluster, and then lose that entry.
  member_->replica().close();
  stop(kExitOk);
}

int NodeProcess::run() {
  make_member();
  signals_.on_stop([this] { asio::post(context_, [this] { leave(); }); });
  signals_.on_new_options([this](const NodeOptions& options) {
    permissions_.change(options.security, reloads_);
    asio::post(context_, [this, options] {
      services_->tickets.set_key_limits(key_limits_of(options));
      front_ends_.set_slow_request(options);
    });
    client_security_.change(options.security);
    peer_security_.change(options.security);
  });
  replica::Replica& replica = member_->replica();
  monitor_.set({&replica, &*disk_, transport_.get(), &member_->tickets()});
  stalls_.start();
  answer_probes();
  transport_->start(replica);
  replica.start();
  front_ends_.start(*member_, *services_);
  log_serving();
  report_to_manager();
  if (begin_.how == Begin::How::kByList) {
    list_watch_.emplace(
        context_, options_, peer_security_, replica,
        ListWatch::Callbacks{[this] { return probed(); }, [this] { forget_cluster(); }});
  }
  if (join_progress_) {
    join_progress_->start(replica, disk_.resumes() ? begin_.contact : "");
  } else {
    serving_("");
  }
  exit_code_ = kExitOk;
  context_.run();
  // Keep asking the service manager for more time, because the last checkpoint may take longer than
  // TimeoutStopSec.
  const std::jthread asks_for_time = manager_.keep_asking_for_time();
  if (begins_again()) {
    disk_.destroy();
  } else {
    disk_->close();
  }
  return exit_code_;
}

/// Reports now, and then periodically. Runs on the event loop, so that a watchdog notices if the
/// loop hangs.
void NodeProcess::report_to_manager() {
  if (!manager_.listens()) return;
  if (leaves_ || stopping_) manager_.ask_for_time();
  if (stopping_ && !begins_again()) {
    manager_.tell("STOPPING=1\nSTATUS=stopping");
  } else {
    // Report READY even without a leader, because the first of three nodes may wait a long time for
    // the second.
    manager_.tell("READY=1\nSTATUS=" +
                  (member_ ? role_in_words(member_->replica()) : monitor_.waiting_text()));
  }
  if (manager_.watchdog()) manager_.alive();
  manager_timer_.expires_after(
      std::min(kManagerInterval, manager_.watchdog().value_or(kManagerInterval) / 2));
  manager_timer_.async_wait([this](asio::error_code error) {
    if (!error) report_to_manager();
  });
}

void NodeProcess::log_serving() const {
  const raft::Addresses& addresses = disk_.addresses();
  const auto zookeeper_port = front_ends_.zookeeper_port();
  const LogEvent event("serving",
                       {{"http", addresses.of("http")}, {"peer_address", addresses.peer}});
  logger::info("serving: http {} peer {}{}{}{}", addresses.of("http"), addresses.peer,
               options_.redis_port ? " redis " : "", addresses.of("redis"),
               zookeeper_port ? formatted(" zookeeper port {}", *zookeeper_port) : "");
}

void NodeProcess::end(replica::End why, const std::string& message) {
  const bool is_out = why == replica::End::kRemoved || why == replica::End::kForeignCluster;
  const raft::Configuration& newest = member_->replica().node().configuration().configuration;
  // True if this node is not a voter in the newest configuration, and the cluster is not open yet.
  const bool opens_without =
      !newest.empty() && !newest.is_open() && !newest.is_voter(member_->replica().node().self());
  if (is_out && begin_.how == Begin::How::kByList &&
      (opens_without || probed().state == net::Probed::State::kClosed)) {
    logger::warn("{}", message);
    return asio::post(context_, [this] { forget_cluster(); });
  }
  const std::string told = act_on_findings(why, message, *disk_, options_.path);
  const bool expected = why == replica::End::kRemoved && member_->replica().membership().leaving();
  if (expected) {
    logger::info("{}", told);
  } else if (why == replica::End::kRemoved) {
    logger::critical("{}", describe_removal(options_.path));
  } else {
    logger::critical("{}", told);
  }
  // Do not stop the replica inside its own callback.
  asio::post(context_, [this, code = expected ? kExitOk : exit_code(why)] { stop(code); });
}

/// Handles a stop signal: shuts down once NodeOptions::shutdown_delay has passed.
void NodeProcess::leave() {
  leaves_ = true;
  if (stopping_ || options_.shutdown_delay.count() == 0) return stop(kExitOk);
  logger::info("shutting down in {} s; no longer reporting ready", options_.shutdown_delay.count());
  monitor_.leave();
  report_to_manager();
  shutdown_timer_.expires_after(options_.shutdown_delay);
  shutdown_timer_.async_wait([this](asio::error_code error) {
    if (!error) stop(kExitOk);
  });
}

void NodeProcess::stop(int code) {
  if (std::exchange(stopping_, true)) return;
  shutdown_timer_.cancel();
  if (list_watch_) list_watch_->stop();
  exit_code_ = code;
  if (join_progress_) join_progress_->stop();
  report_to_manager();
  // The replica shuts down first but keeps running until the front ends are closed, so that it can
  // still redirect the last requests to the new leader.
  member_->replica().shut_down([this] { front_ends_.close([this] { finish(); }); });
}

void NodeProcess::finish() {
  stalls_.stop();
  member_->replica().close();
  transport_->close();
  disk_->give_up();
  work_.reset();
  context_.stop();
}

int run_node(const NodeOptions& options, const Begin& begin, Signals& signals, Serving serving) {
  const auto once = [&serving](const std::string& caveat) {
    if (const auto first = std::exchange(serving, nullptr)) first(caveat);
  };
  while (true) {
    NodeProcess process(options, begin, signals, once);
    if (auto opened = process.open(); !opened) {
      logger::error("{}", opened.error().message);
      return process.code();
    }
    const int code = process.run();
    if (!process.begins_again()) return code;
  }
}

}  // namespace ticketd::server
