#include "cli/options/package_files.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "cli/options/option_table.h"

namespace ticketd::cli {
namespace {

constexpr const char* kHead =
    R"(# Options of a ticketd node: see ticketd.conf(5). `ticketd config` shows their values.
#
# Each line is NAME = VALUE. Lines that begin with # are comments. An option that is commented out
# shows its default or, if it has no default, the form of its value.

path = /var/lib/ticketd
)";

}  // namespace

std::string wrapped(std::string_view text, const std::string& indent) {
  constexpr std::size_t kWidth = 96;
  std::string out;
  std::size_t column = indent.size();
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    if (column > indent.size() && column + 1 + word.size() > kWidth) {
      out += '\n' + indent;
      column = indent.size();
    } else if (column > indent.size()) {
      out += ' ';
      ++column;
    }
    out += word;
    column += word.size();
    text.remove_prefix(std::min(text.size(), word.size() + 1));
  }
  return out + '\n';
}

std::string sample_config() {
  std::string out = kHead;
  for (const OptionRow& row : kOptions) {
    if (!is_setting(row) || row == Option("path")) continue;
    const char* value = row.value == nullptr ? "no" : row.value;
    out += "\n# " + wrapped(row.text, "# ") + "#" + row.name + " = " +
           (row.fallback != nullptr ? row.fallback : value) + "\n";
  }
  return out;
}

Result<std::string> package_file(const std::string& name) {
  constexpr std::pair<const char*, std::string (*)()> kFiles[] = {
      {"man", man_page},         {"man5", config_man_page}, {"conf", sample_config},
      {"bash", bash_completion}, {"zsh", zsh_completion},   {"fish", fish_completion}};
  std::string names;
  for (const auto& [known, make] : kFiles) {
    if (name == known) return make();
    names += (names.empty() ? "" : ", ") + std::string(known);
  }
  return Error{formatted("--print: must be one of {}, not '{}'", names, name)};
}

}  // namespace ticketd::cli
