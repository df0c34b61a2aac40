// Generates the completion scripts for shells.
#include <string>
#include <string_view>

#include "base/text/format.h"
#include "cli/options/option_table.h"
#include "cli/options/package_files.h"

namespace ticketd::cli {
namespace {

std::string replaced(std::string text, const std::string& what, const std::string& by) {
  for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size()) {
    text.replace(at, what.size(), by);
  }
  return text;
}

/// Returns true if the option's placeholder is `value`. A socket path counts as "FILE".
bool takes(const OptionRow& row, std::string_view value) {
  return row.value != nullptr && value == (is_socket(row) ? "FILE" : row.value);
}

template <class Wanted>
std::string names_of(const Wanted& wanted, const char* separator, bool letters) {
  std::string names;
  for (const OptionRow& row : kOptions) {
    if (!wanted(row)) continue;
    names += (names.empty() ? "" : separator) + spelled(row);
    if (letters && row.letter != 0) names += separator + std::string("-") + row.letter;
  }
  return names;
}

std::string bash_values() {
  std::string cases;
  for (const OptionRow& row : kOptions) {
    if (row.accepts.choices == nullptr) continue;
    const auto this_one = [&](const OptionRow& other) { return &other == &row; };
    cases +=
        formatted("    {}) words='{}' ;;\n", names_of(this_one, "|", true), row.accepts.choices);
  }
  const auto of_kind = [](const char* kind) {
    return names_of([=](const OptionRow& row) { return takes(row, kind); }, "|", true);
  };
  cases += formatted("    {}) action=directory ;;\n", of_kind("DIR"));
  cases += formatted("    {}) action=file ;;\n", of_kind("FILE"));
  return cases;
}

std::string zsh_quoted(std::string text) {
  for (const char* special : {"\\", "[", "]", ":"}) {
    text = replaced(std::move(text), special, std::string("\\") + special);
  }
  return replaced(std::move(text), "'", "'\\''");
}

/// Returns the specification of an option for zsh's _arguments.
std::string zsh_option(const OptionRow& row) {
  const std::string name = spelled(row);
  std::string names = "'" + std::string(row.accepts.repeats ? "*" : "");
  if (row.letter != 0) {
    const std::string letter = std::string("-") + row.letter;
    names = "'(" + letter + " " + name + ")'{" + letter + (row.value != nullptr ? "+," : ",") +
            name + (row.value != nullptr ? "=" : "") + "}'";
  } else {
    names += name + (row.value != nullptr ? "=" : "");
  }
  std::string out = names + "[" + zsh_quoted(row.text) + "]";
  if (row.value != nullptr) {
    out += ":" + zsh_quoted(row.value) + ":";
    if (row.accepts.choices != nullptr) out += "(" + std::string(row.accepts.choices) + ")";
    if (takes(row, "DIR")) out += "_directories";
    if (takes(row, "FILE")) out += "_files";
  }
  return out + "'\n";
}

std::string fish_quoted(std::string text) {
  return "'" + replaced(replaced(std::move(text), "\\", "\\\\"), "'", "\\'") + "'";
}

}  // namespace

std::string bash_completion() {
  const auto everywhere = [](const OptionRow& row) { return row.commands == kEveryCommand; };
  std::string out = R"(# Completes ticketd in bash.
_ticketd() {
  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
  local command='' words='' action='' i
  # bash makes three words of --name=VALUE.
  if [[ $word == = ]]; then
    word=''
  elif [[ $before == = ]]; then
    before=${COMP_WORDS[COMP_CWORD - 2]}
  fi
  for ((i = 1; i < COMP_CWORD; ++i)); do
    case ${COMP_WORDS[i]} in
    )";
  out += names_of([](const OptionRow& row) { return row.value != nullptr; }, "|", true);
  out += R"()
      if [[ ${COMP_WORDS[i + 1]} == = ]]; then ((++i)); fi
      ((++i)) ;;
    -*) ;;
    *) command=${COMP_WORDS[i]}; break ;;
    esac
  done
  # The words after `lock NAME --` are another command.
  for ((; i < COMP_CWORD; ++i)); do
    [[ $command == lock && ${COMP_WORDS[i]} == -- ]] || continue
    if ((i + 1 == COMP_CWORD)); then action=command; else action=file; fi
    compopt -o filenames
    mapfile -t COMPREPLY < <(compgen -A "$action" -- "$word")
    return
  done
  case $before in
)" + bash_values();
  out += formatted("    {}) return ;;\n    *) action=word ;;\n  esac\n",
                   names_of(
                       [](const OptionRow& row) {
                         return row.value != nullptr && row.accepts.choices == nullptr &&
                                !takes(row, "DIR") && !takes(row, "FILE");
                       },
                       "|", true));
  out += formatted(
      "  if [[ $action == word && $word == -* ]]; then\n"
      "    words='{}'\n"
      "    case $command in\n",
      names_of(everywhere, " ", false));
  for (const CommandRow& command : command_rows()) {
    const auto own = [&](const OptionRow& row) {
      return !everywhere(row) && (row.commands & only(command.name)) != 0;
    };
    if (const std::string names = names_of(own, " ", false); !names.empty()) {
      out += formatted("    {}) words+=' {}' ;;\n", command.word, names);
    }
  }
  out += "    esac\n  elif [[ $action == word && ${command:-help} == help ]]; then\n    words='" +
         words_of(kEveryCommand, " ") + "'\n";
  for (const CommandRow& command : command_rows()) {
    if (command.actions == nullptr) continue;
    out += formatted(
        "  elif [[ $action == word && $command == {} ]]; then\n"
        "    words='{}'\n"
        "    [[ $before == \"$command\" ]] || action=file\n",
        command.word, command.actions);
  }
  out += R"(  fi
  case $action in
  directory) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -d -- "$word") ;;
  file) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f -- "$word") ;;
  *) mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word") ;;
  esac
}
complete -F _ticketd ticketd
)";
  return out;
}

