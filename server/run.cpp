#include "server/run.h"

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <random>
#include <thread>
#include <utility>
#include <vector>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "net/serve/event_loop.h"
#include "net/tcp_transport.h"
#include "replica/local_member.h"
#include "replica/members/old_members.h"
#include "server/asio_loop.h"
#include "server/front_ends.h"
#include "server/join/admission.h"
#include "server/join/advertised.h"
#include "server/join/join_progress.h"
#include "server/join/list_watch.h"
#include "server/join/member_disk.h"
#include "server/join/old_member_search.h"
#include "server/join/prober.h"
#include "server/manager_reports.h"
#include "server/member_options.h"
#include "server/security/certificate_expiry.h"
#include "server/security/client_security.h"
#include "server/security/peer_permissions.h"
#include "server/security/peer_security.h"
#include "server/security/permissions.h"
#include "server/security/reloads.h"
#include "server/security/security_check.h"
#include "server/security/trusted_authorities.h"
#include "server/service_manager.h"
#include "server/signals.h"
#include "server/start_warnings.h"
#include "server/status/monitor.h"
#include "server/status/stall_watch.h"
#include "store/files/durable.h"
#include "store/lmdb_disk.h"
#include "store/worker.h"

namespace ticketd::server {

namespace {

int exit_code(replica::End why) {
  return why == replica::End::kRemoved ? kExitRemoved : kExitError;
}

/// One run of a node, from opening its ports until it exits. Exactly one thread runs the event loop
/// at a time: either the caller of open() and run(), or LoopWriter's standby thread.
class NodeProcess {
 public:
  NodeProcess(const NodeOptions& options, const Begin& begin, Signals& signals,
              std::function<void()> serving)
      : options_(options), begin_(begin), signals_(signals), serving_(std::move(serving)) {}
  ~NodeProcess() {
    // Ignore further stop signals, because the node has already stopped. If it is about to start
    // over, restore the default instead: a stop signal ends the process immediately.
    signals_.on_stop(begins_again() ? std::function<void()>() : [] {});
    signals_.on_new_options([](const NodeOptions&) {});
    signals_.on_hang_up([] {});
  }
  NodeProcess(const NodeProcess&) = delete;
  NodeProcess& operator=(const NodeProcess&) = delete;

  /// Opens the ports and the disk, and makes the node a member. If this fails, the process must
  /// exit with code().
  Status open();
  int run();
  int code() const { return exit_code_; }
  /// Returns true if the node has given up its cluster and must start over. Call this after run().
  bool begins_again() const { return forgets_ && !leaves_; }

 private:
  /// Opens all ports. Returns the advertised addresses, which a --cluster list may override.
  Result<raft::Addresses> listen();
  void run_aside(const std::function<void()>& job);
  net::Probed probed() const;
  void answer_probes();
  void wait_for_others();
  void forget_cluster();
  void make_member();
  void note_members();
  void log_serving() const;
  NodeState state();
  void end(replica::End why, const std::string& message);
  void leave();
  void stop(int code);
  void finish();

  const NodeOptions& options_;
  const Begin& begin_;
  Signals& signals_;
  std::function<void()> serving_;

  serve::EventLoop context_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{context_.get_executor()};
  AsioLoop loop_{context_};
  StallWatch stalls_{context_};
  Permissions permissions_{context_, begin_.how == Begin::How::kByList};
  Monitor monitor_{options_, stalls_, *permissions_.guard()};
  ServiceManager manager_;
  ManagerReports manager_reports_{context_, manager_, [this] { return state(); }};
  asio::steady_timer shutdown_timer_{context_};

