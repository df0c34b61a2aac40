#include "jepsen/ticket/commands.h"

#include <chrono>
#include <cstdio>
#include <string>

#include "base/text/format.h"
#include "jepsen/command.h"
#include "jepsen/history/history_file.h"
#include "jepsen/history/tally.h"
#include "jepsen/report/headline.h"
#include "jepsen/report/report_page.h"
#include "jepsen/report/run_facts.h"
#include "jepsen/ticket/cross_check.h"

namespace ticketd::jepsen {

namespace {

double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

/// Returns text such as "0.250 s (4000 operations/s)".
std::string describe_speed(std::uint64_t operations, double elapsed_s) {
  return formatted("{:.3f} s ({:.0f} operations/s)", elapsed_s,
                   static_cast<double>(operations) / elapsed_s);
}

}  // namespace

Status check_ticket_file(const std::filesystem::path& file, const CheckOptions& options,
                         RunResult& result) {
  const auto began = std::chrono::steady_clock::now();
  const auto history = read_history(file);
  if (!history.ok()) return history.error();
  const double read_s = seconds_since(began);
  const Verdict verdict = check(*history, options);
  const double check_s = seconds_since(began) - read_s;
  std::string& text = result.summary;
  text += formatted("{} operations on {} sequences: {}; {} faults\n", verdict.operations,
                    verdict.sequences,
                    describe_outcomes(verdict.operations, verdict.failed, verdict.unknown),
                    history->faults.size());
  text += formatted("read in {}, checked in {}", describe_speed(verdict.operations, read_s),
                    describe_speed(verdict.operations, check_s));
  if (verdict.searched > 0) {
    text += formatted("; {} sequences needed the general checker", verdict.searched);
  }
  text += "\n" + describe(*history, verdict);
  result.rate(kSequencesSubject, rating_of(verdict.decision),
              quantity(verdict.operations, "request"));
  return {};
}

int run_report(const std::filesystem::path& file, std::filesystem::path out) {
  const auto history = read_history(file);
  if (!history.ok()) {
    std::fprintf(stderr, "%s\n", history.error().message.c_str());
    return kExitUsage;
  }
  const auto directory = file.parent_path();
  auto facts = read_run_facts(directory / "run.json");
  if (!facts.ok()) {
    const std::string reason = facts.error().message;
    std::printf("without the run's parameters: %s\n", reason.c_str());
    facts = RunFacts{};
    // A damaged file may have recorded failures.
    std::error_code ignored;
    if (std::filesystem::exists(directory / "run.json", ignored)) facts->failures = {reason};
  }
  if (out.empty()) out = directory / "report.html";
  const Verdict verdict = check(*history);
  if (Status done = write_report(out, *history, verdict, *facts); !done.ok()) {
    std::fprintf(stderr, "%s\n", done.error().message.c_str());
    return kExitUsage;
  }
  std::printf("%s\n", out.c_str());
  return worst_rating(judgments_of(verdict, *facts)) <= Rating::kValid ? kExitPassed : kExitFailed;
}

int run_cross_check(std::uint64_t seed, std::uint64_t histories) {
  const auto began = std::chrono::steady_clock::now();
  const CrossCheck result = cross_check(seed, histories);
  std::printf(
      "%llu random histories from seed %llu: %llu valid, %llu violated; %llu needed the"
      " general checker; %.0f histories per second\n",
      static_cast<unsigned long long>(result.sequences), static_cast<unsigned long long>(seed),
      static_cast<unsigned long long>(result.valid),
      static_cast<unsigned long long>(result.violated),
      static_cast<unsigned long long>(result.left_open),
      static_cast<double>(result.sequences) / seconds_since(began));
  if (result.difference.empty()) return kExitPassed;
  std::printf("%s", result.difference.c_str());
  return kExitFailed;
}

}  // namespace ticketd::jepsen
