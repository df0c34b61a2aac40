#include "cli/options/options_series.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "services/series/checks.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

constexpr std::size_t kManyFiles = SIZE_MAX;

/// Returns true for the options that the advice about a list chooses itself.
bool is_advised_option(Option option) {
  return option == "column" || option == "void" || option == "draft" || option == "date_order";
}

bool is_list_option(Option option) {
  return is_advised_option(option) || option == "where" || option == "encoding";
}

struct ActionRow {
  SeriesAction action;
  std::string_view word;
  /// The number of arguments after the word. --all counts as a NAME, and --number or --file as a
  /// REFERENCE.
  std::size_t least, most;
  std::vector<Option> options;
  /// Only for messages.
  std::string_view usage;
  /// True if the arguments after NAME are files.
  bool takes_file = false;

  bool reads_list() const { return takes_file && action != SeriesAction::kClose; }
  bool takes(Option option) const {
    return (is_list_option(option) && reads_list()) || std::ranges::count(options, option) > 0;
  }
};

const std::vector<ActionRow>& action_rows() {
  using enum SeriesAction;
  // clang-format off
  static const std::vector<ActionRow> kRows{
      {kCreate, "create", 1, 1, {"format", "start", "max", "restart", "dates", "output"},
       "NAME [--format FORMAT] [--start N] [--max N] [--restart WHEN] [--dates ordered]"},
      {kTake, "take", 2, 2, {"date", "fingerprint", "period", "highest", "output", "file",
                             "no_header", "column", "date_order", "where", "encoding", "separator"},
       "NAME REFERENCE [--date YYYY-MM-DD] [--fingerprint TEXT] [--period LABEL] [--highest TEXT]"
       ", or take NAME --file FILE [--no-header | --column ROLE=TITLE...]"},
      {kGet, "get", 1, 2, {"number", "output"}, "NAME [REFERENCE | --number TEXT]"},
      {kVoid, "void", 2, 2, {"fingerprint", "number", "reason", "output"},
       "NAME (REFERENCE [--fingerprint TEXT] | --number TEXT) --reason TEXT"},
      {kList, "list", 0, 1, {"period", "csv", "separator", "nearly_full", "output"},
       "[NAME [--period LABEL] [--csv [--separator semicolon]] | --nearly-full]"},
      {kCheck, "check", 2, kManyFiles, {"all", "period", "ignore_last", "strict", "no_strict",
                                        "output"},
       "NAME FILE... [--period LABEL] [--ignore-last TIME], or check --all FILE...", true},
      {kReformat, "reformat", 1, 1, {"format", "max", "restart", "output"},
       "NAME --format FORMAT [--max N] [--restart never]"},
      {kClose, "close", 1, 2, {"period", "last", "until", "yes", "output"},
       "NAME [FILE] [--period LABEL] [--last N] [--yes], or close NAME --until YYYY-MM-DD [--yes]",
       true},
      {kPause, "pause", 1, 1, {"output"}, "NAME"},
      {kResume, "resume", 1, kManyFiles, {"all", "strict", "no_strict", "dry_run", "yes", "output",
                                          "never_used"},
       "(NAME | --all) [FILE]... [--dry-run] [--yes] [--never-used]", true},
      {kContinue, "continue", 2, 2, {"period", "instead_of", "yes", "output"},
       "NAME LAST [--period LABEL] [--instead-of N] [--yes]"},
      {kImport, "import", 2, 2, {"dry_run", "yes", "output", "replace", "format", "start", "max",
                                 "restart", "dates"},
       "NAME FILE [--dry-run] [--yes] [--replace [--format FORMAT] [--restart WHEN]]", true},
      {kDelete, "delete", 1, 1, {}, "NAME"}};
  // clang-format on
  return kRows;
}