  std::shared_ptr<net::TcpTransport> transport_;
  Reloads reloads_;
  CertificateExpiry certificate_expiry_{context_};
  TrustedAuthorities authorities_;
  ClientSecurity client_security_{context_, reloads_, certificate_expiry_, authorities_};
  PeerSecurity peer_security_{
      reloads_, authorities_, [this](const net::Security& security) {
        asio::post(context_, [this, security] {
          transport_->set_security(security);
          certificate_expiry_.set("members",
                                security.context ? security.context->certificate() : std::nullopt);
        });
      }};
  FrontEnds front_ends_{context_, options_, monitor_, permissions_.guard()};
  /// Random id of this process, which it reports to probes (see net::Probed::process).
  const std::uint64_t process_ =
      std::uint64_t{std::random_device{}()} << 32 | std::random_device{}();
  std::string waits_for_;
  MemberDisk disk_{context_,
                   options_,
                   begin_,
                   peer_security_,
                   process_,
                   [this](const std::function<void()>& job) { run_aside(job); },
                   {.opened = [this] { answer_probes(); },
                    .needs_others = [this] { wait_for_others(); },
                    .waits =
                        [this](const std::string& reason) {
                          waits_for_ = reason;
                          monitor_.set_waits_for(reason);
                        }}};
  std::optional<replica::Services> services_;
  std::optional<replica::LocalMember> member_;
  /// Set if the node is not a member yet when it starts.
  std::optional<JoinProgress> join_progress_;
  /// Unset without a --cluster list.
  std::optional<ListWatch> list_watch_;
  /// Searches for members of the old cluster if this node was recovered or restored.
  Prober old_members_{context_, peer_security_};
  bool stopping_ = false;
  /// True if the node abandons its cluster. This happens if the cluster never opened, or if it
  /// opened while this node was not a voter.
  bool forgets_ = false;
  /// True if the node was asked to stop.
  bool leaves_ = false;
  int exit_code_ = kExitError;
};

Status NodeProcess::open() {
  auto lock = take_directory(options_.path, begin_);
  if (!lock) return lock.error();
  disk_.prepare(*lock);
  if (auto read = permissions_.install(options_.security, reloads_); !read) return read;
  const auto listening = listen();
  if (!listening) return listening.error();
  // With --force, destroy the data only after the startup checks have passed, so that a wrong
  // option cannot cause data loss.
  if (begin_.force) {
    lock = start_over(std::move(*lock));
    if (!lock) return lock.error();
  }
  Status opened =
      disk_.open(std::move(*lock), local_address(options_, transport_->port()), *listening);
  if (!opened && opened.error().is_damage && begin_.follows_damage) exit_code_ = store::kFatalExit;
  if (disk_.was_removed()) exit_code_ = kExitRemoved;
  if (disk_.is_joining()) {
    const bool votes = begin_.how == Begin::How::kJoin && !begin_.learner;
    join_progress_.emplace(context_, votes, [this] {
      if (serving_) serving_();
    });
  }
  return opened;
}

Result<raft::Addresses> NodeProcess::listen() {
  if (begin_.how != Begin::How::kByList) {  // otherwise the list determines the node's address
    if (auto reachable = check_advertised(options_); !reachable) return reachable.error();
  }
  warn_of_addresses_and_access(options_, begin_);
  net::TcpOptions peer_options = peer_options_of(options_);
  if (auto secured = peer_security_.open(options_.security); !secured) return secured.error();
  signals_.on_hang_up([this] { reloads_.reload_now(); });
  peer_options.security = peer_security_.now();
  peer_options.rights_of = peer_permissions(permissions_.guard());
  auto transport = net::TcpTransport::open(context_, peer_options);
  if (!transport) return transport.error();
  transport_ = std::move(*transport);
  // Apply new options even before run(), because the node may need them to become a member. For
  // example, its cluster key may have been wrong.
  signals_.on_new_options(
      [this](const NodeOptions& options) { peer_security_.change(options.security); });
  raft::Addresses listening;
  listening.peer = advertised(options_, options_.advertise_peer, transport_->port());
  if (auto secured = client_security_.open(options_.security); !secured) return secured.error();
  monitor_.set({&reloads_, &certificate_expiry_, &client_security_.encryption()});
  if (auto served = front_ends_.listen(context_, listening, client_security_.encryption());
      !served) {
    return served.error();
  }
  return listening;
}

/// Runs the job on a new thread, while the event loop answers on the peer port. A member is about
/// to serve, so its clients wait in the backlog. A node that depends on others may wait for a long
/// time, so it tells clients that it is not ready.
void NodeProcess::run_aside(const std::function<void()>& job) {
  if (disk_.standing() != replica::Standing::kMember || !waits_for_.empty()) {
    front_ends_.turn_away();
  }
  transport_->turn_away();
  bool done = false;
  std::exception_ptr failure;
  std::thread thread([&] {
    try {
      job();
    } catch (...) {
      failure = std::current_exception();
    }
    asio::post(context_, [&done] { done = true; });
  });
  while (!done) store::do_or_end([this] { context_.run_one(); });
  thread.join();
  if (failure) std::rethrow_exception(failure);
}

net::Probed NodeProcess::probed() const {
  net::Probed self =
      probe_reply(disk_->opened(), member_ ? &member_->replica() : nullptr, options_.cluster);
  self.process = process_;
  self.waits_for = waits_for_;
  return self;
}

void NodeProcess::answer_probes() {
  transport_->answer_probes([this](const net::Probe& probe) {
    if (probe.permits_founding) disk_.permit_founding();
    return probed();
  });
}

/// Reports that the node has started, although it has no cluster yet. Otherwise a script that
/// starts the nodes one at a time would wait forever for the first node.
void NodeProcess::wait_for_others() {
  if (serving_) serving_();
  manager_reports_.send();
}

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

void NodeProcess::make_member() {
  const store::Opened& opened = disk_->opened();
  set_logged_node(opened.identity->node.value);
  replica::ReplicaOptions replica_options =
      replica_options_of(options_, opened, disk_.repairs().verified_s());
  replica_options.addresses = disk_.addresses();
  replica_options.contacts = disk_.contacts();
  replica_options.old_addresses = replica::old_addresses(*opened.identity);
  replica_options.fence = stored_fence(options_.path);
  replica::ReplicaCallbacks callbacks;
  callbacks.store_fence = [this](const auto& file) { store_fence(*disk_, options_.path, file); };
  callbacks.voting = [this] {
    disk_.repairs().finish(*disk_);
    if (join_progress_) join_progress_->voting();
  };
  callbacks.learning = [this] {
    disk_.repairs().finish(*disk_);
    if (join_progress_) join_progress_->learning();
  };
  callbacks.configured = [this] { note_members(); };
  callbacks.verified = [this] {
    disk_.repairs().note_verified(*disk_, member_->replica().clocks().now_ms() / 1'000);
  };
  callbacks.ended = [this](replica::End why, const std::string& message) { end(why, message); };
  callbacks.describe = [this](net::MemberStatus& status) {
    status.access = permissions_.guard()->rules().fingerprint;
    status.certificate_end_s = certificate_expiry_.earliest_s();
    const auto& clients = client_security_.encryption().context();
    status.certificate_misfits =
        clients && !covers_all_hosts(*clients, member_->replica().options().addresses);
    status.verify_interval_s = options_.verify_interval / 1'000'000;
    disk_.repairs().describe(status);
    front_ends_.describe(services_->locks.table(), status);
  };
  callbacks.answers = [this] { return monitor_.answers(); };
  services_.emplace(
      service_options_of(options_, [this] { return member_->replica().clocks().now_ms(); }));
  member_.emplace(std::move(replica_options), *services_, opened, loop_, *disk_, *transport_,
                  std::move(callbacks));
  note_members();
}

void NodeProcess::note_members() {
  disk_.repairs().note_members(*disk_, member_->replica().node().configuration().configuration);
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
  warn_of_open_peer_port(options_, disk_.addresses().peer);
  replica::Replica& replica = member_->replica();
  monitor_.set({&replica, &*disk_, transport_.get(), &member_->tickets()});
  stalls_.start();
  answer_probes();
  transport_->start(replica);
  replica.start();
  front_ends_.start(*member_, *services_);
  log_serving();
  manager_reports_.send();
  if (begin_.how == Begin::How::kByList) {
    list_watch_.emplace(
        context_, options_, peer_security_, replica,
        ListWatch::Callbacks{[this] { return probed(); }, [this] { forget_cluster(); }});
  }
  look_for_old_members(old_members_, replica);
  if (join_progress_) {
    join_progress_->start(replica.membership());
  } else if (serving_) {
    serving_();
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

NodeState NodeProcess::state() {
  return {.replica = member_ ? &member_->replica() : nullptr,
          .waits_for = waits_for_,
          .needs_time = leaves_ || stopping_,
          .exits = stopping_ && !begins_again()};
}

void NodeProcess::log_serving() const {
  const raft::Addresses& addresses = disk_.addresses();
  const auto zookeeper_port = front_ends_.zookeeper_port();
  const LogEvent event("serving",
                       {{"http", addresses.of("http")}, {"peer_address", addresses.peer}});
  logger::info("serving: http {} peer {}{}{}{}", addresses.of("http"), addresses.peer,
               options_.redis_port ? " redis " : "", addresses.of("redis"),
               zookeeper_port ? " zookeeper port " + std::to_string(*zookeeper_port) : "");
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
  manager_reports_.send();
  shutdown_timer_.expires_after(options_.shutdown_delay);
  shutdown_timer_.async_wait([this](asio::error_code error) {
    if (!error) stop(kExitOk);
  });
}

void NodeProcess::stop(int code) {
  if (std::exchange(stopping_, true)) return;
  shutdown_timer_.cancel();
  if (list_watch_) list_watch_->stop();
  old_members_.stop();
  exit_code_ = code;
  if (join_progress_) join_progress_->stop();
  manager_reports_.send();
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

}  // namespace

int run_node(const NodeOptions& options, const Begin& begin, Signals& signals,
             std::function<void()> serving) {
  const auto once = [&serving] {
    if (const auto first = std::exchange(serving, nullptr)) first();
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
