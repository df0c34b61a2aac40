// The plans of `series import` and `series resume`, without a cluster.
#include "cli/series/plan.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <sstream>

namespace ticketd::cli {
namespace {

enum class Condition : std::uint8_t { kOpen, kPaused, kClosed, kOrdered, kStartsAtFive, kYearly };

struct PlanCase {
  /// A character for each number: its reference, which is uppercase if void, or ? if it is lost. A
  /// leading digit is the last number from before ticketd.
  std::string registered;
  /// Lines of reference, number, state and date. Empty cells at the end may be left out.
  std::string listed;
  /// The kinds of the contradictions after "!", or else the steps, and the doubts after "?".
  std::string expected;
  Condition condition = Condition::kOpen;
  /// The documents up to this number were imported.
  std::uint64_t last_imported = 0;
};

std::vector<series::Document> register_of(const PlanCase& given) {
  std::vector<series::Document> lines;
  std::uint64_t number = 0;
  for (const char each : given.registered) {
    series::Document& line = lines.emplace_back();
    ++number;
    if (each <= '9') {
      line.state = series::State::kBefore;
      number = static_cast<std::uint64_t>(each - '0');
    } else if (each == '?') {
      line.state = series::State::kLost;
    } else {
      line.state = each <= 'Z' ? series::State::kVoid : series::State::kIssued;
      line.reference.push_back(static_cast<char>(std::tolower(each)));
    }
    line.number = number;
    line.is_imported = number <= given.last_imported;
    line.text = std::to_string(number);
  }
  return lines;
}

series::Outcome shown_of(const PlanCase& given) {
  series::Summary summary{.name = "s", .is_paused = given.condition == Condition::kPaused};
  summary.definition.has_ordered_dates = given.condition == Condition::kOrdered;
  if (given.condition == Condition::kStartsAtFive) summary.definition.start = 5;
  if (given.condition == Condition::kYearly)
    summary.definition = {.format = "{yy}-{number}", .restart = series::Restart::kYearly};
  if (given.condition == Condition::kClosed) summary.closed.emplace();
  series::Outcome shown{.now_s = 1'800'000'000};
  for (const series::Document& line : register_of(given)) {
    if (!line.reference.empty()) ++summary.counts.issued;
    shown.periods = {{"", *line.number, line.text, summary.counts, {}, summary.closed}};
  }
  shown.series = {summary};
  return shown;
}

DocumentList list_of(const PlanCase& given) {
  std::string csv = "reference,number,state,date\n";
  std::istringstream words(given.listed);
  for (std::string line; words >> line;) {
    while (std::ranges::count(line, ',') < 3) line += ',';
    csv += line + "\n";
  }
  ListRules rules;
  rules.add(shown_of(given).series);
  return *parse_documents(csv, rules);
}

Survey survey_of(const PlanCase& given, const DocumentList& list, series::Source source) {
  const std::vector<series::Document> lines = register_of(given);
  Survey survey{list.series.at("s"), shown_of(given)};
  const auto scan = [&lines](const auto& on_line) {
    std::ranges::for_each(lines, on_line);
    return Status();
  };
  REQUIRE(compare(survey, source, scan).ok());
  for (const std::string& reference : survey.new_references()) {
    const auto found = std::ranges::find(lines, reference, &series::Document::reference);
    if (found != lines.end())
      survey.known[reference] = {"", found->text, found->state, {}, found->number};
  }
  return survey;
}

std::string outline_of(const Survey& survey, const Plan& plan) {
  std::ostringstream out;
  for (const Objection& each : plan.contradictions) out << " !" << each.kind;
  if (plan.contradiction_count > 0) return out.str().substr(1);
  for (const auto& each : plan.continuations) out << " continue:" << each.second;
  for (const Listed& each : survey.list.documents.at(plan.additions)) {
    out << ' ' << each.reference << '=' << each.place.number;
  }
  if (plan.skipped > 0) out << " skip:" << plan.skipped;
  for (const auto& each : plan.voids) out << " void:" << each.first;
  for (const std::string& each : plan.late_cancellations) out << " late:" << each;
  for (const std::string& each : plan.unnumbered_voids) out << " bar:" << each;
  if (plan.bad_details) out << " undated";
  for (const Objection& each : doubts_about(survey, plan, true)) out << " ?" << each.kind;
  return out.str().erase(0, 1);
}

void check_plans(series::Source source, const std::vector<PlanCase>& cases) {
  const auto make_plan = source == series::Source::kImport ? plan_import : plan_resume;
  for (const PlanCase& each : cases) {
    CAPTURE(each.registered);
    CAPTURE(each.listed);
    const DocumentList list = list_of(each);
    const Survey survey = survey_of(each, list, source);
    CHECK(outline_of(survey, make_plan(survey, kNamedMax)) == each.expected);
  }
}

TEST_CASE("import and resume refuse the same contradictions") {
  const std::vector<PlanCase> cases{{"a", "b,1", "!two-references"},
                                    {"a", "b,2 c,2", "!two-references"},
                                    {"a", "a,2", "!two-numbers"},
                                    {"a", "b,2 b,3", "!two-numbers"},
                                    {"a", "a,1 a,1,void", "!issued-and-void"},
                                    {"a", "a,1 a,,void", "!issued-and-void"},
                                    {"a", "b,1000003", "!too-many-skipped"},
                                    {"a", "b,2", "!period-closed", Condition::kClosed},
                                    {"a", "b,2,,2099-01-01", "!unfit", Condition::kOrdered},
                                    {"ab", "b,1 a,3", "!two-references !two-numbers"}};
  check_plans(series::Source::kImport, cases);
  check_plans(series::Source::kList, cases);
}

TEST_CASE("an import continues an unused period, and fills in the numbers from before ticketd") {
  const std::vector<PlanCase> cases{
      {"", "a,3 b,6,void", "continue:6 a=3 b=6 skip:2"},
      {"5c", "a,2 b,3", "a=2 b=3 skip:2"},
      {"5", "a,4 b,7", "continue:7 a=4 b=7 skip:2"},
      {"ab", "a,1 b,2", ""},
      {"a", "b,3", "b=3 skip:1 ?extends-series"},
      {"a", "a,1,void", "void:a ?new-voids"},
      {"", "a,1 b,22", "continue:22 a=1 b=22 skip:20"},
      {"", "a,1 b,23", "continue:23 a=1 b=23 skip:21 ?many-skipped"},
      {"", "a,4 b,5", "continue:5 a=4 b=5", Condition::kStartsAtFive},
      {"", "a,2", "a=2 skip:2", Condition::kStartsAtFive},
      {"", ",1 ,2,void", "continue:2 =1 =2"},
      {"a", ",1,void", "void:a ?new-voids"},
      {"a", "a,1,void", "!period-closed", Condition::kClosed},
      {"a", "a,,void", "!period-closed", Condition::kClosed},
      {"", "a,1", "continue:1 a=1 ?dates-missing", Condition::kOrdered},
      {"", "a,1,,2020-02-02 b,2,,2020-02-01", "continue:2 a=1 b=2 ?date-out-of-order",
       Condition::kOrdered}};
  check_plans(series::Source::kImport, cases);
}

TEST_CASE("resume adds what the register has lost, and doubts a list that looks incomplete") {
  const std::vector<PlanCase> cases{
      {"a", "a,1 b,4,void", "b=4 skip:2 void:b ?new-voids", Condition::kPaused},
      {"a", "a,1 ,2", "=2 skip:1", Condition::kPaused},
      {"a", "a,1 ,2 b,2", "b=2 ?listed-twice", Condition::kPaused},
      {"aB", "a,,void b,,void c,,void", "void:a bar:c ?new-voids", Condition::kPaused},
      {"5c", "a,2 c,6", "", Condition::kPaused},
      {"", "a,1,,2099-01-01", "a=1 undated", Condition::kPaused},
      {"abc", "b,2 c,3", "", Condition::kPaused},
      {"abc", "a,1 b,2", "?list-ends-early", Condition::kPaused},
      {"abc", "c,3", "?list-lacks-numbers", Condition::kPaused},
      {"a", "a,1,void", "late:1", Condition::kClosed},
      {"a", "a,,void", "late:1", Condition::kClosed},
      {"a?c", "b,2", "b=2"},
      {"a", "b,2", "b=2 ?extends-series"},
      {"a", "b,,void", "bar:b ?new-voids"}};
  check_plans(series::Source::kList, cases);
}

TEST_CASE("an imported document is compared only if the list has it") {
  const std::vector<PlanCase> cases{
      {"abCde", "e,5", "", Condition::kPaused, 4},
      {"abcd", "e,5", "e=5", Condition::kPaused, 4},
      {"abcde", "b,2 e,5", "", Condition::kPaused, 4},
      {"abcde", "b,2,void e,5", "void:b ?new-voids", Condition::kPaused, 4},
      {"abcde", "x,2 e,5", "!two-references", Condition::kPaused, 4},
      {"abcde", "d,4", "?list-ends-early", Condition::kPaused, 4},
      {"abcdef", "f,6", "?list-lacks-numbers", Condition::kPaused, 4}};
  check_plans(series::Source::kList, cases);
}

TEST_CASE("resume asks if the backup may be from before an import") {
  const std::vector<PlanCase> cases{{"", "a,4", "a=4 skip:3 ?register-empty", Condition::kPaused},
                                    {"", "", "?register-empty", Condition::kPaused},
                                    {"", "a,3", "a=3 skip:2", Condition::kPaused},
                                    {"3", "a,4", "a=4", Condition::kPaused},
                                    {"", "", ""}};
  check_plans(series::Source::kList, cases);
}

TEST_CASE("an import asks if the counter runs on where the series restarts") {
  const auto yearly = Condition::kYearly;
  const std::vector<PlanCase> cases{
      {"", "a,25-42 b,26-45", "continue:42 continue:45 a=42 b=45 ?counter-runs-on", yearly},
      {"", "a,24-9 b,25-2 c,26-3", "continue:9 continue:2 continue:3 a=9 b=2 c=3 ?counter-runs-on",
       yearly},
      {"", "a,25-4 b,25-5 c,26-5 d,26-6", "continue:5 continue:6 a=4 b=5 c=5 d=6", yearly},
      {"", "a,25-1 b,26-2", "continue:1 continue:2 a=1 b=2", yearly}};
  check_plans(series::Source::kImport, cases);
}

TEST_CASE("too many gaps are reported with the lines around the widest one") {
  const std::vector<PlanCase> cases{
      {"", "a,1 b,5 c,2000000 d,2000009", "5 (line 3) and 2000000 (line 4)"},
      {"a", "b,3 c,2000000", "3 (line 2) and 2000000 (line 3)"},
      {"5a", "b,2 c,2000000 d,2000009", "other numbers and 2000000 (line 3)"}};
  for (const PlanCase& each : cases) {
    const DocumentList list = list_of(each);
    const Plan plan = plan_import(survey_of(each, list, series::Source::kImport), kNamedMax);
    const std::string& text = plan.contradictions.at(0).text;
    CHECK_MESSAGE(text.ends_with(each.expected), text);
  }
}

TEST_CASE("resume names the numbers that it records as lost or void, in at most twenty ranges") {
  std::string every_third;
  for (int number = 3; number <= 66; number += 3)
    every_third += " r" + std::to_string(number) + "," + std::to_string(number);
  const std::vector<PlanCase> cases{
      {"a?c", "b,2 d,5 ,7 e,9 ,10", "to be recorded as lost: 4, 6 to 8, 10"},
      {"abcD", "a,,void c,3,void d,4,void e,5,void f,6,void", "to be voided: 3, 5 to 6, 1"},
      {"", every_third, "55 to 56, 58 to 59, and 4 more"}};
  for (const PlanCase& each : cases) {
    const DocumentList list = list_of(each);
    const Survey survey = survey_of(each, list, series::Source::kList);
    const std::string note = notes_about(survey, plan_resume(survey, kNamedMax)).back();
    CHECK_MESSAGE(note.ends_with(each.expected), note);
  }
}

TEST_CASE("neither a long register nor many contradictions make a survey or a plan grow") {
  const PlanCase given{"abcdefgh", "x,1 y,2 z,3", ""};
  const DocumentList list = list_of(given);
  const Survey survey = survey_of(given, list, series::Source::kList);
  CHECK(survey.mismatches.size() == 3);
  const Plan plan = plan_resume(survey, 2);
  CHECK(plan.contradictions.size() == 2);
  CHECK(plan.contradiction_count == 3);
}

}  // namespace
}  // namespace ticketd::cli
