// bench: measures the throughput and latency of a cluster, or of any other server.
#include <unistd.h>

#include "cli/commands/bench_view.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/load/generator.h"
#include "cli/progress.h"
#include "server/run.h"

namespace ticketd::cli {
namespace {

/// Prints progress. On a terminal, each line replaces the previous one.
class BenchProgress {
 public:
  void show(const load::Progress& progress) {
    const std::string line = progress_line(progress);
    if (on_terminal_) {
      print_part(kClearLine + line);
      shown_ = true;
    } else {
      print_note(line);
    }
  }
  void end() {
    if (shown_) {
      print_note("");
    }
  }

 private:
  const bool on_terminal_ = ::isatty(STDERR_FILENO) == 1;
  bool shown_ = false;
};

/// Adds advice about tokens, which nodes with --access may require.
std::string with_advice(const std::string& message) {
  const bool wants_token = message.find("401 Unauthorized") != std::string::npos ||
                           message.find("NOAUTH") != std::string::npos;
  return message + (wants_token ? "; use --token-file" : "");
}

}  // namespace

int bench(const BenchCommand& command) {
  load::Options options = command.load;
  options.stop = &interrupted();
  BenchProgress progress;
  const Result<load::Report> report =
      load::generate(options, [&](const load::Progress& now) { progress.show(now); });
  progress.end();
  if (!report) return fail(with_advice(report.error().message));
  const Status printed =
      print_result(command.json ? bench_json(options, *report) : bench_text(options, *report));
  if (!printed || report->done() == 0) {
    print_error(printed ? with_advice("no request succeeded: " + report->first_failure)
                        : printed.error().message);
    return server::kExitError;
  }
  return server::kExitOk;
}

}  // namespace ticketd::cli
