#include "server/join/prober.h"

#include <asio/post.hpp>
#include <system_error>
#include <utility>

#include "base/thread_name.h"
#include "net/exchange.h"

namespace ticketd::server {

namespace {

constexpr std::chrono::seconds kTimeout{2};
constexpr std::chrono::seconds kInterval{1};

/// Returns this node's own answer if there is one, or else the first answer from any node.
const net::ProbedAt* best(const std::vector<net::ProbedAt>& answers, std::uint64_t self) {
  const net::ProbedAt* found = nullptr;
  for (const net::ProbedAt& each : answers) {
    if (each.node && (found == nullptr || each.node->process == self)) found = &each;
  }
  return found;
}

replica::ProbeResult probe_one(const std::string& address, const net::Security& security,
                               std::uint64_t self) {
  const auto answers = net::probe(address, net::Clock::now() + kTimeout, security);
  if (!answers) return {std::nullopt, answers.error().message};
  const net::ProbedAt* found = best(*answers, self);
  if (found == nullptr) return {std::nullopt, answers->back().node.error().message};
  replica::ProbeResult result{*found->node};
  for (const net::ProbedAt& each : *answers) {
    // Check whether the host name also leads to another node. An address that does not answer
    // counts as another node that has not started yet, unless it could be this node's own address.
    // That is possible if it is local, or uses the other IP version.
    const bool is_another = each.node
                                ? each.node->process != found->node->process
                                : found->node->process == self && !net::is_local(each.address) &&
                                      each.address.is_v4() == found->address.is_v4();
    if (is_another) result.shared = "it also leads to " + each.address.to_string();
  }
  return result;
}

}  // namespace

std::vector<replica::ProbeResult> probe_all(const std::vector<std::string>& list,
                                            const net::Security& security, std::uint64_t self) {
  std::vector<replica::ProbeResult> results(list.size());
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < list.size(); ++i) {
    try {
      threads.emplace_back([&result = results[i], &address = list[i], &security, self] {
        name_this_thread("probe");
        result = probe_one(address, security, self);
      });
    } catch (const std::system_error& error) {
      results[i].silence = std::string("cannot start a thread to probe it: ") + error.what();
    }
  }
  for (std::thread& thread : threads) thread.join();
  return results;
}

void Prober::start(std::function<std::vector<std::string>()> wanted,
                   std::function<void(const std::vector<replica::ProbeResult>&)> seen) {
  wanted_ = std::move(wanted);
  seen_ = std::move(seen);
  wait();
}

void Prober::stop() {
  stopped_ = true;
  timer_.cancel();
}

void Prober::wait() {
  timer_.expires_after(kInterval);
  timer_.async_wait([this](asio::error_code) {
    if (stopped_) return;
    const std::vector<std::string> list = wanted_();
    list.empty() ? wait() : probe(list);
  });
}

void Prober::probe(const std::vector<std::string>& list) {
  if (thread_.joinable()) thread_.join();  // its results were posted already
  try {
    thread_ = std::jthread([this, list] {
      name_this_thread("probe");
      asio::post(loop_, [this, results = probe_all(list, security_.now(), self_)] {
        if (stopped_) return;
        seen_(results);
        if (!stopped_) wait();
      });
    });
  } catch (const std::system_error&) {
    wait();  // try again later
  }
}

}  // namespace ticketd::server
