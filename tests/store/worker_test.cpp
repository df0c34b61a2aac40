#include "store/worker.h"

#include <doctest/doctest.h>
#include <signal.h>

#include <chrono>
#include <future>
#include <string>
#include <utility>

namespace ticketd::store::testing {

TEST_CASE("worker threads block the signals that the main thread handles") {
  sigset_t here_before;
  REQUIRE(pthread_sigmask(SIG_SETMASK, nullptr, &here_before) == 0);
  Worker worker("test");
  sigset_t there;
  sigemptyset(&there);
  worker.run([&] { pthread_sigmask(SIG_SETMASK, nullptr, &there); });
  sigset_t here;
  REQUIRE(pthread_sigmask(SIG_SETMASK, nullptr, &here) == 0);
  for (int number : {SIGTERM, SIGINT, SIGHUP, SIGALRM}) {
    CHECK(sigismember(&there, number) == 1);
    CHECK(sigismember(&here, number) == sigismember(&here_before, number));
  }
  CHECK(sigismember(&there, SIGSEGV) == 0);
}

TEST_CASE("a worker runs an alarm ahead of queued jobs only if the alarm is due") {
  using std::chrono::microseconds;
  const std::pair<microseconds, std::string> cases[] = {{microseconds(0), "ajjj"},
                                                        {std::chrono::hours(1), "jjj"}};
  for (const auto& [delay, order] : cases) {
    std::string done;  // declared before the worker, which uses it until it stops
    std::promise<void> begin;
    Worker worker("test");
    worker.post([begun = begin.get_future().share()] { begun.wait(); });
    for (int i = 0; i < 3; ++i) {
      worker.post([&] { done += 'j'; });
    }
    worker.set_alarm(delay, [&] { done += 'a'; });
    begin.set_value();
    worker.run([] {});
    worker.stop();
    CHECK(done == order);
  }
}

}  // namespace ticketd::store::testing
