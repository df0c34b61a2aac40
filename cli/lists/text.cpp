#include "cli/lists/text.h"

#include <algorithm>

#include "base/text/text_file.h"
#include "cli/lists/table_line.h"

namespace ticketd::cli {
namespace {

constexpr std::size_t kPartBytes = 64 << 10;

}  // namespace

Status ListText::read_more() {
  text_.erase(0, std::exchange(consumed_, 0));
  const Result<std::string> part = std::exchange(has_begun_, true)
                                       ? read_next(std::max(kPartBytes, text_.size()))
                                       : read_first();
  if (!part) return part.error();
  text_ += *part;
  if (!part->empty()) ends_with_newline_ = part->ends_with('\n');
  return {};
}

Result<std::string> ListText::read_first() {
  Result<std::string> saved = source_(kPartBytes);
  if (!saved) return saved;
  is_complete_ = saved->size() < kPartBytes;
  if (!is_complete_ && is_utf16(*saved)) {
    Result<std::string> rest = source_(std::string::npos);
    if (!rest) return rest;
    saved = std::move(rest->insert(0, *saved));
    is_complete_ = true;
  }
  ends_with_carriage_return_ = saved->ends_with('\r');
  return table_text(*saved);
}

Result<std::string> ListText::read_next(std::size_t bytes) {
  Result<std::string> saved = source_(bytes);
  if (!saved) return saved;
  is_complete_ = saved->size() < bytes;
  const bool continues_line_end = ends_with_carriage_return_ && saved->starts_with('\n');
  ends_with_carriage_return_ = saved->ends_with('\r');
  return with_line_feeds(std::string_view(*saved).substr(continues_line_end ? 1 : 0));
}

}  // namespace ticketd::cli
