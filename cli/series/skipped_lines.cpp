#include "cli/series/skipped_lines.h"

#include "base/text/format.h"
#include "cli/console.h"
#include "cli/series/plan.h"
#include "services/series/text/words.h"

namespace ticketd::cli {

SkippedLines::SkippedLines(const std::vector<SkippedLine>& lines) : lines_(lines) {
  for (const SkippedLine& line : lines) {
    if (line.place) is_own_.emplace(key_of(line), false);
  }
}

SkippedLines::Key SkippedLines::key_of(const SkippedLine& line) {
  return {line.series, line.place->period, line.place->number};
}

void SkippedLines::observe(std::string_view name, const series::Document& document) {
  if (document.is_imported || document.state >= series::State::kBefore) return;
  const auto merged = is_own_.find({name, document.period, *document.number});
  if (merged != is_own_.end()) merged->second = true;
}

std::vector<const SkippedLine*> SkippedLines::notable() const {
  std::vector<const SkippedLine*> found;
  for (const SkippedLine& line : lines_) {
    if (!line.place || is_own_.at(key_of(line))) found.push_back(&line);
  }
  return found;
}

void SkippedLines::print() const {
  const std::vector<const SkippedLine*> all = notable();
  for (const SkippedLine* line : all | std::views::take(kNamedMax))
    print_note(series::in_single_quotes(line->file) + ": " + line->text);
  if (all.size() > kNamedMax) print_note(formatted("... and {} more", all.size() - kNamedMax));
}

}  // namespace ticketd::cli
