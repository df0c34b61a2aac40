#include "server/node_process.h"

#include <future>
#include <thread>
#include <utility>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/thread_name.h"
#include "net/tls/validity.h"
#include "replica/members/lineage.h"
#include "server/join/admission.h"
#include "server/join/advertised.h"
#include "server/join/host_advice.h"
#include "server/member_options.h"
#include "server/security/peer_permissions.h"
#include "server/security/security_check.h"
#include "store/files/durable.h"
#include "store/lmdb_disk.h"
#include "store/worker.h"

namespace ticketd::server {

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
    join_progress_.emplace(context_, peer_security_, votes, serving_);
  }
  return opened;
}

Result<raft::Addresses> NodeProcess::listen() {
  if (begin_.how != Begin::How::kByList) {  // otherwise the list determines the node's address
    if (auto reachable = check_advertised(options_); !reachable) return reachable.error();
  }
  for (const std::string& warning : host_warnings(options_.host, options_.advertise)) {
    logger::warn("{}", warning);
  }
  if (options_.security.open_access) {
    logger::warn("--open-access: everybody who can reach a port is an admin");
  }
  net::TcpOptions peer_options = peer_options_of(options_);
  if (auto secured = peer_security_.open(options_.security); !secured) return secured.error();
  signals_.on_hang_up([this] { reloads_.reload_now(); });
  peer_options.security = peer_security_.now();
  peer_options.rights_of = peer_permissions(permissions_.guard());
  peer_options.on_early_hello = std::bind_front(&replica::Callers::greeted, &disk_.callers());
  peer_options.on_early_probe = std::bind_front(&replica::Callers::probed, &disk_.callers());
  peer_options.on_early_mismatch = std::bind_front(&replica::Callers::mismatched, &disk_.callers());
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

/// Runs the job on a new thread, while the event loop answers on the peer port. If the node is
/// about to serve, its clients wait in the backlog. A node that depends on others may wait for a
/// long time, so it tells clients that it is not ready.
void NodeProcess::run_aside(const std::function<void()>& job) {
  if (!disk_.serves_soon() || !waits_for_.empty()) front_ends_.turn_away();
  transport_->turn_away();
  bool done = false;
  std::packaged_task<void()> task(job);
  std::thread thread([&] {
    name_this_thread("admission");
    task();
    asio::post(context_, [&done] { done = true; });
  });
  while (!done) store::do_or_end([this] { context_.run_one(); });
  thread.join();
  task.get_future().get();  // rethrows the job's exception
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
    if (!probe.prober || !member_) return probed();
    replica::Fence& fence = member_->replica().peers().fence();
    fence.met(probe.prober->cluster_id, probe.prober->address, probe.prober->introduction);
    net::Probed answer = probed();
    if (answer.founders.empty()) answer.related = fence.related_for(probe.prober->cluster_id);
    return answer;
  });
}

/// Reports that the node has started, although it has no cluster yet. Otherwise a script that
/// starts the nodes one at a time would wait forever for the first node.
void NodeProcess::wait_for_others() {
  serving_("");
  report_to_manager();
}

void NodeProcess::make_member() {
  const store::Opened& opened = disk_->opened();
  set_logged_node(opened.identity->node.value);
  replica::ReplicaOptions replica_options =
      replica_options_of(options_, opened, disk_.repairs().verified_s());
  replica_options.addresses = disk_.addresses();
  replica_options.contacts = disk_.contacts();
  replica_options.old_addresses = replica::old_addresses(*opened.identity);
  if (!begin_.is_go_line) replica_options.join_address = begin_.contact;
  replica_options.fence = fence_io_.read();
  replica::ReplicaCallbacks callbacks;
  callbacks.store_fence = [this](const auto& file, auto done) {
    fence_io_.write(*disk_, file, std::move(done));
  };
  callbacks.probe = std::bind_front(&FenceIo::probe, &fence_io_);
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
    describe_certificates(status);
    status.verify_interval_s = options_.verify_interval / 1'000'000;
    disk_.repairs().describe(status);
    front_ends_.describe(status);
  };
  callbacks.answers = [this] { return monitor_.answers(); };
  services_.emplace(
      service_options_of(options_, [this] { return member_->replica().clocks().now_ms(); }));
  member_.emplace(std::move(replica_options), *services_, opened, loop_, *disk_, *transport_,
                  std::move(callbacks));
  note_members();
}

void NodeProcess::secure_peers(const net::Security& security) {
  transport_->set_security(security);
  const auto& context = security.context;
  certificate_expiry_.set("members", context ? context->certificate() : std::nullopt,
                          context ? context->authorities() : tls::Authorities{});
}

void NodeProcess::describe_certificates(net::MemberStatus& status) {
  const raft::Addresses& addresses = member_->replica().options().addresses;
  const bool redirects = options_.redirect != http::RedirectMode::kProxy ||
                         (!addresses.of("redis").empty() && !options_.redis_forward);
  const auto& clients = client_security_.encryption().context();
  status.certificate_misfits = redirects && clients && !covers_all_hosts(*clients, addresses);
  const bool is_alone =
      member_->replica().node().configuration().configuration.members().size() <= 1;
  status.is_certificate_rejected =
      certificate_expiry_.is_any_premature(tls::now()) || (status.certificate_misfits && !is_alone);
  status.certificate_end_s = certificate_expiry_.earliest_s();
}

void NodeProcess::note_members() {
  disk_.repairs().note_members(*disk_, member_->replica().node().configuration().configuration);
}

}  // namespace ticketd::server
