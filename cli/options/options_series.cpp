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
    {"create",
     "NAME [--format FORMAT] [--start N] [--max N] [--restart WHEN] [--dates ordered] [--output "
     "json]",
     1, 1},
    {"take",
     "NAME REFERENCE [--date YYYY-MM-DD] [--fingerprint TEXT] [--period LABEL] [--output json]", 2,
     2},
    {"get", "NAME [REFERENCE | --number TEXT] [--output json]", 1, 2},
    {"void", "NAME (REFERENCE [--fingerprint TEXT] | --number TEXT) --reason TEXT [--output json]",
     1, 2},
    {"list",
     "[NAME [--period LABEL] [--csv [--separator semicolon]] | --nearly-full] [--output json]", 0,
     1},
    {"check", "NAME FILE [--period LABEL] [--ignore-last TIME], or check --all FILE", 1, 2},
    {"reformat", "NAME --format FORMAT [--max N] [--restart never] [--output json]", 1, 1},
    {"close", "NAME [FILE] [--period LABEL] [--last N] [--yes] [--output json]", 1, 2},
    {"pause", "NAME [--output json]", 1, 1},
    {"resume", "NAME [FILE] [--dry-run] [--yes], or resume --all [FILE] [--dry-run] [--yes]", 0, 2},
    {"continue", "NAME LAST [--period LABEL] [--instead-of N] [--output json]", 2, 2},
    {"import", "NAME FILE [--dry-run] [--yes]", 2, 2},
    {"delete", "NAME", 1, 1},
};

/// --all stands for a NAME, and --number for a REFERENCE.
bool fits_options(std::string_view action, std::size_t arguments, const Given& given) {
  if (action == "check") return given.flag("all") == (arguments == 1);
  if (action == "resume") return arguments != (given.flag("all") ? 2 : 0);
  if (action == "void") return given.has("number") == (arguments == 1);
  return action != "get" || !given.has("number") || arguments == 1;
}

bool names_option(const std::string& usage, const std::string& option) {
  return usage.find(option + " ") != std::string::npos ||
         usage.find(option + "]") != std::string::npos;
}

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
  if (count < action->least || count > action->most || !fits_options(word, count, given)) {
    values.wrong("wrong number of arguments" + usage);
    return nullptr;
  }
  for (const OptionRow& row : kOptions) {
    const bool is_of_some_actions =
        (row.commands & only(CommandName::kNext, CommandName::kSeries)) ==
        only(CommandName::kSeries);
    if (is_of_some_actions && given.has(row) && !names_option(usage, spelled(row))) {
      values.wrong(("series " + word).append(" does not take ").append(spelled(row)).append(usage));
    }
  }
  return action;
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

/// For an action that sends many requests, returns the first one, or a pattern for them.
series::Request first_request(Values& values, std::string_view action) {
  const std::vector<std::string>& words = values.given.further;
  if (words.empty() || values.given.flag("all")) {
    return action == "resume" ? series::Request(series::EndAllRecoveryPauses{}) : series::List{};
  }
  const std::string& name = words.front();
  const std::string period = values.text("period");
  if (action == "create") return value_of(values, series::declaration(name, named_parts(values)));
  if (action == "reformat") {
    if (!values.given.has("format")) values.wrong("series reformat needs --format FORMAT");
    return value_of(values, series::reformatting(name, named_parts(values)));
  }
  if (action == "take") {
    series::Take take{.series = name, .reference = words[1], .period = period};
    if (values.given.has("date"))
      take.date = value_of(values, series::Date::parse(values.text("date")));
    take.fingerprint = fingerprint_in(values);
    return take;
  }
  if (action == "get" && words.size() == 2) return series::Find{name, {words[1]}};
  if (action == "get" && values.given.has("number"))
    return series::FindNumber{name, values.text("number")};
  if (action == "get") return series::Show{name};
  if (action == "void") return void_request(values);
  if (action == "close") {
    const auto last = number_if_given(values, "last");
    if (!last && (!period.empty() || words.size() == 2))
      values.wrong("series close needs --last N, the last number of the period");
    return series::Close{name, period, last, "", words.size() == 2};
  }
  if (action == "import") return series::Insert{name, "", series::Source::kImport, {}};
  if (action == "pause") return series::SetOperatorPause{name, true};
  if (action == "resume" && words.size() == 1) return series::SetOperatorPause{name, false};
  if (action == "continue") {
    const auto last = parse_number(words[1], 0, series::kNumberMax);
    if (!last) values.wrong("series continue: LAST " + last.error().message);
    if (values.given.has("instead_of")) {
      return series::Correct{name, period, last ? *last : 0, values.number("instead_of")};
    }
    return series::Continue{name, period, last ? *last : 0};
  }
  if (action == "delete") return series::Delete{name};
  if (action == "resume") return series::EndRecoveryPause{name};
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
  const std::size_t before_file = given.flag("all") ? 0 : 1;
  if (action->usage.find("FILE") != std::string_view::npos && given.further.size() > before_file) {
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
