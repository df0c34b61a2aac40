#include "cli/options/given.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/options/option_values.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

Error value_missing(const OptionRow& row) {
  return Error{formatted("{} needs a value: {}", spelled(row), row.value)};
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
        while (++at_ < arguments_.size()) given_.further.push_back(arguments_[at_]);
        break;
      }
      if (argument == "--") {
        // After the command name, "--" ends the options. Before the command name, "--" only means
        // that the next argument is not an option.
        const std::size_t end = words_.empty() ? at_ + 2 : arguments_.size();
        while (at_ + 1 < std::min(end, arguments_.size())) add_word(++at_);
        continue;
      }
      if (argument.size() < 2 || argument.front() != '-') {
        if (is_lock() && words_.size() == 2) {
          return Error{formatted("put -- before the command '{}': ticketd lock NAME -- COMMAND ...",
                                 escaped(argument))};
        }
        add_word(at_);
        continue;
      }
      const Status read = argument[1] == '-' ? read_long(argument) : read_letters(argument);
      if (!read) return read.error();
    }
    if (Status taken = take_words(); !taken) return taken.error();
    return std::move(given_);
  }

  /// If read() failed because of an unknown option or command, the index of that argument.
  std::optional<std::size_t> unknown_option_at;
  std::optional<std::size_t> unknown_command_at;

 private:
  Error unknown_option(const std::string& typed) {
    unknown_option_at = at_;
    return Error{"unknown option " + in_quotes(typed)};
  }

  Error unknown_command(std::size_t word) {
    unknown_command_at = places_[word];
    return Error{"unknown command " + in_quotes(words_[word])};
  }

  void add_word(std::size_t at) {
    words_.push_back(arguments_[at]);
    places_.push_back(at);
  }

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
      if (row == nullptr) {
        const bool is_long = i == 1 || find_option(std::string_view(argument).substr(1)) != nullptr;
        return unknown_option(is_long ? argument : std::string("-") + argument[i]);
      }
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
    if (command == nullptr) return unknown_command(0);
    given_.command = command->name;
    const std::size_t expected = *command->argument == 0 ? 1 : 2;
    if (words_.size() > expected && command->actions != nullptr) {
      given_.further.assign(words_.begin() + 2, words_.end());
    } else if (words_.size() > expected) {
      return Error{formatted("unexpected argument {} after {}", in_quotes(words_[expected]),
                             in_quotes(command->word))};
    }
    if (words_.size() >= 2) given_.argument = words_[1];
    if (command->name == CommandName::kHelp && given_.argument && !find_command(words_[1])) {
      return unknown_command(1);
    }
    return {};
  }

  const std::vector<std::string>& arguments_;
  std::size_t at_ = 0;
  /// Arguments that are not options.
  std::vector<std::string> words_;
  /// The index of each word in the arguments.
  std::vector<std::size_t> places_;
  Given given_;
};

/// Returns true if the command takes the option, with the values that it has in `given`.
bool fits(const Given& given, Option option) {
  return (option->commands & only(given.command)) != 0 &&
         (option->accepts.repeats || given.all(option).size() == 1) &&
         !has_fault(given, spelled(option) + ":") && !has_fault(given, spelled(option) + " ");
}

Status check_uses(const Given& given) {
  if (given.flag("help") || given.flag("help_all") || given.command == CommandName::kHelp) {
    return {};
  }
  if (given.command == CommandName::kLock && given.has("ttl") && !given.has("time_to_live")) {
    Given meant = given;
    meant.set("time_to_live", given.all("ttl"), {});
    if (fits(meant, "time_to_live")) {
      return Error{"--ttl is only valid with 'copy-tree'; did you mean --time-to-live?"};
    }
  }
  for (const OptionRow& row : kOptions) {
    if (given.has(row) && (row.commands & only(given.command)) == 0) {
      return Error{
          formatted("{} is only valid with '{}'", spelled(row), words_of(row.commands, "', '"))};
    }
    if (!row.accepts.repeats && given.all(row).size() > 1) {
      return Error{spelled(row) + " is given more than once"};
    }
  }
  return {};
}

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

/// Returns the options that the user may have meant. Ignores case, and the kind of dashes.
std::vector<const OptionRow*> nearest_options(std::string_view typed) {
  std::string name(typed);
  std::replace(name.begin(), name.end(), '-', '_');
  std::vector<std::string> names;
  for (const OptionRow& row : kOptions) names.emplace_back(row.name);
  std::vector<const OptionRow*> rows;
  for (const std::string& near : nearest(name, names)) rows.push_back(find_option(near));
  return rows;
}

