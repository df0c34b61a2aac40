#include "cli/options/options_series.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

struct ActionRow {
  SeriesAction action;
  std::string_view word;
  /// The number of arguments after the word. --all counts as a NAME, and --number as a REFERENCE.
  std::size_t least, most;
  std::vector<Option> options;
  /// Only for messages.
  std::string_view usage;
  /// True if the second argument is a FILE.
  bool takes_file = false;

  bool takes(Option option) const { return std::ranges::count(options, option) > 0; }
};

const std::vector<ActionRow>& action_rows() {
  using enum SeriesAction;
  // clang-format off
  static const std::vector<ActionRow> kRows{
      {kCreate, "create", 1, 1, {"format", "start", "max", "restart", "dates", "output"},
       "NAME [--format FORMAT] [--start N] [--max N] [--restart WHEN] [--dates ordered]"},
      {kTake, "take", 2, 2, {"date", "fingerprint", "period", "output"},
       "NAME REFERENCE [--date YYYY-MM-DD] [--fingerprint TEXT] [--period LABEL]"},
      {kGet, "get", 1, 2, {"number", "output"}, "NAME [REFERENCE | --number TEXT]"},
      {kVoid, "void", 2, 2, {"fingerprint", "number", "reason", "output"},
       "NAME (REFERENCE [--fingerprint TEXT] | --number TEXT) --reason TEXT"},
      {kList, "list", 0, 1, {"period", "csv", "separator", "nearly_full", "output"},
       "[NAME [--period LABEL] [--csv [--separator semicolon]] | --nearly-full]"},
      {kCheck, "check", 2, 2, {"all", "period", "ignore_last", "output"},
       "NAME FILE [--period LABEL] [--ignore-last TIME], or check --all FILE", true},
      {kReformat, "reformat", 1, 1, {"format", "max", "restart", "output"},
       "NAME --format FORMAT [--max N] [--restart never]"},
      {kClose, "close", 1, 2, {"period", "last", "yes", "output"},
       "NAME [FILE] [--period LABEL] [--last N] [--yes]", true},
      {kPause, "pause", 1, 1, {"output"}, "NAME"},
      {kResume, "resume", 1, 2, {"all", "dry_run", "yes", "output"},
       "NAME [FILE] [--dry-run] [--yes], or resume --all [FILE] [--dry-run] [--yes]", true},
      {kContinue, "continue", 2, 2, {"period", "instead_of", "output"},
       "NAME LAST [--period LABEL] [--instead-of N]"},
      {kImport, "import", 2, 2, {"dry_run", "yes", "output"},
       "NAME FILE [--dry-run] [--yes]", true},
      {kDelete, "delete", 1, 1, {}, "NAME"}};
  // clang-format on
  return kRows;
}

/// Fails if the action is unknown, or if its arguments or options do not fit.
Result<ActionRow> action_in(const Given& given) {
  const std::string word = given.argument.value_or("");
  const auto action = std::ranges::find(action_rows(), word, &ActionRow::word);
  if (action == action_rows().end()) {
    return Error{(word.empty() ? "series needs an action"
                               : "series: " + in_quotes(word) + " is not an action") +
                 "; use one of: " + row_of(CommandName::kSeries).actions};
  }
  const std::string usage = ": ticketd series " + word + " " + std::string(action->usage) +
                            (action->takes("output") ? " [--output json]" : "");
  std::size_t count = given.further.size();
  if (action->takes("all") && given.flag("all")) ++count;
  if (action->takes("number") && given.has("number") && count > 0) ++count;
  if (count < action->least || count > action->most)
    return Error{"wrong number of arguments" + usage};
  for (const OptionRow& row : kOptions) {
    const CommandSet commands = row.commands & only(CommandName::kNext, CommandName::kSeries);
    if (commands == only(CommandName::kSeries) && given.has(row) && !action->takes(row)) {
      return Error{("series " + word).append(" does not take ").append(spelled(row)).append(usage)};
    }
  }
  return *action;
}

std::optional<std::uint64_t> number_if_given(Values& values, Option name) {
  return values.given.has(name) ? std::optional(values.number(name)) : std::nullopt;
}

series::NamedParts named_parts(Values& values) {
  const auto text = [&values](Option name) {
    return values.given.has(name) ? std::optional(values.text(name)) : std::nullopt;
  };
  return {text("format"), number_if_given(values, "start"), number_if_given(values, "max"),
          text("restart"), text("dates")};
}

