#include "cli/given.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/escaped.h"
#include "cli/values.h"

namespace ticketd::cli {
namespace {

Error unknown_option(const std::string& typed) {
  if (typed == "--token") {
    return Error{
        "--token: other users can see command-line arguments: use --token-file, or set "
        "TICKETD_TOKEN"};
  }
  std::vector<std::string> names;
  for (const OptionRow& row : kOptions) {
    names.push_back(spelled(row));
  }
  return Error{"unknown option " + in_quotes(typed) +
               (typed.starts_with("--") ? advice(typed, names) : "")};
}

Error unknown_command(const std::string& typed) {
  std::vector<std::string> commands;
  for (const CommandRow& row : command_rows()) {
    if (*row.word != 0) commands.emplace_back(row.word);
  }
  const std::optional<std::string> meant = nearest(typed, commands);
  return Error{"unknown command " + in_quotes(typed) +
               (meant ? "; did you mean " + in_quotes(*meant) + "?" : "")};
}

Error value_missing(const OptionRow& row) {
  return Error{spelled(row) + " needs a value: " + row.value};
}

/// Parses the arguments one by one. We avoid CLI11 because it misreads an empty value: in `--path=
/// start`, it takes "start" as the path. Scripts produce such lines from empty variables.
class Reader {
 public:
  explicit Reader(const std::vector<std::string>& arguments) : arguments_(arguments) {}

  Result<Given> read() {
    for (at_ = 0; at_ < arguments_.size(); ++at_) {
      const std::string& argument = arguments_[at_];
      if (argument == "--" && is_lock()) {
        while (++at_ < arguments_.size()) given_.program.push_back(arguments_[at_]);
        break;
      }
      if (argument == "--") {
        // After the command name, "--" ends the options. Before the command name, "--" only means
        // that the next argument is not an option.
        const std::size_t end = words_.empty() ? at_ + 2 : arguments_.size();
        while (at_ + 1 < std::min(end, arguments_.size())) words_.push_back(arguments_[++at_]);
        continue;
      }
      if (argument.size() < 2 || argument.front() != '-') {
        if (is_lock() && words_.size() == 2) {
          return Error{"put -- before the command: ticketd lock NAME -- " + escaped(argument)};
        }
        words_.push_back(argument);
        continue;
      }
      const Status read = argument[1] == '-' ? read_long(argument) : read_letters(argument);
      if (!read) return read.error();
    }
    if (Status taken = take_words(); !taken) return taken.error();
    return std::move(given_);
  }

 private:
  bool is_lock() const { return !words_.empty() && words_[0] == row_of(CommandName::kLock).word; }

  Status read_long(const std::string& argument) {
    const std::size_t equals = argument.find('=');
    const std::string name = argument.substr(0, equals);
    const OptionRow* row = find_option(std::string_view(name).substr(2));
    if (row == nullptr) return unknown_option(name);
    if (equals == std::string::npos) {
      return row->value == nullptr ? add(*row, "yes") : add_next(*row);
    }
    const std::string value = argument.substr(equals + 1);
    if (row->value == nullptr && value != "yes" && value != "no") {
      return Error{spelled(*row) + " only accepts yes or no as its value"};
    }
    return add(*row, value);
  }

  /// Reads one-letter options, which may be combined (-dg). The first one that takes a value ends
  /// the group (-p9000, -dp 9000).
  Status read_letters(const std::string& argument) {
    for (std::size_t i = 1; i < argument.size(); ++i) {
      const OptionRow* row = find_option(argument[i]);
      if (row == nullptr) return unknown_option(i == 1 ? argument : std::string("-") + argument[i]);
      if (row->value != nullptr) {
        return i + 1 == argument.size() ? add_next(*row) : add(*row, argument.substr(i + 1));
      }
      if (Status added = add(*row, "yes"); !added) return added;
    }
    return {};
  }

  /// Uses the next argument as the value, even if it looks like an option.
  Status add_next(const OptionRow& row) {
    return ++at_ == arguments_.size() ? value_missing(row) : add(row, arguments_[at_]);
  }

  Status add(const OptionRow& row, const std::string& value) {
    if (value.empty()) return value_missing(row);
    std::vector<std::string>& values = given_.values[Option(row).index()];
    if (row.value == nullptr) values.clear();
    values.push_back(value);
    return {};
  }

