// The parts of a running node. node_process.cpp assembles them, and run.cpp runs and stops them.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/random_id.h"
#include "net/tcp_transport.h"
#include "replica/local_member.h"
#include "server/asio_loop.h"
#include "server/front_ends.h"
#include "server/join/fence_io.h"
#include "server/join/join_progress.h"
#include "server/join/list_watch.h"
#include "server/join/member_disk.h"
#include "server/loop_writer.h"
#include "server/run.h"
#include "server/security/certificate_expiry.h"
#include "server/security/client_security.h"
#include "server/security/peer_security.h"
#include "server/security/permissions.h"
#include "server/security/reloads.h"
#include "server/security/trusted_authorities.h"
#include "server/service_manager.h"
#include "server/signals.h"
#include "server/status/monitor.h"
#include "server/status/stall_watch.h"

namespace ticketd::server {

/// One run of a node, from opening its ports until it exits. Exactly one thread runs the event loop
/// at a time: either the caller of open() and run(), or LoopWriter's standby thread.
class NodeProcess {
 public:
  NodeProcess(const NodeOptions& options, const Begin& begin, Signals& signals, Serving serving)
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
  void secure_peers(const net::Security& security);
  void describe_certificates(net::MemberStatus& status);
  void log_serving() const;
  void report_to_manager();
  void end(replica::End why, const std::string& message);
  void leave();
  void stop(int code);
  void finish();

  const NodeOptions& options_;
  const Begin& begin_;
  Signals& signals_;
  Serving serving_;

  asio::io_context context_{LoopWriter::kThreads};
  asio::executor_work_guard<asio::io_context::executor_type> work_{context_.get_executor()};
  AsioLoop loop_{context_};
  StallWatch stalls_{context_};
  Permissions permissions_{context_, begin_.how == Begin::How::kByList};
  Monitor monitor_{options_, stalls_, *permissions_.guard()};
  ServiceManager manager_;
  asio::steady_timer manager_timer_{context_};
  asio::steady_timer shutdown_timer_{context_};

  std::shared_ptr<net::TcpTransport> transport_;
  Reloads reloads_;
  CertificateExpiry certificate_expiry_{context_};
  TrustedAuthorities authorities_;
  ClientSecurity client_security_{context_, reloads_, certificate_expiry_, authorities_};
  PeerSecurity peer_security_{reloads_, authorities_, [this](const net::Security& security) {
                                asio::post(context_, [this, security] { secure_peers(security); });
                              }};
  FrontEnds front_ends_{context_, options_, monitor_, permissions_.guard()};
  /// Random id of this process, which it reports to probes (see net::Probed::process).
  const std::uint64_t process_ = random_id();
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
  FenceIo fence_io_{context_, peer_security_, options_.path};
  bool stopping_ = false;
  /// True if the node abandons its cluster. This happens if the cluster never opened, or if it
  /// opened while this node was not a voter.
  bool forgets_ = false;
  /// True if the node was asked to stop.
  bool leaves_ = false;
  int exit_code_ = kExitError;
};

}  // namespace ticketd::server
