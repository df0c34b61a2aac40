#include "redis/parser.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/memory.h"
#include "base/text/ascii.h"
#include "base/text/format.h"

namespace ticketd::redis {

namespace {

/// Maximum size of a line that contains a count or a length, including the newline.
constexpr std::size_t kNumberLineBytes = 32;
/// Number of bytes to copy into the buffer at a time. It grows only with the request, to avoid
/// copying much data that belongs to the next one.
constexpr std::size_t kPieceBytes = 256;
/// Buffers that have grown beyond this size are freed after use.
constexpr std::size_t kBytesKept = 4096;
/// The memory of an argument, apart from its text.
constexpr std::size_t kWordBytes = sizeof(Word) + sizeof(std::string_view);
/// Redis refuses a higher count without reading on.
constexpr std::size_t kCountMax = std::numeric_limits<std::int32_t>::max();

bool is_visible(char c) { return c > ' ' && c <= '~'; }
/// Replaces invisible characters with a question mark, for messages.
char shown(char c) { return is_visible(c) ? c : '?'; }

}  // namespace

[[gnu::flatten]] Parsed Parser::next(std::string_view& input) {
  if (whole_) {
    reset();
  }
  while (!input.empty()) {
    const bool fresh = held_.empty();
    const std::size_t before = held_.size();
    const std::string_view piece = fresh ? input : input.substr(0, std::max(kPieceBytes, before));
    if (!fresh) {
      held_.append(piece);
    }
    const std::string_view text = fresh ? piece : std::string_view(held_);
    const Step step = scan(text);
    if (step >= Step::kWrong) {
      reset();
      if (step == Step::kRefused) return RefusedBatch{std::move(fault_)};
      return ProtocolError{std::move(fault_)};
    }
    if (step == Step::kMore) {
      if (fresh) {
        held_.assign(piece);
      }
      input.remove_prefix(piece.size());
      continue;
    }
    input.remove_prefix(at_ - before);
    if (!words_.empty()) {
      piece_ = fresh ? text.substr(0, at_) : std::string_view();
      return result(text);
    }
    reset();
  }
  return NeedMore{};
}

std::size_t Parser::take_repeats(std::string_view& input, std::size_t most) const {
  if (!whole_ || piece_.empty()) {
    return 0;
  }
  std::size_t repeats = 0;
  while (repeats < most && input.starts_with(piece_)) {
    input.remove_prefix(piece_.size());
    ++repeats;
  }
  return repeats;
}

Parsed Parser::result(std::string_view text) {
  const std::string_view from = expected_ == Expected::kInline ? inline_text_ : text;
  arguments_.clear();
  for (const Word& word : words_) {
    arguments_.push_back(from.substr(word.at, word.size));
  }
  whole_ = true;
  return Arguments(arguments_);
}

void Parser::reset() {
  whole_ = false;
  piece_ = {};
  clear_keeping(held_, kBytesKept);
  clear_keeping(inline_text_, kBytesKept);
  expected_ = Expected::kAny;
  at_ = searched_ = 0;
  if (words_.capacity() > kBytesKept / kWordBytes) {
    words_ = std::vector<Word>();
    arguments_ = std::vector<std::string_view>();
  }
  words_.clear();
}

[[gnu::noinline]] Parser::Step Parser::wrong(std::string message) {
  fault_ = std::move(message);
  return Step::kWrong;
}

Parser::Step Parser::scan(std::string_view text) {
  Step step = Step::kWhole;
  do {
    switch (expected_) {
      case Expected::kAny:
        expected_ = text.front() == '*' ? Expected::kCount : Expected::kInline;
        break;
      case Expected::kCount:
        step = scan_count(text);
        break;
      case Expected::kLength:
        step = scan_length(text);
        break;
      case Expected::kData:
        step = scan_data(text);
        break;
      case Expected::kInline:
        return scan_inline(text);
    }
  } while (step == Step::kWhole && expected_ != Expected::kAny);
  return step;
}

Parser::Step Parser::take_number(std::string_view text, std::string_view fault,
                                 std::optional<std::int64_t>& number) {
  const std::string_view window = text.substr(at_, kNumberLineBytes);
  const std::size_t end = window.find('\n');
  if (end == std::string_view::npos) {
    return window.size() < kNumberLineBytes ? Step::kMore : wrong(std::string(fault));
  }
  if (end > 1 && window[end - 1] == '\r') {
    number = whole_number<std::int64_t>(window.substr(1, end - 2));
  }
  at_ += end + 1;
  return Step::kWhole;
}

Parser::Step Parser::scan_count(std::string_view text) {
  std::optional<std::int64_t> count;
  const Step step = take_number(text, "too big mbulk count string", count);
  if (step != Step::kWhole) {
    return step;
  }
  if (!count || *count > static_cast<std::int64_t>(admit_ ? kCountMax : limits_.arguments)) {
    return wrong("invalid multibulk length");
  }
  arguments_left_ = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  room_ = arguments_left_ > limits_.arguments ? 0 : limits_.request_bytes;
  expected_ = arguments_left_ > 0 ? Expected::kLength : Expected::kAny;
  return Step::kWhole;
}

Parser::Step Parser::scan_length(std::string_view text) {
  if (at_ == text.size()) {
    return Step::kMore;
  }
  if (text[at_] != '$') {
    return wrong(formatted("expected '$', got '{}'", shown(text[at_])));
  }
  std::optional<std::int64_t> length;
  const Step step = take_number(text, "too big bulk count string", length);
  if (step != Step::kWhole) {
    return step;
  }
  if (!length || *length < 0 || *length > static_cast<std::int64_t>(limits_.argument_bytes)) {
    return wrong("invalid bulk length");
  }
  length_ = static_cast<std::size_t>(*length);
  expected_ = Expected::kData;
  return at_ + length_ + 2 > room_ ? make_room(text) : Step::kWhole;
}

bool Parser::is_batch(std::string_view text) const {
  return admit_ && !words_.empty() &&
         equals_ignoring_case(text.substr(words_[0].at, words_[0].size), kBatchCommand);
}

[[gnu::noinline]] Parser::Step Parser::make_room(std::string_view text) {
  const std::size_t count = words_.size() + arguments_left_, size = at_ + length_ + 2;
  if (words_.empty() && length_ == kBatchCommand.size() && admit_) return Step::kWhole;
  if (!is_batch(text)) {
    return wrong(count > limits_.arguments ? "invalid multibulk length" : "too big request");
  }
  if (count > limits_.batch_arguments || size > limits_.batch_bytes) {
    fault_ = formatted(
        "ERR a batch may have {} arguments and {} bytes: send the takes in several smaller batches",
        limits_.batch_arguments, limits_.batch_bytes);
    return Step::kRefused;
  }
  if (words_.size() == 1) return Step::kWhole;  // the series comes next
  const std::size_t overhead = count * kWordBytes;
  if (size + overhead <= limits_.request_bytes) {
    room_ = limits_.request_bytes - overhead;
    return Step::kWhole;
  }
  room_ = std::min(size + limits_.request_bytes, limits_.batch_bytes);
  const Status admitted = admit_(text.substr(words_[1].at, words_[1].size), room_ + overhead);
  if (!admitted) {
    fault_ = admitted.error().message;
    return Step::kRefused;
  }
  words_.reserve(count);
  return Step::kWhole;
}

Parser::Step Parser::scan_data(std::string_view text) {
  if (text.size() < at_ + length_ + 2) {
    return Step::kMore;
  }
  // Unlike Redis, check the two bytes after the data. If they are not CRLF, the length was wrong.
  if (text[at_ + length_] != '\r' || text[at_ + length_ + 1] != '\n') {
    return wrong("expected CRLF after a bulk string");
  }
  words_.push_back({at_, length_});
  at_ += length_ + 2;
  expected_ = --arguments_left_ > 0 ? Expected::kLength : Expected::kAny;
  return Step::kWhole;
}

[[gnu::noinline]] Parser::Step Parser::scan_inline(std::string_view text) {
  const std::size_t end = text.find('\n', searched_);
  if (std::min(end, text.size()) > limits_.request_bytes) {
    return wrong("too big inline request");
  }
  if (end == std::string_view::npos) {
    searched_ = text.size();
    return Step::kMore;
  }
  std::string_view line = text.substr(0, end);
  if (line.ends_with('\r')) {
    line.remove_suffix(1);
  }
  // Skip the control sequences that telnet sends, for example after Ctrl-C.
  while (!line.empty() && !is_visible(line.front()) && line.front() != ' ') {
    line.remove_prefix(1);
  }
  if (!split_words(line, inline_text_, words_)) {
    return wrong("unbalanced quotes in request");
  }
  if (words_.size() > limits_.arguments && !is_batch(inline_text_)) {
    return wrong("too many arguments in an inline request");
  }
  at_ = end + 1;
  return Step::kWhole;
}

}  // namespace ticketd::redis
