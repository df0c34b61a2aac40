#include "net/tls/handshakes.h"

#include <doctest/doctest.h>

#include <future>
#include <thread>

#include "tests/net/tls/authority.h"
#include "tests/net/tls/pair.h"

namespace ticketd::tls {

TEST_CASE("each step of a handshake delivers its result on the event loop") {
  const auto context = Context::for_members(*parse_cluster_keys(new_cluster_key(), "cluster.key"));
  Pair pair(context, context, "a.example");
  std::mutex mutex;
  std::condition_variable posted;
  std::deque<std::function<void()>> loop;
  Handshakes handshakes([&](std::function<void()> job) {
    const std::lock_guard lock(mutex);
    loop.push_back(std::move(job));
    posted.notify_one();
  });
  std::thread::id thread;
  while (!pair.is_open()) {
    bool done = false;
    handshakes.take(std::move(pair.dialed.channel), std::exchange(pair.dialer.to_send, ""),
                    [&](Handshakes::Step step) {
                      REQUIRE(step.status);
                      CHECK(step.processor_time.count() > 0);
                      pair.dialed.channel = std::move(step.channel);
                      pair.dialed.to_send = step.to_send;
                      thread = std::this_thread::get_id();
                      done = true;
                    });
    while (!done) {
      std::unique_lock lock(mutex);
      posted.wait(lock, [&] { return !loop.empty(); });
      const std::function<void()> job = std::move(loop.front());
      loop.pop_front();
      lock.unlock();
      job();
    }
    Pair::carry(pair.dialed, pair.dialer, std::string::npos);
  }
  CHECK(thread == std::this_thread::get_id());
}

TEST_CASE("a handshake step is skipped if its result is no longer wanted") {
  const auto context = Context::for_members(*parse_cluster_keys(new_cluster_key(), "cluster.key"));
  std::promise<void> posted;  // the thread sanitizer cannot see the wait of a std::latch
  Handshakes handshakes([&](const std::function<void()>& job) {
    job();
    posted.set_value();
  });
  std::string done;
  handshakes.take(
      Channel::accept(context), "", [&](const Handshakes::Step&) { done += "gone"; },
      [] { return false; });
  handshakes.take(
      Channel::accept(context), "", [&](const Handshakes::Step&) { done += "there"; },
      [] { return true; });
  posted.get_future().wait();
  CHECK(done == "there");
}

TEST_CASE("handshakes of members run before those of clients without a key") {
  Authority authority("Shop CA");
  const auto keyed = Context::for_members(*parse_cluster_keys(new_cluster_key(), "cluster.key"));
  const auto clients = *Context::for_clients({authority.issue({"DNS:a.example"}), "", ""});
  const Pair caller(clients, *Context::for_callers(authority.file()), "a.example");
  std::promise<void> all_wait, all_posted;
  std::string came;
  Handshakes handshakes([&](const std::function<void()>& job) {
    job();
    if (came.size() == 3) all_posted.set_value();
  });
  const auto take = [&](const std::string& received, char name, std::function<bool()> wanted) {
    handshakes.take(
        Channel::accept(keyed, clients), received,
        [&came, name](const Handshakes::Step& step) {
          came += name;
          CHECK(step.status);
          CHECK(step.to_send.empty() == (name != 'c'));
        },
        std::move(wanted));
  };
  take("", 'a', [&] {
    all_wait.get_future().wait();
    return true;
  });
  take(caller.dialer.to_send, 'c', {});
  take("", 'm', {});
  all_wait.set_value();
  all_posted.get_future().wait();
  CHECK(came == "amc");
}

TEST_CASE("pending handshake steps are dropped when their owner is destroyed") {
  const auto context = Context::for_members(*parse_cluster_keys(new_cluster_key(), "cluster.key"));
  int posted = 0;
  {
    Handshakes handshakes([&](const std::function<void()>&) { ++posted; });
    for (int i = 0; i < 1'000; ++i) {
      handshakes.take(Channel::accept(context), "", [](const Handshakes::Step&) {});
    }
  }
  CHECK(posted <= 1'000);
}

}  // namespace ticketd::tls
