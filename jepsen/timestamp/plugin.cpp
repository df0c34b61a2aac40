#include "jepsen/timestamp/plugin.h"

#include "base/text/format.h"
#include "jepsen/timestamp/check.h"
#include "jepsen/timestamp/workload.h"

namespace ticketd::jepsen::timestamp {

namespace {

constexpr Subject kSubject = {"timestamps",
                              "They are unique and in order, and as right as the voters' clocks."};

class TimestampPlugin : public Plugin {
 public:
  TimestampPlugin() : Plugin(kSubject, kFormat, {"timestamps"}) {}

  /// The ticket plug-in adds the permission that these clients need.
  void configure(const RunOptions& /*run*/, ClusterOptions& /*cluster*/) const override {}

  std::unique_ptr<Clients> make_clients(const ClientSetup& setup) override {
    return is_chosen() ? std::make_unique<Workload>(*this, setup) : nullptr;
  }

  Status check_file(const std::filesystem::path& file, RunResult& result) const override {
    const auto history = read_step_history(file, kFormat);
    if (!history.ok()) return history.error();
    const auto verdict = check(*history);
    if (!verdict.ok()) return Error{file.string() + ":" + verdict.error().message};
    result.summary += describe(*history, *verdict);
    result.rate(kSubject, *history, verdict->findings,
                formatted("{}, {}", quantity(verdict->requests, "request"),
                          quantity(verdict->timestamps, "timestamp")));
    return {};
  }
};

}  // namespace

std::unique_ptr<Plugin> make_plugin() { return std::make_unique<TimestampPlugin>(); }

}  // namespace ticketd::jepsen::timestamp
