#include "server/join/join_progress.h"

#include <chrono>

#include "base/log/log_event.h"
#include "base/log/logger.h"

namespace ticketd::server {

void JoinProgress::start(const replica::Membership& membership) {
  if (ended_) return;
  if (votes_) membership.ask_to_vote();
  logger::info("{}", membership.progress());
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait([this, &membership](asio::error_code cancelled) {
    if (!cancelled) start(membership);
  });
}

void JoinProgress::voting() { finish("voter", "this node is a voter of the cluster"); }

void JoinProgress::learning() {
  if (!votes_) finish("learner", "this node has caught up, and stays a learner");
}

void JoinProgress::stop() {
  ended_ = true;
  timer_.cancel();
}

void JoinProgress::finish(const char* event, const char* message) {
  if (ended_) return;
  {
    const LogEvent logged(event);
    logger::info("{}", message);
  }
  stop();
  joined_();
}

}  // namespace ticketd::server
