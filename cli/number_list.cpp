#include "cli/number_list.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/escaped.h"
#include "base/text_file.h"
#include "cli/values.h"
#include "services/ticket/change.h"

namespace ticketd::cli {
namespace {

/// Maximum size of a list, enough for millions of sequences.
constexpr std::size_t kListBytesMax = std::size_t{1} << 30;
/// Maximum length of the quoted line in an error message.
constexpr std::size_t kFaultBytesMax = 200;

Result<std::pair<std::string, std::uint64_t>> parse_line(std::string_view line) {
  const std::size_t tab = line.find('\t');
  if (tab == std::string_view::npos) return Error{"there is no tab between key and number"};
  if (line.find('\t', tab + 1) != std::string_view::npos) {
    return Error{"there is more than one tab; a tab in a key is written \\x09"};
  }
  const std::string_view written = line.substr(0, tab);
  Result<std::string> key = unescaped(written);
  if (!key) return key.error();
  // Reject raw bytes that number_line() would have escaped. We detect them by escaping the text
  // again. In valid text, that changes only the backslashes, each of which grows by 3 bytes.
  constexpr std::size_t kAddedByEscape = 3;
  const auto escapes = static_cast<std::size_t>(std::count(written.begin(), written.end(), '\\'));
  if (escaped(written).size() != written.size() + kAddedByEscape * escapes) {
    return Error{"the key '" + escaped(*key).substr(0, kFaultBytesMax) +
                 "' contains control characters or bytes that are not UTF-8: save the list as "
                 "UTF-8. If the bytes are intended, write each of them as \\xHH"};
  }
  if (key->size() > ticket::kMaxNameBytes) {
    return Error{"the key is longer than " + std::to_string(ticket::kMaxNameBytes) + " bytes"};
  }
  const Result<std::uint64_t> last =
      parse_number(line.substr(tab + 1), 0, std::numeric_limits<std::uint64_t>::max());
  if (!last) return Error{"the number " + escaped(last.error().message.substr(0, kFaultBytesMax))};
  return std::pair(*std::move(key), *last);
}

Result<Numbers> read_file(const std::string& path, Result<Numbers> parse(std::string_view text)) {
  const Result<std::string> text = read_text_file(path == "-" ? "/dev/stdin" : path, kListBytesMax);
  if (!text) return text.error();
  Result<Numbers> numbers = parse(*text);
  return numbers ? std::move(numbers) : Error{"'" + path + "': " + numbers.error().message};
}

}  // namespace

std::string number_line(std::string_view key, std::uint64_t last) {
  return escaped(key) + "\t" + std::to_string(last) + "\n";
}

Result<Numbers> parse_numbers(std::string_view text) {
  const Result<std::string> plain = plain_text(text);
  if (!plain) return plain.error();
  text = *plain;
  Numbers numbers;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = text.find('\n');
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (line.empty()) continue;
    Result<std::pair<std::string, std::uint64_t>> parsed = parse_line(line);
    if (!parsed) return Error{"line " + std::to_string(number) + ": " + parsed.error().message};
    std::uint64_t& last = numbers[std::move(parsed->first)];
    last = std::max(last, parsed->second);
  }
  return numbers;
}

Result<Numbers> parse_floors(std::string_view text) {
  if (!text.empty() && !text.ends_with('\n') && !text.ends_with('\r')) {
    return Error{
        "the last line does not end with a newline, so the list may be truncated. If the list is "
        "complete, add the newline"};
  }
  return parse_numbers(text);
}

Result<Numbers> read_numbers(const std::string& path) { return read_file(path, parse_numbers); }

Result<Numbers> read_floors(const std::string& path) { return read_file(path, parse_floors); }

}  // namespace ticketd::cli
