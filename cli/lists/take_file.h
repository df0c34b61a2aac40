// The file of `ticketd series take --file`. docs/invoices/billing-run.md describes it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/lists/table/dates.h"
#include "cli/options/list_options.h"
#include "services/series/request.h"

namespace ticketd::cli {

struct TakeFile {
  /// In the order of the file. Empty if the file has only a header.
  std::vector<series::TakeList> batches;
  /// The line number of each take, across all batches.
  std::vector<std::size_t> lines;
  /// Messages that say how the file was understood.
  std::vector<std::string> notes;
};

/// `defaults` supplies a missing date or period. A take cannot be undone, so this function fails,
/// and names the lines, wherever it would have to guess. `is_allowed` may be empty, and is called
/// only for a date that has several meanings.
Result<TakeFile> parse_takes(std::string_view saved, const ListOptions& options,
                             const series::Take& defaults, const DateTest& is_allowed = {});

}  // namespace ticketd::cli
