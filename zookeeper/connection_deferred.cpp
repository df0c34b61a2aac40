// Deferred reads. A deferred read is answered together with the write before it, so that later
// pipelined writes need not wait for the read.
#include <utility>

#include "zookeeper/connection.h"
#include "zookeeper/options.h"

namespace ticketd::zookeeper {

namespace {

/// Maximum number of deferred reads per connection. This limits memory use, because the reads are
/// answered even if the client has stopped reading, and each answer can be as large as a node.
constexpr std::size_t kDeferredReadsMax = 16;
static_assert(kDeferredReadsMax * kFrameBytesMax <= kUnreadBytesMax / 2);

}  // namespace

bool Connection::defer_read(Request& request) {
  const bool is_last = sent_ + 1 == queue_.size();
  if (is_last || deferred_ == kDeferredReadsMax || is_full()) return false;
  if (request.op != Op::kPing) {
    if (request.op != Op::kExists && request.op != Op::kGetData) return false;
    const std::string path = path_of(request.op, request.body);
    if (path.empty() || loading_) return false;
    // Load the node now. A deferred read is answered while an entry is applied, and cannot wait for
    // the disk at that point.
    if (!reader_->is_cached(path)) {
      loading_ = true;
      reader_->bare_node(path, [this](const std::optional<tree::Node>&) {
        loading_ = false;
        advance();
      });
      return false;
    }
    if (!reader_->is_self_contained(path)) return false;
  }
  request.is_deferred = true;
  ++deferred_;
  ++sent_;
  return true;
}

/// Called after a write is answered. Answers the deferred reads that directly follow it, from the
/// tree as it was right after the write. If a read sets a watch, later operations in the same log
/// entry can trigger that watch.
void Connection::on_operation(const tree::FindNode& find) {
  // Suppress advance() during the loop. on_settled() calls it afterward.
  const bool was_advancing = std::exchange(advancing_, true);
  while (sent_ > 0 && queue_.front().is_deferred) {
    const bool may_read = !is_certificate_removed() && principal_.may(access::Permission::kTree);
    if (queue_.front().op != Op::kPing && !may_read) {
      end("a client's permission to use the tree was removed from the access file");
      break;
    }
    --sent_;
    --deferred_;
    start_read(queue_.front(), find);
  }
  advancing_ = was_advancing;
}

}  // namespace ticketd::zookeeper
