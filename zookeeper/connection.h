// The ZooKeeper protocol of one client connection, which carries the client's session.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "base/metrics/requests.h"
#include "net/access/principal.h"
#include "net/io/connection.h"
#include "net/io/protocol.h"
#include "net/io/slow_requests.h"
#include "services/tree/client.h"
#include "services/tree/reader.h"
#include "services/tree/tree.h"
#include "zookeeper/counters.h"
#include "zookeeper/replies.h"
#include "zookeeper/requests.h"

namespace ticketd::zookeeper {

class Server;

/// Handles one client's requests, which take effect and are answered in order. Consecutive writes
/// run in parallel. A read waits until this member has applied all earlier writes, and must not see
/// later writes.
///
/// A read normally blocks later requests, because it may need the disk. But a read of a single
/// small node can be "deferred": later writes are sent without waiting, and the read is answered
/// together with the write before it.
class Connection final : public io::Protocol, private tree::Client {
 public:
  /// `connection` owns this object. `owner` must stay valid until the connection is closed.
  Connection(io::Connection& connection, Server& owner);
  ~Connection() override;

  using tree::Client::number;
  std::uint64_t session() const { return session_; }
  std::uint32_t timeout_ms() const { return timeout_ms_; }
  std::size_t waiting() const { return queue_.size(); }
  const Counters& counters() const { return counters_; }
  std::string address() const;

 private:
  enum class Stage {
    /// The client has not sent its first message yet.
    kNew,
    /// A four-letter word is being answered. Further input is ignored.
    kFourLetterWord,
    /// The session is being opened or attached.
    kEntering,
    kServing,
    /// The connection is closing, and no more requests are answered.
    kOver,
  };
  struct Request {
    std::int32_t xid = 0;
    Op op = Op::kPing;
    std::string body;
    std::chrono::steady_clock::time_point came;
    /// The operations of a pending write.
    std::vector<Op> ops;
    bool is_deferred = false;
    bool was_restarted = false;
  };

  // --- io::Protocol ---------------------------------------------------------------------------
  void set_certificate_names(const std::vector<std::string>& names) override;
  bool is_unauthenticated() override { return principal_.is_unauthenticated(); }
  void take(std::string_view& input) override;
  io::Load load() const override;
  void write_ready(std::string& out) override;
  std::size_t message_bytes(std::string_view out) const override;
  void note_reading() override;
  void send_close_reason(io::Reason) override {}
  void release_memory() override;

  // --- tree::Client ------------------------------------------------------------------------------
  void on_attached(const std::optional<tree::Attached>& attached) override;
  void on_written(const tree::Outcome& outcome) override;
  void on_event(const tree::Event& event, tree::Zxid zxid) override;
  void on_settled() override;
  void on_contact() override { connection_.write_soon(); }
  void on_lost(std::string_view why) override;
  const tree::Identities& identities() const override { return identities_; }
  void on_operation(const tree::FindNode& find) override;

  // Frame handling (connection.cpp)
  bool take_word();
  bool lacks_credentials();
  void take_frame(std::string_view frame);
  void take_connect_request(std::string_view frame);
  void advance();
  /// Returns false if the request must wait. All later requests then wait too.
  bool start(Request& request);
  bool start_write(Request& request);
  /// Returns true if the client authenticated with a certificate that has since been removed from
  /// the access file.
  bool is_certificate_removed();
  void leave_tree();
  /// Closes the connection. `why` is empty if the client requested it.
  void end(std::string_view why = {});
  void finish_front(tree::Code code);
  /// Returns true if the client has too many unread answers, so that reads must wait.
  bool is_full() const;

  /// Returns the zxid for the header of an answer. Returns 0, as for an empty tree, if the client
  /// may not use the tree.
  tree::Zxid last_zxid();
  /// Answers the first request in the queue.
  void answer(tree::Code code);
  /// Like answer(kOk), and calls `write` with a jute::Writer for the body.
  template <class Write>
  void answer_with(Write write);

  // Defined in connection_deferred.cpp.
  /// Schedules the read to be answered together with the write before it. Returns false if that is
  /// not possible, in which case the read stays in the queue and blocks later requests.
  bool defer_read(Request& request);

  // Defined in connection_reads.cpp.
  /// Starts a read-only request. Nodes are looked up with `reader_`, or with `find` if the read was
  /// deferred.
  void start_read(const Request& request, const tree::FindNode& find = {});
  void get_data(const Read& read, const tree::FindNode& find);
  void exists(const Read& read, const tree::FindNode& find);
  void get_children(const Read& read);
  void get_acl(const std::string& path);
  void count_descendants(const std::string& path);
  void get_ephemerals(const std::string& prefix);
  void sync(const std::string& path);
  struct MultiRead;
  void continue_multi_read(const std::shared_ptr<MultiRead>& multi);
  void set_watches(jute::Reader& in, bool persistent_too);
  void add_watch(jute::Reader& in);
  void find_watch(jute::Reader& in, bool remove);
  void authenticate(jute::Reader& in);
  void who_am_i();
  void reconfigure(jute::Reader& in);
  [[nodiscard]] bool watch(const std::string& path, std::uint8_t kinds);
  bool may_read(const tree::Node& node) const;

  io::Connection& connection_;
  Server& owner_;
  /// Created when the connect request arrives, because the server may not have been started yet
  /// when this object is constructed.
  std::optional<tree::Reader> reader_;
  Stage stage_ = Stage::kNew;
  bool has_read_only_ = false;
  std::uint64_t session_ = 0;
  std::uint32_t timeout_ms_ = 0;
  /// The last zxid that the client has seen, according to its connect request.
  std::int64_t last_zxid_seen_ = 0;
  /// True if this connection created the session and has not sent a request for the tree yet.
  bool is_unused_ = false;
  tree::Identities identities_;
  /// The identity in `identities_` that comes from the certificate.
  std::optional<tree::Identity> certified_;
  access::Principal principal_;
  Counters counters_;

  /// The received part of an incomplete frame.
  std::string partial_;
  /// Answers and events that can be written.
  std::string ready_;
  std::deque<Request> queue_;
  std::size_t queued_bytes_ = 0;
  /// Number of requests at the front of queue_ that are in progress: a write, followed by further
  /// writes or deferred reads.
  std::size_t sent_ = 0;
  /// Number of deferred reads in queue_. At most kDeferredReadsMax.
  std::size_t deferred_ = 0;
  /// True while a node is being loaded into the cache in preparation for a deferred read.
  bool loading_ = false;
  /// True if the first request in queue_ is a pending read.
  bool reading_ = false;
  bool advancing_ = false;
  /// Number of events sent to the client.
  std::uint64_t events_ = 0;
  /// Set when a write is applied. Cleared once all results and events of its log entry are sent.
  bool unsettled_ = false;
  Lifetime lifetime_;
};

}  // namespace ticketd::zookeeper
