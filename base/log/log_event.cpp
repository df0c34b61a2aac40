#include "base/log/log_event.h"

#include <atomic>

namespace ticketd {

namespace {

std::atomic<std::uint64_t> node_id = 0;
std::atomic<bool> node_known = false;

}  // namespace

thread_local const LogEvent* LogEvent::current_ = nullptr;

void set_logged_node(std::uint64_t id) {
  node_id = id;
  node_known = true;
}

std::optional<std::uint64_t> logged_node() {
  return node_known ? std::optional(node_id.load()) : std::nullopt;
}

}  // namespace ticketd
