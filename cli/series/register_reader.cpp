#include "cli/series/register_reader.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "cli/progress.h"

namespace ticketd::cli {

RegisterReader::RegisterReader(SeriesClient& client, std::span<const series::Outcome> all,
                               std::string period)
    : client_(client), period_(std::move(period)) {
  for (const series::Outcome& shown : all) {
    std::ranges::move(parts_of(shown), std::back_inserter(unrequested_));
  }
}

std::vector<RegisterReader::Part> RegisterReader::parts_of(const series::Outcome& shown) const {
  const std::string& name = shown.series.front().name;
  std::vector<Part> parts;
  for (const series::Period& each : shown.periods) {
    if (!period_.empty() && each.label != period_) continue;
    const series::Counts& counts = each.counts;
    parts.push_back(
        {{name, each.label}, counts.issued + counts.voids + counts.lost + each.contents.gaps});
  }
  // Ask for an unknown period too, so that the leader says if the series has no periods.
  if (parts.empty() && !period_.empty()) parts.push_back({{name, period_}});
  return parts;
}

Result<series::Outcome> RegisterReader::next_first_page() {
  const auto store = [this](series::Outcome page) { first_pages_.push_back(std::move(page)); };
  for (; first_pages_.empty() && !unrequested_.empty(); unrequested_.pop_front()) {
    pipeline_.add(std::move(unrequested_.front().request), store, unrequested_.front().lines);
  }
  const Status sent = pipeline_.finish();
  if (first_pages_.empty()) return sent.error();
  series::Outcome page = std::move(first_pages_.front());
  first_pages_.pop_front();
  return page;
}

Status RegisterReader::read(const series::Outcome& shown, const SeriesClient::OnPage& on_page,
                            bool prints_pages) {
  std::vector<Part> parts = parts_of(shown);
  std::uint64_t all = 0, done = 0;
  for (const Part& part : parts) all += part.lines;
  const bool prints_to_terminal = prints_pages && ::isatty(STDOUT_FILENO) != 0;
  std::optional<Progress> progress;  // a single page must not clear the caller's line
  for (Part& part : parts) {
    for (Result<series::Outcome> page = next_first_page();; page = client_.ask(part.request)) {
      if (!page) return page.error();
      if (generation_in(*page) != generation_in(shown))
        return Error{"another command has just replaced the import. Run the same command again"};
      if (Status used = on_page(*page); !used) return used;
      done += page->documents.size();
      if (!page->more) break;
      // The line of progress would garble a register that is printed to the same terminal.
      if (!progress && !prints_to_terminal) progress.emplace();
      if (progress) progress->show("read", done, std::max(all, done), "numbers");
      part.request.from = *page->documents.back().number + 1;
    }
  }
  return {};
}

Status RegisterReader::read_lines(const series::Outcome& shown,
                                  const std::function<void(const series::Document&)>& on_line) {
  return read(shown, [&on_line](const series::Outcome& page) {
    std::ranges::for_each(page.documents, on_line);
    return Status();
  });
}

}  // namespace ticketd::cli
