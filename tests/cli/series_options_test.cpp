// The arguments of `ticketd series`.
#include <doctest/doctest.h>

#include <sstream>

#include "base/text/escaped.h"
#include "cli/options/command_table.h"
#include "services/series/encoding.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("each action of series becomes its request") {
  using namespace series;
  const std::vector<std::pair<std::string, Request>> cases{
      {"create s", Declare{.series = "s", .is_explicit = false}},
      {"create s --format A{number} --start 0 --max 9", Declare{"s", {"A{number}", 0, 9}}},
      {"create s --max 9",
       Declare{
           .series = "s", .definition = {.max = 9}, .omitted = {.format = true, .start = true}}},
      {"take s a --period 26", Take{"s", "a", "26"}},
      {"take -- s -a", Take{"s", "-a"}},
      {"get s a", Find{"s", {"a"}}},
      {"get s", Show{"s"}},
      {"void s a --reason no", Void{"s", "a", "no"}},
      {"continue s 47 --instead-of 470", Correct{"s", "", 47, 470}},
      {"continue s 4710 --period 26", Continue{"s", "26", 4710}},
      {"create s --dates ordered", Declare{.series = "s",
                                           .definition = {.has_ordered_dates = true},
                                           .omitted = {true, true, true},
                                           .names_dates = true}},
      {"take s a --date 2026-03-31 --fingerprint f",
       Take{"s", "a", "", "", Date::of(2026, 3, 31), "f"}},
      {"get s --number A1", FindNumber{"s", "A1"}},
      {"void s a --reason no --fingerprint f", Void{"s", "a", "no", "", "f"}},
      {"void s --number A1 --reason no", VoidNumber{"s", "A1", "no"}},
      {"reformat s --format A{number} --max 9 --restart never",
       Reformat{"s", "A{number}", 9, Restart::kNever}},
      {"close s", Close{"s"}},
      {"close s file --period 26 --last 7", Close{"s", "26", 7, "", true}},
      {"pause s", SetOperatorPause{"s", true}},
      {"delete s", Delete{"s"}}};
  for (const auto& each : cases) {
    CHECK(encode(*parsed<SeriesCommand>("series " + each.first).request) == encode(each.second));
  }
  CHECK(parsed<SeriesCommand>("series check s file").ignore_last == std::chrono::minutes(10));
  CHECK(parsed<SeriesCommand>("series list s --csv --separator semicolon").csv_separator == ';');
}

TEST_CASE("an action of series that sends many requests keeps its arguments") {
  using enum SeriesAction;
  using Parts = std::tuple<SeriesAction, std::string, std::string, std::vector<std::string>>;
  const std::vector<std::pair<std::string, Parts>> cases{
      {"list", {kList, "", "", {}}},
      {"list s --period 26 --csv", {kList, "s", "26", {}}},
      {"check s -", {kCheck, "s", "", {"-"}}},
      {"check s a b -", {kCheck, "s", "", {"a", "b", "-"}}},
      {"check --all file", {kCheck, "", "", {"file"}}},
      {"resume s", {kResume, "s", "", {}}},
      {"resume s file", {kResume, "s", "", {"file"}}},
      {"resume --all", {kResume, "", "", {}}},
      {"resume --all file", {kResume, "", "", {"file"}}},
      {"resume --all a b c", {kResume, "", "", {"a", "b", "c"}}},
      {"import s file", {kImport, "s", "", {"file"}}}};
  for (const auto& each : cases) {
    CAPTURE(each.first);
    const auto command = parsed<SeriesCommand>("series " + each.first);
    CHECK((Parts{command.action, command.name, command.period, command.files} == each.second));
  }
}

TEST_CASE("a suggested command reads the same lines in the same way") {
  const auto command = parsed<SeriesCommand>(
      "series resume s a b --void gone --where Type=a=b --encoding cp1250 --no-strict --yes");
  CHECK(command.list.where.at(0).title == "Type");
  CHECK(command.list.where.at(0).value == "a=b");
  const std::string options = " --where " + shell_quoted("Type=a=b") + " --encoding cp1250";
  CHECK(command.list.command_tail == options + " --no-strict");
  CHECK(command.check_command ==
        "ticketd series check s a b --ignore-last 0 --void gone" + options + " --no-strict");
}