/// Records the error of a result, and returns a default value then.
template <class Value>
Value value_of(Values& values, Result<Value> result) {
  if (!result) values.wrong(result.error().message);
  return result ? *std::move(result) : Value{};
}

std::string fingerprint_in(Values& values) {
  if (!values.given.has("fingerprint")) return {};
  const Status valid = series::check_fingerprint(values.text("fingerprint"));
  if (!valid) values.wrong(valid.error().message);
  return values.text("fingerprint");
}

series::Request void_request(Values& values) {
  const std::vector<std::string>& words = values.given.further;
  if (!values.given.has("reason")) values.wrong("series void needs --reason TEXT");
  const std::string reason = values.text("reason");
  if (words.size() == 2)
    return series::Void{words[0], words[1], reason, "", fingerprint_in(values)};
  if (values.given.has("fingerprint")) values.wrong("a void with --number needs no --fingerprint");
  return series::VoidNumber{words[0], values.text("number"), reason};
}

std::optional<series::Request> request_for(const SeriesCommand& command, Values& values) {
  const Given& given = values.given;
  const std::vector<std::string>& words = given.further;
  const std::string &name = command.name, &period = command.period;
  switch (command.action) {
    case SeriesAction::kCreate:
      return value_of(values, series::declaration(name, named_parts(values)));
    case SeriesAction::kReformat:
      if (!given.has("format")) values.wrong("series reformat needs --format FORMAT");
      return value_of(values, series::reformatting(name, named_parts(values)));
    case SeriesAction::kTake: {
      series::Take take{.series = name, .reference = words[1], .period = period};
      if (given.has("date")) take.date = value_of(values, series::Date::parse(values.text("date")));
      take.fingerprint = fingerprint_in(values);
      return take;
    }
    case SeriesAction::kGet:
      if (words.size() == 2) return series::Find{name, {words[1]}};
      if (given.has("number")) return series::FindNumber{name, values.text("number")};
      return series::Show{name};
    case SeriesAction::kVoid:
      return void_request(values);
    case SeriesAction::kClose:
      if (!given.has("last") && (!period.empty() || words.size() == 2))
        values.wrong("series close needs --last N, the last number of the period");
      return series::Close{name, period, number_if_given(values, "last"), "", words.size() == 2};
    case SeriesAction::kPause:
      return series::SetOperatorPause{name, true};
    case SeriesAction::kContinue: {
      const auto last = parse_number(words[1], 0, series::kNumberMax);
      if (!last) values.wrong("series continue: LAST " + last.error().message);
      if (!given.has("instead_of")) return series::Continue{name, period, last ? *last : 0};
      return series::Correct{name, period, last ? *last : 0, values.number("instead_of")};
    }
    case SeriesAction::kDelete:
      return series::Delete{name};
    case SeriesAction::kList:
    case SeriesAction::kCheck:
    case SeriesAction::kResume:
    case SeriesAction::kImport:
      break;
  }
  return std::nullopt;
}

}  // namespace

SeriesCommand series_command(Values& values, Target target) {
  const Given& given = values.given;
  SeriesCommand command{.target = std::move(target), .period = values.text("period")};
  const Result<ActionRow> row = action_in(given);
  if (!row) {
    values.wrong(row.error().message);
    return command;
  }
  command.action = row->action;
  const bool has_name = !given.flag("all") && !given.further.empty();
  if (has_name) {
    command.name = given.further.front();
    command.request = request_for(command, values);
    const Status valid =
        series::check(command.request.value_or(series::Numbers{command.name, command.period}));
    if (!valid) values.wrong(valid.error().message);
  }
  if (row->takes_file && given.further.size() > (has_name ? 1U : 0U)) {
    command.file = given.further.back();
    if (command.file.empty()) values.wrong("FILE is empty: give the name of a file");
  }
  command.ignore_last = std::chrono::seconds(values.number("ignore_last"));
  command.json = values.is_json();
  command.dry_run = given.flag("dry_run");
  command.yes = given.flag("yes");
  command.nearly_full = given.flag("nearly_full");
  if (command.nearly_full && !given.further.empty()) values.wrong("--nearly-full takes no NAME");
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