/// Returns the option with which the command line would work in place of the unknown one at index
/// `at`, or null.
const OptionRow* option_in_place_of(std::size_t at, const std::vector<std::string>& arguments) {
  const std::string& typed = arguments[at];
  const std::size_t begin = typed.starts_with("--") ? 2 : 1;
  const std::size_t end = std::min(typed.find('='), typed.size());
  for (const OptionRow* row : nearest_options(typed.substr(begin, end - begin))) {
    std::vector<std::string> corrected = arguments;
    corrected[at] = spelled(*row) + typed.substr(end);
    // Stop at a second unknown option, because we cannot tell whether it takes a value.
    Reader first(corrected);
    if (!first.read() && first.unknown_option_at) corrected.resize(*first.unknown_option_at);
    const Result<Given> given = Reader(corrected).read();
    if (given && fits(*given, *row)) return row;
  }
  return nullptr;
}

/// Like option_in_place_of(), for an unknown command. Returns an empty string if none fits.
std::string command_in_place_of(std::size_t at, std::vector<std::string> arguments) {
  std::vector<std::string> words;
  for (const CommandRow& row : command_rows()) words.emplace_back(row.word);
  for (const std::string& word : nearest(arguments[at], words)) {
    arguments[at] = word;
    const Result<Given> given = Reader(arguments).read();
    if (given && check_uses(*given) && !has_fault(*given, word + ":")) return word;
  }
  return "";
}

/// Adds a hint to the error of `reader`, if it has met a typo.
Error with_hint(Error error, const Reader& reader, const std::vector<std::string>& arguments) {
  if (const auto at = reader.unknown_command_at) {
    const std::string meant = command_in_place_of(*at, arguments);
    if (!meant.empty()) error.message += formatted("; did you mean {}?", in_quotes(meant));
  }
  if (const auto at = reader.unknown_option_at) {
    const OptionRow* meant = option_in_place_of(*at, arguments);
    if (meant == nullptr) return error;
    if (arguments[*at] == "--token" || arguments[*at].starts_with("--token=")) {
      return Error{
          "--token: other users can see command-line arguments: use --token-file, or set "
          "TICKETD_TOKEN"};
    }
    error.message += formatted("; did you mean {}?", spelled(*meant));
  }
  return error;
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
  Reader reader(arguments);
  Result<Given> given = reader.read();
  if (!given) return with_hint(given.error(), reader, arguments);
  if (Status used = check_uses(*given); !used) return used.error();
  return given;
}

std::vector<std::string> nearest(std::string_view typed, const std::vector<std::string>& words) {
  constexpr std::size_t kAbbreviationMin = 4;
  const std::string lower = in_lower_case(typed);
  std::vector<std::string> abbreviated;
  std::vector<std::string> best;
  std::size_t fewest = SIZE_MAX;
  for (const std::string& word : words) {
    if (lower.size() >= kAbbreviationMin && word.starts_with(lower)) abbreviated.push_back(word);
    const std::size_t letters = std::max(lower.size(), word.size());
    // A shared first part does not make "peer_port" similar to "peer_cert".
    const std::string_view first_part = std::string_view(word).substr(0, word.find('_') + 1);
    const std::size_t shared = lower.starts_with(first_part) ? first_part.size() : 0;
    const std::size_t allowed = letters - shared >= 9 ? 2 : letters >= 3 ? 1 : 0;
    // First skip words whose length is too different, because the comparison is slow for long
    // input.
    if (lower.empty() || letters - std::min(lower.size(), word.size()) > allowed) continue;
    // A different first letter counts twice. It usually makes another word, as in "set" and "get".
    const bool begins_alike = word.find(lower.front()) < 2;
    const std::size_t slips = slips_between(lower, word) + (begins_alike ? 0 : 1);
    if (slips > std::min(allowed, fewest)) continue;
    if (slips < fewest) best.clear();
    fewest = slips;
    best.push_back(word);
  }
  if (abbreviated.size() == 1) {
    std::erase(best, abbreviated.front());
    best.insert(best.begin(), abbreviated.front());
  }
  return best;
}

const OptionRow* meant_option(std::string_view name, const std::string& value, Scope scope) {
  for (const OptionRow* row : nearest_options(name)) {
    Given given;
    given.set(*row, {value}, {});
    const bool is_valid = row->value == nullptr ? value == "yes" || value == "no"
                                                : !has_fault(given, spelled(*row) + ":");
    if (row->scope >= scope && is_valid) return row;
  }
  return nullptr;
}

}  // namespace ticketd::cli