/// Fails if the action is unknown, or if its arguments or options do not fit.
Result<ActionRow> action_in(const Given& given) {
  const std::string word = given.argument.value_or("");
  const auto action = std::ranges::find(action_rows(), word, &ActionRow::word);
  if (action == action_rows().end()) {
    return Error{formatted("{}; use one of: {}",
                           word.empty() ? "series needs an action"
                                        : formatted("series: {} is not an action", in_quotes(word)),
                           row_of(CommandName::kSeries).actions)};
  }
  const std::string usage = formatted(": ticketd series {} {}{}{}{}", word, action->usage,
                                      action->reads_list() ? " [--column ROLE=TITLE]..." : "",
                                      action->takes("no_strict") ? " [--no-strict]" : "",
                                      action->takes("output") ? " [--output json]" : "");
  std::size_t count = given.further.size();
  if (action->takes("all") && given.flag("all")) ++count;
  if (action->takes("number") && given.has("number") && count > 0) ++count;
  if (action->takes("file") && given.has("file")) ++count;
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

std::optional<series::Request> replacement_request(const std::string& name, Values& values) {
  if (values.given.flag("replace"))
    return value_of(values, series::declaration(name, named_parts(values)));
  constexpr Option kOfDefinitions[] = {"format", "start", "max", "restart", "dates"};
  for (const Option option : kOfDefinitions) {
    if (values.given.has(option))
      values.wrong(formatted("series import does not take {} without --replace", spelled(option)));
  }
  return std::nullopt;
}

series::Request close_request(const SeriesCommand& command, Values& values) {
  const Given& given = values.given;
  const bool has_file = given.further.size() == 2;
  const bool is_for_period = has_file || !command.period.empty();
  if (given.has("until")) {
    if (is_for_period || given.has("last"))
      values.wrong("--until cannot be combined with FILE, --period or --last");
    return series::CloseUntil{command.name,
                              value_of(values, series::Date::parse(values.text("until")))};
  }
  if (is_for_period && !given.has("last"))
    values.wrong("series close needs --last N, the last number of the period");
  return series::Close{command.name, command.period, number_if_given(values, "last"), "", has_file};
}

/// Returns the user's command for a shell, with another action, and without the options for which
/// `is_left_out` returns true. Further options go between the two parts.
std::pair<std::string, std::string> retyped(const Given& given, const std::string& action,
                                            bool (*is_left_out)(Option)) {
  std::string head = "ticketd series " + action, tail;
  for (const OptionRow& row : kOptions) {
    // The user has not seen what a suggested command would do, so it never has --yes.
    if (is_left_out(row) || row == Option("yes") ||
        given.origin(row).source != Origin::Source::kCommandLine)
      continue;
    for (const std::string& value : given.all(row)) {
      tail += " " + spelled(row);
      tail += row.value != nullptr ? " " + shell_quoted(value) : value == "no" ? "=no" : "";
    }
  }
  const bool has_dash = std::ranges::any_of(given.further, [](const std::string& word) {
    return word.size() > 1 && word.starts_with('-');
  });
  std::string& words = has_dash ? tail.append(" --") : head;
  for (const std::string& word : given.further) words += " " + series::shell_word(word);
  return {head, tail};
}

std::string check_of_same_list(const Given& given) {
  const auto [head, tail] =
      retyped(given, given.flag("all") ? "check --all" : "check", [](Option option) {
        return option == "all" || option == "dry_run" || option == "output" ||
               option == "never_used";
      });
  return formatted("{} --ignore-last 0{}", head, tail);
}

std::vector<LineCondition> conditions_in(Values& values) {
  std::vector<LineCondition> conditions;
  for (const std::string& text : values.given.all("where")) {
    const std::size_t equals = text.find('=');
    if (equals == 0 || equals == std::string::npos) {
      values.wrong("--where: write TITLE=VALUE, not " + in_quotes(text));
    } else {
      conditions.push_back({text.substr(0, equals), text.substr(equals + 1)});
    }
  }
  return conditions;
}

std::vector<std::string> files_in(Values& values, bool has_name) {
  const std::vector<std::string>& words = values.given.further;
  std::vector<std::string> files(words.begin() + (has_name ? 1 : 0), words.end());
  std::set<std::string_view> seen;
  for (const std::string& file : files) {
    if (file.empty()) values.wrong("FILE is empty: give the name of a file");
    if (!seen.insert(file).second)
      values.wrong(formatted("the file {} is given more than once", in_quotes(file)));
  }
  return files;
}

bool is_strict(Values& values) {
  const Given& given = values.given;
  if (given.has("strict") && given.has("no_strict"))
    values.wrong("--strict cannot be combined with --no-strict");
  return given.has("strict") ? given.flag("strict") : !given.flag("no_strict");
}

ListOptions list_options(Values& values) {
  const Given& given = values.given;
  ListOptions list{.void_words = given.all("void"),
                   .draft_words = given.all("draft"),
                   .where = conditions_in(values),
                   .encoding = values.text("encoding")};
  // With an unset variable, `--void $word --dry-run` would be a real import.
  for (const Option option : {Option("void"), Option("draft")}) {
    if (std::ranges::count(given.all(option), spelled("dry_run")) > 0)
      values.wrong(spelled(option) + " needs a word of the list before --dry-run");
  }
  if (given.has("date_order"))
    list.date_order = static_cast<DateOrder>(values.choice("date_order"));
  for (const std::string& column : given.all("column")) {
    const std::string name = column.substr(0, column.find('='));
    const auto* role = std::ranges::find(kColumnRoles, name);
    if (role == kColumnRoles.end() || name.size() + 1 >= column.size()) {
      values.wrong(
          formatted("--column: write ROLE=TITLE, not {}. The roles are number, reference, date, "
                    "state, reason, fingerprint, series and period",
                    in_quotes(column)));
    } else if (!list.titles
                    .emplace(static_cast<ColumnRole>(role - kColumnRoles.begin()),
                             column.substr(name.size() + 1))
                    .second) {
      values.wrong(formatted("--column {} is given more than once", name));
    }
  }
  std::tie(list.command_head, list.command_tail) =
      retyped(given, given.argument.value_or(""), is_advised_option);
  return list;
}

void read_options_of_take(SeriesCommand& command, Values& values) {
  const Given& given = values.given;
  if (!given.has("file")) {
    constexpr Option kOfFiles[] = {"no_header", "column",   "date_order",
                                   "where",     "encoding", "separator"};
    for (const Option option : kOfFiles) {
      if (given.has(option))
        values.wrong(formatted("series take does not take {} without --file", spelled(option)));
    }
    return;
  }
  command.files = {values.text("file")};
  command.list = list_options(values);
  command.list.has_no_header = given.flag("no_header");
  if (given.has("fingerprint"))
    values.wrong("--fingerprint cannot be combined with --file: add the column fingerprint");
  if (command.list.has_no_header && given.has("column"))
    values.wrong("--no-header cannot be combined with --column");
  if (given.has("separator") && values.is_json())
    values.wrong("--separator cannot be combined with --output");
  using enum ColumnRole;
  for (const ColumnRole role : {kNumber, kState, kReason, kSeries}) {
    if (command.list.titles.contains(role))
      values.wrong("--column: the roles for a take are reference, date, fingerprint and period");
  }
}

Status check_request(const SeriesCommand& command, const Given& given) {
  series::Request request = command.request.value_or(series::Numbers{command.name, command.period});
  // The references of a file are checked when it is read.
  if (given.has("file")) std::get<series::Take>(request).reference = "any";
  return series::check(request);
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
      series::Take take{.series = name, .reference = {}, .period = period};
      if (!given.has("file")) take.reference = words[1];
      if (given.has("date")) take.date = value_of(values, series::Date::parse(values.text("date")));
      take.fingerprint = fingerprint_in(values);
      take.highest = values.text("highest");
      return take;
    }
    case SeriesAction::kGet:
      if (words.size() == 2) return series::Find{name, {words[1]}};
      if (given.has("number")) return series::FindNumber{name, values.text("number")};
      return series::Show{name};
    case SeriesAction::kVoid:
      return void_request(values);
    case SeriesAction::kClose:
      return close_request(command, values);
    case SeriesAction::kPause:
      return series::SetOperatorPause{name, true};
    case SeriesAction::kContinue: {
      const auto last = parse_number(words[1], 0, series::kNumberMax);
      const bool may_be_text = words[1].find_first_of("0123456789") != std::string::npos &&
                               words[1].find_first_not_of("0123456789") != std::string::npos;
      if (!last && !may_be_text) values.wrong("series continue: LAST " + last.error().message);
      if (!given.has("instead_of")) return series::Continue{name, period, last ? *last : 0};
      return series::Correct{name, period, last ? *last : 0, values.number("instead_of")};
    }
    case SeriesAction::kDelete:
      return series::Delete{name};
    case SeriesAction::kImport:
      return replacement_request(name, values);
    case SeriesAction::kList:
    case SeriesAction::kCheck:
    case SeriesAction::kResume:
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
    const Status valid = check_request(command, given);
    if (!valid) values.wrong(valid.error().message);
  }
  if (row->takes_file) command.files = files_in(values, has_name);
  if (command.action == SeriesAction::kResume) command.check_command = check_of_same_list(given);
  if (row->reads_list()) command.list = list_options(values);
  if (row->takes("strict")) command.list.is_strict = is_strict(values);
  if (command.action == SeriesAction::kTake) read_options_of_take(command, values);
  if (command.action == SeriesAction::kContinue) command.last = given.further.back();
  command.ignore_last = std::chrono::seconds(values.number("ignore_last"));
  command.json = values.is_json();
  command.dry_run = given.flag("dry_run");
  command.yes = given.flag("yes");
  command.never_used = given.flag("never_used");
  command.nearly_full = given.flag("nearly_full");
  if (command.nearly_full && !given.further.empty()) values.wrong("--nearly-full takes no NAME");
  const char separator = values.choice("separator") == 0 ? ',' : ';';
  if (given.flag("csv") || (given.has("file") && !command.json)) command.csv_separator = separator;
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
