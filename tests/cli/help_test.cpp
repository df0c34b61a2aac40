// The help text, and the table of options from which it is generated.
#include "cli/options/help.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <sstream>

#include "cli/options/option_table.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("--help and --version work even if the command line is incomplete") {
  CHECK(parsed<HelpCommand>("-h").text == help());
  CHECK(parsed<HelpCommand>("--help").text == help());
  CHECK(parsed<HelpCommand>("join --help").text == help(CommandName::kJoin));
  CHECK(parsed<HelpCommand>("--help next --count 0").text == help(CommandName::kNext));
  CHECK(parsed<HelpCommand>("next --help --count 1 --count 2").text == help(CommandName::kNext));
  parsed<VersionCommand>("-v");
  parsed<VersionCommand>("--version");
  parsed<VersionCommand>("start --version");
}

TEST_CASE("the commands help and version print the same as the options") {
  CHECK(parsed<HelpCommand>("help").text == help());
  for (const CommandRow& row : command_rows().subspan(1)) {
    CHECK(parsed<HelpCommand>(std::string("help ") + row.word).text == help(row.name));
  }
  CHECK(parsed<HelpCommand>("help next --count 0 --config none").text == help(CommandName::kNext));
  CHECK(fault("help me") == "unknown command 'me'");
  CHECK_FALSE(parse_arguments({"help", ""}).ok());
  parsed<VersionCommand>("version --config none");
}

TEST_CASE("--help names every command, and fits on one screen") {
  const std::string text = help();
  for (const CommandRow& row : command_rows()) {
    CAPTURE(row.word);
    const bool is_help = row.name == CommandName::kHelp;
    CHECK(text.contains(is_help ? "`ticketd help COMMAND`" : std::string("  ") + row.word + "  "));
  }
  // The last line of the screen is for the prompt.
  CHECK(std::count(text.begin(), text.end(), '\n') <= 23);
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    CAPTURE(line);
    CHECK(line.size() <= 80);
  }
}

TEST_CASE("--help-all lists every option and every command") {
  CHECK(parsed<HelpCommand>("--help-all").text == help_all());
  CHECK(parsed<HelpCommand>("next --force --help-all").text == help_all());
  for (const OptionRow& row : kOptions) {
    std::string name = "--" + std::string(row.name);
    std::replace(name.begin(), name.end(), '_', '-');
    CAPTURE(name);
    CHECK(help_all().contains(name));
  }
  for (const CommandRow& row : command_rows()) {
    CHECK(help_all().contains(row.text));
  }
}

TEST_CASE("the help of a command lists only its own options, and refers to --help-all") {
  for (const CommandRow& row : command_rows()) {
    const std::string text = help(row.name);
    CAPTURE(text);
    for (const OptionRow& option : kOptions) {
      const std::string start =
          option.letter != 0 ? std::string("\n  -") + option.letter + ", " : "\n      ";
      const bool is_listed = text.contains(start + spelled(option) + " ");
      const bool is_own =
          option.commands != kEveryCommand && (option.commands & only(row.name)) != 0;
      CHECK(is_listed == is_own);
    }
    CHECK(text.ends_with("see `ticketd --help-all`.\n"));
    // The help of series covers all its actions.
    const int lines_max = row.name == CommandName::kSeries ? 85 : 60;
    CHECK(std::count(text.begin(), text.end(), '\n') <= lines_max);
  }
}

TEST_CASE("no line of the help is longer than 100 columns") {
  for (const CommandRow& row : command_rows()) {
    std::istringstream lines(help_all() + help(row.name));
    for (std::string line; std::getline(lines, line);) {
      CAPTURE(line);
      CHECK(line.size() <= 100);
    }
  }
}

TEST_CASE("the help states the accepted range of every option that has limits") {
  for (const OptionRow& row : kOptions) {
    const Accepted& accepts = row.accepts;
    // The largest number of a series is among the limits in docs/invoices/rules.md.
    if (accepts.most >= series::kNumberMax) continue;
    const std::uint64_t unit = std::string_view(row.value) == "S" ? load::kSecond : 1;
    const std::string least =
        accepts.least < unit && accepts.least > 0 ? "0.001" : std::to_string(accepts.least / unit);
    const std::string range =
        std::string_view(row.value) == "TIME"
            ? " " + least + "s to " + std::to_string(accepts.most / 86'400) + "d"
            : " " + least + " to " + std::to_string(accepts.most / unit);
    const std::string text = std::string(row.text) + " ";
    CAPTURE(text);
    const std::size_t at = text.find(range);
    REQUIRE(at != std::string::npos);
    CHECK(text.find_first_not_of("0123456789", at + range.size()) == at + range.size());
  }
}

TEST_CASE("the help ends the text of an option with its default") {
  std::string text = help_all();
  const std::string wrap = "\n" + std::string(32, ' ');
  for (std::size_t at = text.find(wrap); at != std::string::npos; at = text.find(wrap, at)) {
    text.replace(at, wrap.size(), " ");
  }
  for (const OptionRow& row : kOptions) {
    if (row.fallback == nullptr) continue;
    CAPTURE(row.name);
    CHECK(text.contains(std::string(row.text) + " [" + row.fallback + "]\n"));
  }
}

TEST_CASE("the default of every option is a valid value") {
  for (const OptionRow& row : kOptions) {
    if (row.fallback == nullptr || row.value == nullptr) {
      continue;
    }
    const std::string option = " --" + std::string(row.name) + " " + row.fallback;
    const std::string command = row == Option("count")         ? "next"
                                : row == Option("output")      ? "list"
                                : row == Option("method")      ? "bench --target /"
                                : row == Option("subtree")     ? "copy-tree --from a:1 --to b:2"
                                : row == Option("separator")   ? "series list s --csv"
                                : row == Option("ignore_last") ? "series check s file"
                                : row.commands == only(CommandName::kSeries) ? "series create s"
                                : row.commands == only(CommandName::kBench)  ? "bench --sequence k"
                                : row.commands == only(CommandName::kLock)   ? "lock a"
                                                                             : "start --id 1";
    CAPTURE(option);
    CHECK(parse(command + option + (command == "lock a" ? " -- true" : "")).ok());
  }
}

}  // namespace
}  // namespace ticketd::cli
