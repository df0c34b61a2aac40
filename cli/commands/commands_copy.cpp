// copy-tree: copies a tree of nodes from one cluster to another.
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <sstream>
#include <utility>

#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/text_decoder.h"
#include "base/text/text_file.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/copy/copier.h"
#include "cli/progress.h"
#include "net/tls/private_key.h"
#include "server/run.h"

namespace ticketd::cli {
namespace {

constexpr std::chrono::seconds kBetweenLines{1};

/// Reads USER:PASSWORD from each line. Credentials are in a file because other users can read the
/// arguments of a process.
Result<std::vector<std::string>> read_proofs(const std::string& file) {
  std::vector<std::string> credentials;
  if (file.empty()) return credentials;
  const Result<std::string> read = read_text_file(file);
  if (!read) return read.error();
  const Result<std::string> text = plain_text(*read);
  if (!text) return Error{file + ": " + text.error().message};
  std::istringstream lines(*text);
  for (std::string line; std::getline(lines, line);) {
    if (line.empty()) continue;
    if (!line.contains(':')) {
      return Error{file + " must have USER:PASSWORD on each line"};
    }
    credentials.push_back(std::move(line));
  }
  if (credentials.empty()) return Error{file + " has no USER:PASSWORD"};
  return credentials;
}

std::string report_line(const char* name, std::uint64_t count, const std::string& more = "") {
  std::string out = formatted("{:<12} {:>10}  {}", name, count, more);
  out.erase(out.find_last_not_of(' ') + 1);
  return out + "\n";
}

std::string copy_text(const copy::Options& options, const copy::Report& report) {
  std::string out = options.dry_run ? "dry run, nothing was changed\n" : "";
  out += report_line("created", report.created);
  out += report_line("changed", report.changed);
  out += report_line("deleted", report.deleted);
  out += report_line("unchanged", report.unchanged);
  const bool whole = options.top == "/";
  out += report_line("skipped", report.ephemeral,
                     std::string("ephemeral nodes") + (whole ? ", and /zookeeper" : ""));
  if (report.only_at_target > 0) {
    out += report_line("only there", report.only_at_target,
                       "nodes that exist only at the target; see --delete");
  }
  return out + report_line("failed", report.failed);
}

std::string copy_json(const copy::Options& options, const copy::Report& report) {
  Json json = Json::object();
  json.add("dry_run", options.dry_run);
  json.add("created", report.created);
  json.add("changed", report.changed);
  json.add("deleted", report.deleted);
  json.add("unchanged", report.unchanged);
  json.add("ephemeral", report.ephemeral);
  json.add("only_at_target", report.only_at_target);
  json.add("counters", report.advanced);
  json.add("passes", report.passes);
  json.add("failed", report.failed);
  Json failures = Json::array();
  for (const copy::Failure& failure : report.failures) {
    failures.push_back({{"path", failure.path}, {"reason", failure.why}});
  }
  json.add("failures", failures);
  return json.text() + "\n";
}

std::string copy_progress(const copy::Report& report) {
  return formatted("compared {} nodes, created {}, changed {}{}", report.compared, report.created,
                   report.changed,
                   report.failed > 0 ? formatted(", failed {}", report.failed) : "");
}

/// Prints progress on standard error, at most once a second. On a terminal, each line replaces the
/// previous one.
class CopyProgress {
 public:
  explicit CopyProgress(bool follows) : follows_(follows) {}

  void show(const copy::Report& report) {
    const auto now = std::chrono::steady_clock::now();
    const bool begins_to_follow = follows_ && report.passes > 0 && !told_;
    if (now < next_ && !begins_to_follow) return;
    next_ = now + kBetweenLines;
    if (begins_to_follow) {
      told_ = true;
      end();
      print_note("everything is copied; now copying new changes until SIGINT or SIGTERM");
    }
    const std::string line = copy_progress(report);
    if (line == last_) return;
    last_ = line;
    if (!on_terminal_) return print_note(line);
    print_part(kClearLine + line);
    shown_ = true;
  }
  void end() {
    if (shown_) print_note("");
    shown_ = false;
  }

 private:
  const bool follows_;
  const bool on_terminal_ = ::isatty(STDERR_FILENO) == 1;
  std::chrono::steady_clock::time_point next_ = std::chrono::steady_clock::now() + kBetweenLines;
  std::string last_;
  bool shown_ = false;
  bool told_ = false;
};

void print_failures(const copy::Report& report) {
  for (const copy::Failure& each : report.failures) print_error(each.path + ": " + each.why);
  if (report.failed > report.failures.size()) {
    print_error(formatted("and {} more nodes", report.failed - report.failures.size()));
  }
}

}  // namespace

int copy_tree(const CopyTreeCommand& command) {
  copy::Options options = command.copy;
  for (const auto& [side, files] :
       {std::pair(&options.from, &command.from_tls), std::pair(&options.to, &command.to_tls)}) {
    if (files->ca.empty()) continue;
    const tls::Context::Made context = tls::Context::for_load(files->ca);
    if (!context) return fail(context.error());
    if (!files->certificate.empty()) {
      const Status used = tls::use_certificate((*context)->get(), files->certificate);
      if (!used) return fail(used.error());
    }
    side->tls = *context;
  }
  Result<std::vector<std::string>> from = read_proofs(command.from_auth);
  if (!from) return fail(from.error());
  Result<std::vector<std::string>> to = read_proofs(command.to_auth);
  if (!to) return fail(to.error());
  options.from.credentials = *std::move(from);
  options.to.credentials = *std::move(to);
  options.stop = options.from.stop = options.to.stop = &interrupted();
  CopyProgress progress(options.follow);
  for (copy::Session::Options* side : {&options.from, &options.to}) {
    const char* const name = side == &options.from ? "source" : "target";
    side->on_outage = [name](const std::string& why) {
      print_error(formatted("the {} is unavailable: {}; still trying", name, why));
    };
    // With --follow, never stop trying to reconnect.
    if (options.follow) side->timeout = std::chrono::hours(24 * 365);
  }
  copy::Copier copier(options, [&](const copy::Report& report) { progress.show(report); });
  const Status done = copier.run();
  progress.end();
  const copy::Report& report = copier.report();
  print_failures(report);
  const Status printed =
      print_result(command.json ? copy_json(options, report) : copy_text(options, report));
  if (!done) return fail(done.error());
  if (!printed) return fail(printed.error());
  return report.failed == 0 ? server::kExitOk : server::kExitError;
}

}  // namespace ticketd::cli
