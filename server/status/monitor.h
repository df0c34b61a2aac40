// Health checks, metrics and the status page of a node.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/metrics/page.h"
#include "http/routes/monitor.h"
#include "net/access/guard.h"
#include "net/io/encryption.h"
#include "net/io/server.h"
#include "net/tcp_transport.h"
#include "replica/replica.h"
#include "server/run.h"
#include "server/security/certificate_expiry.h"
#include "server/security/reloads.h"
#include "server/status/page.h"
#include "server/status/stall_watch.h"
#include "services/ticket/api.h"
#include "store/disk.h"

namespace ticketd::server {

/// Answers the monitoring requests of the HTTP server. Health checks and metrics never wait for the
/// disk or for other members.
class Monitor final : public http::Monitor {
 public:
  struct FrontEnd {
    /// Name of the protocol in metric labels.
    std::string protocol;
    const io::Server* server = nullptr;
    io::Transport transport = io::Transport::kPlain;
  };
  /// Keys and certificates.
  struct Security {
    const Reloads* reloads = nullptr;
    const CertificateExpiry* expiry = nullptr;
    const io::Encryption* clients = nullptr;
  };
  /// The parts of the node that exist once it is a member.
  struct Member {
    replica::Replica* replica = nullptr;
    const store::Disk* disk = nullptr;
    const net::TcpTransport* transport = nullptr;
    ticket::Api* tickets = nullptr;
  };

  /// Writes a section of the status page for one client. Unlike a status::ServicePart, it may read
  /// records and check permissions. Must call `done` once, without waiting for another member. The
  /// exchange is valid only until the function returns.
  using Section =
      std::function<void(const http::Exchange& exchange, std::function<void(status::Html)> done)>;

  /// All arguments must outlive this object, and so must everything that is passed to its
  /// functions.
  Monitor(const NodeOptions& options, const StallWatch& stalls, const access::Guard& guard)
      : options_(options), stalls_(stalls), guard_(guard) {}
  void add(FrontEnd front_end) { front_ends_.push_back(std::move(front_end)); }
  void set(Member member) { member_ = member; }
  void set(Section section) { section_ = std::move(section); }
  /// Call this before the first request.
  void set(Security security) { security_ = security; }
  /// Sets what the node is waiting for before it can join its cluster. Empty means its admission.
  void set_waits_for(const std::string& reason) { waits_for_ = reason; }
  std::string waiting_text() const {
    return "waiting " +
           (waits_for_.empty() ? "to be admitted to its cluster" : "for " + waits_for_);
  }
  /// Call this when the node is about to shut down. From then on, reports the node as not ready, so
  /// that it gets no new clients.
  void leave() { leaves_ = true; }
  /// Returns statistics of the answers that this node has sent to clients since it started.
  metrics::Answers answers() const;

  // --- http::Monitor -----------------------------------------------------------------------------
  std::vector<http::Check> checks() override;
  std::string metrics() override;
  void status(std::function<void(http::Response)> done) override;
  void status_page(const http::Exchange& exchange, ticket::Listing sequences,
                   std::function<void(http::Response)> done) override;

 private:
  /// The node counts as up to date if fewer than this many committed entries remain to be applied.
  static constexpr std::uint64_t kBehindMax = 1'000;

  bool is_ready();

  // Implemented in monitor_status.cpp:
  using PageDone = std::function<void(status::Page)>;
  void probe_all(const PageDone& done);
  void look_up_sequences(status::Page page, const PageDone& done);

  // Implemented in monitor_metrics.cpp:
  void write_node_metrics(metrics::Page& page);
  void write_log_metrics(metrics::Page& page);
  void write_peer_metrics(metrics::Page& page);
  void write_request_metrics(metrics::Page& page) const;
  void write_connection_metrics(metrics::Page& page) const;
  void write_security_metrics(metrics::Page& page) const;
  void write_access_metrics(metrics::Page& page) const;
  void write_disk_metrics(metrics::Page& page);
  void write_state_metrics(metrics::Page& page);
  void write_process_metrics(metrics::Page& page) const;

  const NodeOptions& options_;
  const StallWatch& stalls_;
  const access::Guard& guard_;
  std::vector<FrontEnd> front_ends_;
  Member member_;
  Section section_ = [](const http::Exchange&, const auto& done) { done({}); };
  Security security_;
  std::string waits_for_;
  bool leaves_ = false;
  const std::chrono::system_clock::time_point began_ = std::chrono::system_clock::now();
};

}  // namespace ticketd::server
