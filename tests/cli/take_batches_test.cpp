// The batches that `ticketd series take --file` sends.
#include <doctest/doctest.h>

#include "cli/series/commands_series.h"
#include "services/call_encoding.h"
#include "services/series/series.h"
#include "tests/cli/captured.h"
#include "tests/cli/parsed.h"
#include "tests/cli/scripted_cluster.h"

namespace ticketd::cli {
namespace {

/// Gives the scripted replies to the batches of a file.
class BatchLeader : public ScriptedCluster {
 public:
  explicit BatchLeader(std::vector<net::Reply> replies)
      : ScriptedCluster(kTwo), replies_(std::move(replies)) {}

  static net::Reply reply_with(const series::Outcome& outcome) {
    return net::ServiceReply{std::get<std::string>(
        services::encode_answer(series::Answer(outcome), series::kOutcomeCodec))};
  }
  static net::Reply numbers(std::vector<series::NumberRun> runs) {
    series::Outcome outcome{.runs = std::move(runs)};
    outcome.series.emplace_back().name = "s";
    return reply_with(outcome);
  }

  Answer take(int lines = 10'001) {
    const TemporaryDirectory directory;
    std::ofstream file(directory / "list");
    for (int line = 1; line <= lines; ++line) file << line << '\n';
    file.close();
    const auto command = parsed<SeriesCommand>("series take s --peer h:1 --highest 7 --file " +
                                               (directory / "list"));
    return captured([&] { return run_series(command, *this); });
  }

  Result<net::Reply> call_leader(const std::vector<std::string>& /*addresses*/,
                                 const net::Call& sent) override {
    const auto request = series::decode_request(std::get<net::ServiceCall>(sent).request);
    highest.push_back(std::get<series::TakeMany>(request.value()).highest);
    return replies_.at(highest.size() - 1);
  }

  std::vector<std::string> highest;

 private:
  std::vector<net::Reply> replies_;
};

TEST_CASE("a batch passes its newest number on, once the series has checked the user's") {
  for (const bool is_new : {true, false}) {
    BatchLeader leader({BatchLeader::numbers({{"", 8, 10'000, {}, 0, is_new}}),
                        BatchLeader::numbers({{"", 10'008, 1, {}, 0, true},
                                              {"", 1, 1, {}, 0, false},
                                              {"", 10'009, 9'997, {}, 0, true},
                                              {"", 2, 1, {}, 0, false}}),
                        BatchLeader::numbers({{"", 20'006, 1, {}, 0, true}})});
    CHECK(leader.take(20'001).out.ends_with("\n19999,20005\n20000,2\n20001,20006\n"));
    CHECK(leader.highest == std::vector<std::string>{"7", is_new ? "10007" : "7", "20005"});
  }
}

TEST_CASE("a batch that is refused after a lost reply has an unknown outcome") {
  series::Outcome voided{series::Verdict::kVoid, "is void"};
  voided.documents.emplace_back().reference = "1";
  BatchLeader leader({refusal(services::Reason::kUnknown, ""), BatchLeader::reply_with(voided)});
  CHECK(contains(leader.take().err, "outcome unknown"));
}

TEST_CASE("a cluster that holds an old log format is not asked again") {
  const std::string advice(services::kNeedsNewerFormat);
  const Answer answer = BatchLeader({net::ServiceReply{services::kBusyTag + advice}}).take();
  CHECK(contains(answer.err, advice));
  CHECK(answer.out.empty());
}

}  // namespace
}  // namespace ticketd::cli