std::string zsh_completion() {
  std::string out = R"zsh(#compdef ticketd

# The words after `lock NAME --` are another command.
local dashes=${words[(i)--]}
if (( ${words[(i)lock]} < dashes && dashes < CURRENT )); then
  shift $dashes words
  (( CURRENT -= dashes ))
  _normal
  return
fi

local command word
local -a options commands
commands=(
)zsh";
  for (const CommandRow& command : command_rows()) {
    if (*command.word == 0) continue;
    out += "  '" + std::string(command.word) + ":" + replaced(command.text, "'", "'\\''") + "'\n";
  }
  out += ")\noptions=(\n";
  for (const OptionRow& row : kOptions) {
    if (row.commands == kEveryCommand) out += "  " + zsh_option(row);
  }
  out +=
      ")\nfor word in ${words[2,CURRENT-1]}; do\n"
      "  if [[ -n ${commands[(r)$word:*]} ]]; then command=$word; break; fi\ndone\n";
  for (const OptionRow& row : kOptions) {
    if (row.commands == kEveryCommand) continue;
    out += formatted("if [[ $command == ({}) ]]; then\n  options+=({}", words_of(row.commands, "|"),
                     zsh_option(row));
    out.pop_back();
    out += ")\nfi\n";
  }
  for (const CommandRow& command : command_rows()) {
    if (command.actions == nullptr) continue;
    out += formatted(
        "if [[ $command == {} ]]; then\n"
        "  _arguments -s -S $options '1: :' '2:action:({})' '*: :_files'\n"
        "  return\n"
        "fi\n",
        command.word, command.actions);
  }
  return out +
         "_arguments -s -S $options '1:command:{_describe command commands}' \\\n"
         "  '2: :{[[ $command != help ]] || _describe command commands}'\n";
}

std::string fish_completion() {
  std::string out = R"fish(complete -c ticketd -f
complete -c ticketd -n '__fish_seen_subcommand_from lock; and contains -- -- (commandline -opc)' \
  -a '(complete -C (commandline -cp | string replace -r -- "^.*? -- " ""))'
)fish";
  for (const CommandRow& command : command_rows()) {
    if (*command.word == 0) continue;
    out += "complete -c ticketd -n '__fish_use_subcommand; or __fish_seen_subcommand_from help'";
    out += " -a " + std::string(command.word) + " -d " + fish_quoted(command.text) + "\n";
    if (command.actions == nullptr) continue;
    const std::string after =
        formatted("complete -c ticketd -n '__fish_seen_subcommand_from {}; and ", command.word);
    const std::string has_action = "__fish_seen_subcommand_from " + std::string(command.actions);
    out.append(after).append("not ").append(has_action);
    out.append("' -a '").append(command.actions).append("'\n");
    out.append(after).append(has_action).append("' -F\n");
  }
  for (const OptionRow& row : kOptions) {
    out += "complete -c ticketd";
    if (row.commands != kEveryCommand) {
      out += formatted(" -n '__fish_seen_subcommand_from {}'", words_of(row.commands, " "));
    }
    out += " -l " + spelled(row).substr(2);
    if (row.letter != 0) out += std::string(" -s ") + row.letter;
    if (row.accepts.choices != nullptr) {
      out += " -x -a '" + std::string(row.accepts.choices) + "'";
    } else if (takes(row, "DIR")) {
      out += " -x -a '(__fish_complete_directories)'";
    } else if (row.value != nullptr) {
      out += takes(row, "FILE") ? " -r -F" : " -x";
    }
    out += " -d " + fish_quoted(row.text) + "\n";
  }
  return out;
}

}  // namespace ticketd::cli
