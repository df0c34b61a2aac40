#include "cli/options/option_table.h"

#include <algorithm>
#include <cctype>

namespace ticketd::cli {

std::string spelled(Option option) {
  std::string name = option->name;
  std::replace(name.begin(), name.end(), '_', '-');
  return "--" + name;
}

std::string variable_of(Option option) {
  std::string name = "TICKETD_";
  for (const char letter : std::string_view(option->name)) {
    name += static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  }
  return name;
}

const OptionRow* find_option(std::string_view name) {
  std::string canonical(name);
  std::replace(canonical.begin(), canonical.end(), '-', '_');
  for (const OptionRow& row : kOptions) {
    if (canonical == row.name) return &row;
  }
  return nullptr;
}

const OptionRow* find_option(char letter) {
  for (const OptionRow& row : kOptions) {
    if (letter != 0 && letter == row.letter) return &row;
  }
  return nullptr;
}

}  // namespace ticketd::cli
