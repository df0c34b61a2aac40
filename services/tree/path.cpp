#include "services/tree/path.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <limits>

#include "base/utf8.h"

namespace ticketd::tree {

namespace {

constexpr std::size_t kDigits = 10;

/// Returns true for characters that ZooKeeper refuses. These include characters above U+FFFF,
/// because Java stores them as surrogate pairs.
bool is_refused(std::uint32_t character) {
  return character <= 0x1f || (character >= 0x7f && character <= 0x9f) ||
         (character >= 0xd800 && character <= 0xf8ff) || character >= 0xfff0;
}

bool has_valid_characters(std::string_view path) {
  const auto is_printable_ascii = [](char each) { return each >= ' ' && each <= '~'; };
  if (std::all_of(path.begin(), path.end(), is_printable_ascii)) return true;
  while (const std::optional<Utf8Character> character = first_character(path)) {
    if (is_refused(character->code)) return false;
    path.remove_prefix(character->bytes);
  }
  return path.empty();
}

}  // namespace

bool is_valid_path(std::string_view path) {
  if (path == "/") return true;
  if (path.size() > kPathBytesMax) return false;
  if (path.empty() || path.front() != '/' || path.back() == '/') return false;
  if (!has_valid_characters(path)) return false;
  for (std::size_t begin = 1; begin <= path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    const std::string_view name = path.substr(begin, end - begin);
    if (name.empty() || name == "." || name == "..") return false;
    begin = end + 1;
  }
  return true;
}

bool is_reserved_path(std::string_view path) {
  constexpr std::array<std::string_view, 4> kReserved = {"/", "/zookeeper", "/zookeeper/quota",
                                                         "/zookeeper/config"};
  return std::ranges::contains(kReserved, path);
}

std::string_view parent_path(std::string_view path) {
  if (path == "/") return {};
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

std::uint64_t number_after(std::string_view path) {
  constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();
  const std::size_t begin = path.find_last_not_of("0123456789") + 1;
  if (path.size() - begin < kDigits) return 0;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(path.data() + begin, path.data() + path.size(), number);
  return error != std::errc() || number == kMost ? kMost : number + 1;
}

std::string numbered(std::string_view path, std::uint64_t number) {
  const std::string digits = std::to_string(number);
  const std::size_t zeros = kDigits - std::min(digits.size(), kDigits);
  return std::string(path).append(zeros, '0').append(digits);
}

}  // namespace ticketd::tree
