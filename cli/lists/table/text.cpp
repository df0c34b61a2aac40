#include "cli/lists/table/text.h"

#include <algorithm>

#include "cli/lists/table/layout.h"

namespace ticketd::cli {
namespace {

constexpr std::size_t kPartBytes = 64 << 10;

}  // namespace

ListText::Source ListText::source_of(std::string_view saved) {
  return [saved](std::size_t bytes) mutable -> Result<std::string> {
    const std::string_view part = saved.substr(0, bytes);
    saved.remove_prefix(part.size());
    return std::string(part);
  };
}

Result<std::string_view> ListText::beginning() {
  while (true) {
    std::string_view below = rest();
    for (std::size_t i = 0; i < kLayoutRecords; ++i) take_any_record(below);
    if (!may_continue(below)) return rest();
    if (Status more = read_more(); !more) return more.error();
  }
}

Status ListText::read_records(const ListColumns& columns, std::size_t header_line, ListNotes& notes,
                              const std::function<Status(std::string_view record)>& read) {
  while (!is_at_end()) {
    std::string_view below = rest();
    // Files that were joined with `cat` have a byte order mark in the middle.
    if (below.starts_with("\ufeff")) below.remove_prefix(3);
    const std::string_view record =
        notes.line_number < header_line ? take_any_record(below) : columns.take_record(below);
    if (may_continue(below)) {
      if (Status more = read_more(); !more) return more;
      continue;
    }
    consumed_ = text_.size() - below.size();
    ++notes.line_number;
    if (Status used = read(record); !used) notes.errors.add(notes.at_line(used.error().message));
    notes.line_number += static_cast<std::size_t>(std::ranges::count(record, '\n'));
  }
  return {};
}

Status ListText::read_more() {
  text_.erase(0, std::exchange(consumed_, 0));
  const std::size_t bytes = std::max(kPartBytes, text_.size());
  const Result<std::string> saved = source_(bytes);
  if (!saved) return saved.error();
  is_complete_ = saved->size() < bytes;
  const Result<std::string> part = decoder_.decode(*saved, is_complete_);
  if (!part) return part.error();
  text_ += *part;
  if (!part->empty()) ends_with_newline_ = part->ends_with('\n');
  return {};
}

}  // namespace ticketd::cli