TEST_CASE("check and resume are strict unless an option says otherwise") {
  for (const std::string line : {"series check s a", "series resume s a"}) {
    for (const char* option : {"", " --strict", " --no-strict=no"})
      CHECK(parsed<SeriesCommand>(line + option).list.is_strict);
    for (const char* option : {" --no-strict", " --strict=no"})
      CHECK_FALSE(parsed<SeriesCommand>(line + option).list.is_strict);
  }
  CHECK_FALSE(parsed<SeriesCommand>("series import s a").list.is_strict);
}

TEST_CASE("each action that the shell completes is in the table of actions") {
  std::istringstream words(row_of(CommandName::kSeries).actions);
  for (std::string word; words >> word;) {
    const std::string usage = fault("series " + word + (word == "list" ? " a b" : ""));
    CAPTURE(usage);
    REQUIRE(usage.contains("wrong number of arguments"));
  }
}

TEST_CASE("a wrong use of series says what is wrong, and no option is ignored") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "use one of: create take"},
      {"tkae s a", "'tkae' is not an action"},
      {"take s", "ticketd series take NAME REFERENCE"},
      {"take s a 2026", "wrong number of arguments"},
      {"take s a --file f", "wrong number of arguments"},
      {"take --file f", "wrong number of arguments"},
      {"take s --file=", "--file"},
      {"take s a --no-header", "without --file"},
      {"take s --file f --fingerprint x", "add the column fingerprint"},
      {"take s --file f --column state=x", "the roles for a take"},
      {"take s --file f --column reference=x --no-header", "cannot be combined"},
      {"take s --file f --void x", "take does not take --void"},
      {"take s a --format x", "take does not take --format"},
      {"get s a --period 26", "get does not take --period"},
      {"take s a --dry-run", "take does not take --dry-run"},
      {"delete s -o json", "delete does not take --output"},
      {"get --number A1", "wrong number of arguments"},
      {"resume", "wrong number of arguments"},
      {"resume s - a -", "'-' is given more than once"},
      {"resume s a --replace", "resume does not take --replace"},
      {"import s a b", "wrong number of arguments"},
      {"import s a --restart never", "without --replace"},
      {"import s a --strict", "import does not take --strict"},
      {"import s a --no-strict", "import does not take --no-strict"},
      {"check s a --strict --no-strict", "cannot be combined"},
      {"import s a --where Type", "write TITLE=VALUE"},
      {"import s a --where =Invoice", "write TITLE=VALUE"},
      {"check --all", "wrong number of arguments"},
      {"check file", "wrong number of arguments"},
      {"check --all file --period 26", "cannot be combined"},
      {"void s a", "needs --reason"},
      {"create s --format {period}{number}", "could print alike"},
      {"create s --max 9223372036854775808", "--max"},
      {"create s --format {month}-{number}", "must say when its counter restarts"},
      {"create s --restart weekly", "restart must be never, yearly"},
      {"take s a --date 31.03.2026", "YYYY-MM-DD"},
      {"take s a --dates ordered", "take does not take --dates"},
      {"create s --date 2026-03-31", "create does not take --date"},
      {"get s a --number A1", "wrong number of arguments"},
      {"void s --number A1 --reason no --fingerprint f", "needs no --fingerprint"},
      {"reformat s", "needs --format"},
      {"close s --period 26", "needs --last"},
      {"list s --nearly-full", "takes no NAME"},
      {"continue s many", "LAST"},
      {"list --csv", "need the name of a series"},
      {"list s --separator semicolon", "needs --csv"},
      {"list s --csv -o json", "cannot be combined"}};
  for (const auto& each : cases) {
    const std::string message = fault("series " + each.first);
    CAPTURE(message);
    CHECK(message.contains(each.second));
  }
}

}  // namespace
}  // namespace ticketd::cli