  /// Determines the command and its argument.
  Status take_words() {
    if (words_.empty()) return {};
    const CommandRow* command = find_command(words_.front());
    if (command == nullptr) return unknown_command(words_.front());
    given_.command = command->name;
    const std::size_t expected = *command->argument == 0 ? 1 : 2;
    if (words_.size() > expected) {
      return Error{"unexpected argument " + in_quotes(words_[expected]) + " after " +
                   in_quotes(command->word)};
    }
    if (words_.size() == 2) given_.argument = words_[1];
    if (command->name == CommandName::kHelp && given_.argument && !find_command(words_[1])) {
      return unknown_command(words_[1]);
    }
    return {};
  }

  const std::vector<std::string>& arguments_;
  std::size_t at_ = 0;
  /// Arguments that are not options.
  std::vector<std::string> words_;
  Given given_;
};

std::string command_list(CommandSet commands) {
  std::string list;
  for (const CommandRow& row : command_rows()) {
    if ((commands & only(row.name)) != 0 && *row.word != 0) {
      list += (list.empty() ? "" : ", ") + in_quotes(row.word);
    }
  }
  return list;
}

Status check_uses(const Given& given) {
  if (given.command == CommandName::kLock && given.has("ttl")) {
    return Error{"--ttl is only valid with 'copy-tree'; did you mean --time-to-live?"};
  }
  for (const OptionRow& row : kOptions) {
    if (given.has(row) && (row.commands & only(given.command)) == 0) {
      return Error{spelled(row) + " is only valid with " + command_list(row.commands)};
    }
    if (!row.accepts.repeats && given.all(row).size() > 1) {
      return Error{spelled(row) + " is given more than once"};
    }
  }
  return {};
}

/// A "did you mean" suggestion allows one typo for every kLettersForSlip letters.
constexpr std::size_t kLettersForSlip = 3;

/// Returns the number of typos between `a` and `b` (the optimal string alignment distance).
/// slips[i][j] is the distance between the first i letters of `a` and the first j letters of `b`.
std::size_t slips_between(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> slips(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        slips[i][j] = i + j;
        continue;
      }
      const std::size_t other = a[i - 1] == b[j - 1] ? 0 : 1;
      slips[i][j] =
          std::min({slips[i - 1][j] + 1, slips[i][j - 1] + 1, slips[i - 1][j - 1] + other});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        slips[i][j] = std::min(slips[i][j], slips[i - 2][j - 2] + 1);
      }
    }
  }
  return slips[a.size()][b.size()];
}

}  // namespace

std::string Given::named(Option option) const {
  const Origin& from = origin(option);
  switch (from.source) {
    case Origin::Source::kCommandLine:
      return spelled(option);
    case Origin::Source::kEnvironment:
      return variable_of(option);
    case Origin::Source::kFile:
      return from.place + ": " + option->name;
    case Origin::Source::kService:
      return "the service's configuration";
  }
  UNREACHABLE("unknown source");
}

Result<Given> read_arguments(const std::vector<std::string>& arguments) {
  Result<Given> given = Reader(arguments).read();
  if (given && !given->flag("help") && !given->flag("help_all") &&
      given->command != CommandName::kHelp) {
    if (Status fits = check_uses(*given); !fits) return fits.error();
  }
  return given;
}

std::optional<std::string> nearest(std::string_view typed, const std::vector<std::string>& words) {
  std::optional<std::string> best;
  std::size_t fewest = 0;
  for (const std::string& word : words) {
    const std::size_t letters = std::max(typed.size(), word.size());
    // First skip words whose length is too different, because the comparison is slow for long
    // input.
    if (letters - std::min(typed.size(), word.size()) > letters / kLettersForSlip) continue;
    const std::size_t slips = slips_between(typed, word);
    if (slips <= letters / kLettersForSlip && (!best || slips < fewest)) {
      best = word;
      fewest = slips;
    }
  }
  return best;
}

std::string advice(const std::string& typed, const std::vector<std::string>& words) {
  const std::optional<std::string> meant = nearest(typed, words);
  return meant ? "; did you mean " + *meant + "?" : "";
}

}  // namespace ticketd::cli
