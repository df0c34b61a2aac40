#include "jepsen/clients.h"

#include <utility>

#include "jepsen/plugin.h"

namespace ticketd::jepsen {

bool is_in_share(double share, Random& random) {
  constexpr std::uint64_t kParts = 1'000'000;
  return random.chance(static_cast<std::uint64_t>(share * static_cast<double>(kParts)), kParts);
}

StepClients::StepClients(const Plugin& plugin, const ClientSetup& setup)
    : plugin_(plugin),
      file_(setup.options.directory / plugin.format().file),
      enter_clients_network_(setup.enter_network),
      recorder_(file_, setup.begin, plugin.format().title) {}

const Subject& StepClients::subject() const { return plugin_.subject(); }

Status StepClients::check_history(RunResult& result) {
  if (Status closed = recorder_.close(); !closed.ok()) return closed;
  return plugin_.check_file(file_, result);
}

std::future<void> StepClients::launch(std::function<void()> work) {
  return std::async(std::launch::async, [this, work = std::move(work)] {
    const Status entered = enter_clients_network_();
    entered ? work() : add_failure(entered.error().message);
  });
}

void StepClients::add_failure(std::string message) {
  constexpr std::size_t kMessagesMax = 10;
  const std::lock_guard guard(failures_mutex_);
  if (failures_.size() < kMessagesMax) failures_.push_back(std::move(message));
}

}  // namespace ticketd::jepsen
