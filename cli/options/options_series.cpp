#include "cli/options/options_series.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

struct SeriesAction {
  std::string_view word;
  std::string_view usage;
  /// The number of arguments after the word.
  std::size_t least;
  std::size_t most;
};

/// An action accepts the options of `series` that its usage names.
constexpr SeriesAction kSeriesActions[] = {
    {"create", "NAME [--format FORMAT] [--start N] [--max N] [--output json]", 1, 1},
    {"take", "NAME REFERENCE [--period LABEL] [--output json]", 2, 2},
    {"get", "NAME [REFERENCE] [--output json]", 1, 2},
    {"void", "NAME REFERENCE --reason TEXT [--output json]", 2, 2},
    {"list", "[NAME [--period LABEL] [--csv [--separator semicolon]]] [--output json]", 0, 1},
    {"check", "NAME FILE [--period LABEL] [--ignore-last TIME], or check --all FILE", 1, 2},
    {"resume", "NAME FILE [--dry-run] [--yes], or resume --all [FILE] [--dry-run] [--yes]", 0, 2},
    {"continue", "NAME LAST [--period LABEL] [--instead-of N] [--output json]", 2, 2},
    {"delete", "NAME", 1, 1},
};

/// Returns null, and records an error, if the action is unknown or its arguments do not fit.
const SeriesAction* series_action(Values& values) {
  const Given& given = values.given;
  const std::string word = given.argument.value_or("");
  const auto* action = std::ranges::find(kSeriesActions, word, &SeriesAction::word);
  if (action == std::end(kSeriesActions)) {
    values.wrong((word.empty() ? "series needs an action"
                               : "series: " + in_quotes(word) + " is not an action") +
                 "; use one of: " + row_of(CommandName::kSeries).actions);
    return nullptr;
  }
  const std::string usage = ": ticketd series " + word + " " + std::string(action->usage);
  const std::size_t count = given.further.size();
  const bool reads_list = word == "check" || word == "resume";
  if (count < action->least || count > action->most ||
      (reads_list && given.flag("all") == (count == 2))) {
    values.wrong("wrong number of arguments" + usage);
    return nullptr;
  }
  for (const OptionRow& row : kOptions) {
    const bool is_of_some_actions =
        (row.commands & only(CommandName::kNext, CommandName::kSeries)) ==
        only(CommandName::kSeries);
    if (is_of_some_actions && given.has(row) && usage.find(spelled(row)) == std::string::npos) {
      values.wrong(("series " + word).append(" does not take ").append(spelled(row)).append(usage));
    }
  }
  return action;
}

series::Declare declaration(Values& values, std::string name) {
  const Given& given = values.given;
  const series::Definition definition{values.text("format"), values.number("start"),
                                      given.has("max") ? values.number("max") : series::kNumberMax};
  series::Declare declare{std::move(name), definition};
  declare.omit({!given.has("format"), !given.has("start"), !given.has("max")});
  return declare;
}

/// For an action that sends many requests, returns the first one, or a pattern for them.
series::Request first_request(Values& values, std::string_view action) {
  const std::vector<std::string>& words = values.given.further;
  if (words.empty() || values.given.flag("all")) {
    return action == "resume" ? series::Request(series::ResumeAll{}) : series::List{};
  }
  const std::string& name = words.front();
  const std::string period = values.text("period");
  if (action == "create") return declaration(values, name);
  if (action == "take") return series::Take{name, words[1], period};
  if (action == "get" && words.size() == 2) return series::Find{name, {words[1]}};
  if (action == "get") return series::Show{name};
  if (action == "void") {
    if (!values.given.has("reason")) values.wrong("series void needs --reason TEXT");
    return series::Void{name, words[1], values.text("reason")};
  }
  if (action == "continue") {
    const auto last = parse_number(words[1], 0, series::kNumberMax);
    if (!last) values.wrong("series continue: LAST " + last.error().message);
    if (values.given.has("instead_of")) {
      return series::Correct{name, period, last ? *last : 0, values.number("instead_of")};
    }
    return series::Continue{name, period, last ? *last : 0};
  }
  if (action == "delete") return series::Delete{name};
  if (action == "resume") return series::Resume{name};
  return series::Numbers{name, period};
}

}  // namespace

SeriesCommand series_command(Values& values, Target target) {
  const Given& given = values.given;
  SeriesCommand command{.target = std::move(target)};
  const SeriesAction* action = series_action(values);
  if (action == nullptr) return command;
  command.request = first_request(values, action->word);
  if (const Status valid = series::check(command.request); !valid) {
    values.wrong(valid.error().message);
  }
  if ((action->word == "check" || action->word == "resume") && !given.further.empty()) {
    command.file = given.further.back();
    if (command.file.empty()) values.wrong("FILE is empty: give the name of a file");
  }
  command.ignore_last = std::chrono::seconds(values.number("ignore_last"));
  command.json = values.is_json();
  command.dry_run = given.flag("dry_run");
  command.yes = given.flag("yes");
  const char separator = values.choice("separator") == 0 ? ',' : ';';
  if (given.flag("csv")) command.csv_separator = separator;
  if (given.has("separator") && !command.csv_separator) values.wrong("--separator needs --csv");
  if (command.csv_separator && command.json) values.wrong("--csv cannot be combined with --output");
  if (given.flag("all") && given.has("period"))
    values.wrong("--period cannot be combined with --all");
  if (given.further.empty() && (command.csv_separator || given.has("period"))) {
    values.wrong("--csv and --period need the name of a series: ticketd series list NAME");
  }
  return command;
}

}  // namespace ticketd::cli
