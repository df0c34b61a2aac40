#include "cli/lists/guesses/titles.h"

#include <algorithm>
#include <cctype>

namespace ticketd::cli {

std::string words_of_title(std::string_view title) {
  std::string words = " ";
  bool follows_lower = false;
  for (const char each : title) {
    const auto byte = static_cast<unsigned char>(each);
    const bool is_letter = std::isalnum(byte) != 0 || byte > 0x7f || each == '#';
    if ((!is_letter || (follows_lower && std::isupper(byte) != 0)) && words.back() != ' ')
      words += ' ';
    if (is_letter) words += static_cast<char>(std::tolower(byte));
    follows_lower = std::islower(byte) != 0;
  }
  return words.back() == ' ' ? words : words + ' ';
}

bool has_stem(std::string_view words, std::string_view stems) {
  while (!stems.empty()) {
    const std::string_view stem = stems.substr(0, stems.find('|'));
    if (words.contains(stem)) return true;
    stems.remove_prefix(std::min(stem.size() + 1, stems.size()));
  }
  return false;
}

bool says_only(std::string_view words, std::string_view stems) {
  // A longer word is a compound, such as Versanddatum. Short ones are fillers, such as "of".
  constexpr std::size_t kPlainBytesMax = 7, kFillerBytesMax = 2;
  bool has_said = false;
  while (words.size() > 1) {
    const std::size_t size = words.find(' ', 1) - 1;
    const std::string_view word = words.substr(0, size + 2);
    words.remove_prefix(size + 1);
    const bool says =
        has_stem(word, kInvoiceStems) || (size <= kPlainBytesMax && has_stem(word, stems));
    if (word == " id " || (!says && size > kFillerBytesMax && word != " utc ")) return false;
    has_said = has_said || says;
  }
  return has_said;
}

}  // namespace ticketd::cli
