#include "cli/series/recovery_advice.h"

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/lists/lines/notes.h"
#include "services/series/encoding.h"
#include "services/series/text/words.h"

namespace ticketd::cli {

std::string series_totals(const replica::RecoveryPlan& plan) {
  std::uint64_t known = 0, numbers = 0;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag) continue;
    const series::Counts counts = series::decode_record<series::StoredSeries>(record.value)->counts;
    ++known;
    numbers += counts.documents() + counts.lost;
  }
  if (known == 0) return "";
  return formatted("It has {} series with {}{}. Series will be paused until you resume them.\n",
                   known, numbers, numbers == 1 ? " number" : " numbers");
}

std::string awaited_numbers(const replica::RecoveryPlan& plan) {
  SomeMessages lines;
  for (const auto& [name, awaited] : plan.awaited) {
    if (awaited.numbers.empty()) continue;
    lines.add("  " + escaped(name) + "  " + escaped(awaited.numbers.back().text) +
              (awaited.missing ? " (this series will be created)" : ""));
  }
  if (lines.empty()) return "";
  return formatted(
      "Otherwise `series resume` needs lists that reach these numbers, or --never-used:\n"
      "  {}\n",
      lines.text());
}

std::string how_to_resume(const replica::RecoveryPlan& plan, const SuggestedCommands& commands) {
  SomeMessages lines;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag) continue;
    const std::string name = record.key.substr(1);
    const std::string words = series::shell_word(name) + " FILE";
    lines.add(name.starts_with('-')
                  ? commands.with_options("ticketd series resume") + " -- " + words
                  : commands.with_options("ticketd series resume " + words));
  }
  const std::string all = commands.with_options("ticketd series resume --all");
  if (lines.empty()) {
    return formatted(
        "Series are paused, although this data has none.\n"
        "If you had some, create them again once the cluster runs, and run\n"
        "`{}` for each.\n"
        "Then run `{}`, so that new series can issue numbers.\n",
        commands.with_options("ticketd series resume NAME FILE"), all);
  }
  return formatted(
      "All series are paused. First repeat any lost creations, new formats, imports and closings.\n"
      "Then export the documents of each series from your applications to a new FILE, and run:\n"
      "  {}\n"
      "When every series has had its FILE, end the pause:\n"
      "  {}\n"
      "Then make a new backup. docs/invoices/resume.md explains each step.",
      lines.text(), all);
}

}  // namespace ticketd::cli
