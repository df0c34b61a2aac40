// What each command does with a line that is not a plain entry.
#include "cli/lists/lines/treatment.h"

#include <doctest/doctest.h>

#include <optional>
#include <string_view>

#include "base/text/format.h"
#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

/// What a command should make of a list.
struct Expected {
  bool refuses = false;
  /// The documents, as in "R1 for a, R2", where R1 has the reference "a" and R2 has none.
  std::string_view reads{};
  /// The kinds of the lines that `check` reports as skipped.
  std::string_view skips{};
  /// The kinds of the questions for the user.
  std::string_view asks{};
  /// A part of any message.
  std::string_view says{};
  /// Not compared if unset.
  std::optional<bool> advises_no_strict{};
};

void add_item(std::string& items, std::string_view item) {
  items.append(items.empty() ? "" : ", ").append(item);
}

std::string in_words(const SeriesList& list) {
  CHECK(list.unnumbered_voids.empty());
  std::string words;
  for (const Listed& each : list.documents.all()) {
    CHECK(each.place.period.empty());
    add_item(words, formatted("R{}", each.place.number));
    if (!each.reference.empty()) words += " for " + each.reference;
    if (each.state == series::State::kBefore) words += " from before ticketd";
    if (each.state == series::State::kVoid) words += " void";
  }
  return words;
}

void check_list(const std::string& command, const std::string& saved, const Expected& expected,
                const std::string& format = "R{number}") {
  const Result<DocumentList> list = parse_documents(saved, rules_of(command, format));
  std::string reads, skips, asks, said;
  if (list) {
    reads = in_words(list->series.at("invoices"));
    for (const SkippedLine& line : list->skipped) {
      add_item(skips, line.kind);
      said += line.text;
    }
    for (const Objection& question : list->questions) {
      add_item(asks, question.kind);
      said += question.text;
    }
    for (const std::string& warning : list->warnings) said += warning;
  } else {
    said = list.error().message;
  }
  INFO(command, "\n", saved, said);
  CHECK(list.ok() != expected.refuses);
  CHECK(reads == std::string(expected.reads));
  CHECK(skips == std::string(expected.skips));
  CHECK(asks == std::string(expected.asks));
  CHECK(said.contains(expected.says));
  if (expected.advises_no_strict) {
    const bool advises = list ? list->may_be_old_export : said.ends_with(kAdviceForOldExport);
    CHECK(advises == *expected.advises_no_strict);
  }
}

TEST_CASE("the table has the kinds of lines in their order") {
  for (int value = 0; value <= static_cast<int>(LineKind::kMayBeEntry); ++value) {
    const auto kind = static_cast<LineKind>(value);
    CHECK(treatments_of(kind).kind == kind);
  }
}

// The next four cases add an odd line to this list.
const std::string kTwoSales = "Name,Id,No\nElm,a,R1\nFir,b,R2\n";
constexpr std::string_view kBothSales = "R1 for a, R2 for b";
const std::string kStrictCheck = "check --column number=No --column reference=Id";
const std::string kStrictResume = "resume --column number=No --column reference=Id";
const std::string kLenientCheck = kStrictCheck + " --no-strict";
const std::string kLenientResume = kStrictResume + " --no-strict";

TEST_CASE("a repeated number is read twice, unless --no-strict merges its lines") {
  for (const auto& [line, all] : {std::pair{"Oak,b,R2\n", "R1 for a, R2 for b, R2 for b"},
                                  {"Oak,,R2\n", "R1 for a, R2, R2 for b"},
                                  {"Oak,a,R1\n", "R1 for a, R1 for a, R2 for b"}}) {
    const std::string saved = kTwoSales + line;
    check_list(kStrictCheck, saved, {.reads = all, .advises_no_strict = true});
    check_list(kStrictResume, saved, {.reads = all, .advises_no_strict = true});
    check_list(kLenientCheck, saved, {.reads = kBothSales, .skips = "repeated", .says = "line "});
    check_list(kLenientResume, saved, {.reads = kBothSales, .says = "line "});
  }
}

TEST_CASE("check reads a possible sum as a number and resume refuses it, unless both skip it") {
  for (const auto& [line, all] : {std::pair{"Total,,3\n", "R1 for a, R2 for b, R3"},
                                  {"Sum,,9\n", "R1 for a, R2 for b, R9"}}) {
    const std::string saved = kTwoSales + line;
    check_list(kStrictCheck, saved, {.reads = all, .advises_no_strict = true});
    check_list(kStrictResume, saved, {.refuses = true, .advises_no_strict = true});
    check_list(kLenientCheck, saved, {.reads = kBothSales, .skips = "not-a-row", .says = "line "});
    check_list(kLenientResume, saved,
               {.reads = kBothSales, .asks = "skipped-lines", .says = "line "});
  }
}

TEST_CASE("a malformed row is refused, unless --no-strict skips it and says so") {
  for (const std::string& saved :
       {kTwoSales + "Total,R3\n", kTwoSales + "R3,c,Oak\n", kTwoSales + "Oak,c,#REF!\n",
        kTwoSales + "bill,key,note\nR3,c,\n", kTwoSales + "# c,R3\n",
        "uuid;bill\nc;R3\n" + kTwoSales, "c;3\n" + kTwoSales}) {
    check_list(kStrictCheck, saved, {.refuses = true, .advises_no_strict = true});
    check_list(kStrictResume, saved, {.refuses = true, .advises_no_strict = true});
    check_list(kLenientCheck, saved, {.reads = kBothSales, .skips = "not-a-row", .says = "line "});
    check_list(kLenientResume, saved,
               {.reads = kBothSales, .asks = "skipped-lines", .says = "line "});
  }
}

TEST_CASE("resume never skips a number in another format, or a line without separators") {
  for (const auto& [line, kind] :
       {std::pair{"Oak,c,C3\n", "other-format"}, {"Oak c R3\n", "not-a-row"}}) {
    const std::string saved = kTwoSales + line;
    check_list(kStrictCheck, saved, {.refuses = true, .advises_no_strict = true});
    check_list(kStrictResume, saved, {.refuses = true, .advises_no_strict = false});
    check_list(kLenientCheck, saved, {.reads = kBothSales, .skips = kind, .says = "line "});
    check_list(kLenientResume, saved, {.refuses = true, .says = "line "});
  }
}

TEST_CASE("a strict list may have titles, sums, drafts and any words for its states") {
  check_list("check --draft new",
             "Sales of 2026\n\"May 1-31, 2026\"\n"
             "reference,number,state,amount\na,R1,paid,5\nb,tbd,new,R1\nTotal,,,5\n",
             {.reads = "R1 for a"});
}

TEST_CASE("an import reads nothing above the header, except a joined list of pairs") {
  const std::string command = "import --column number=No", table = "Name,No,Sum\nElm,R21,5\n";
  check_list(command, "Buyers,Count,\n1,20,5\n" + table,
             {.reads = "R21", .says = "skipped the title '1,20,5'"});
  check_list(command, "x;R20\n" + table, {.reads = "R21", .asks = "unclear-columns"});
  check_list(command, "From,,R21\n" + table + "Refund of,/,R21\n", {.reads = "R21"});
  check_list("check --column number=No", "Fir,R20,5\n" + table, {.reads = "R20, R21"});

  const Expected refusal{.refuses = true, .says = "above the header"};
  check_list(command, "1,20,5\n" + table, refusal);
  check_list(command, "Sales\nNext,R22,\n" + table, refusal);
  check_list(command, "Buyers,Count\n1,20\nName,No\nElm,21\n", refusal, "{number}");
  check_list("import", "Next,R22\nreference,number\na,R21\n", refusal);
  check_list("import", "Buyers,Count\n1,20\nreference,number\na,21\n", refusal);

  check_list("import", "17,1\n18,2\nreference,number\n19,3\n",
             {.reads = "R1 for 17, R2 for 18, R3 for 19"});
  check_list("import", "a-1,R1\nreference,number\na-2,R2\n", {.reads = "R1 for a-1, R2 for a-2"});
}

TEST_CASE("a list without documents may have any title above an unknown header") {
  for (const char* command : {"import", "check", "resume"}) {
    check_list(command, "Elm, Oak, and Sons\nid,no\n", {.reads = ""});
    check_list(command, "All;open;items\n id | no\n----+----\n(0 rows)\n", {.reads = ""});
  }
}

TEST_CASE("resume asks if no column is the reference, and an unused one may be") {
  const std::string command = "resume --column number=No";
  check_list(command, "No,Key\nR1,\nR2,\nR3,k\n",
             {.reads = "R1, R2, R3", .asks = "unused-references", .says = "'Key'"});
  check_list(command, "No,Key\nR1,k\nreference,number\nb,R2\n",
             {.reads = "R1, R2 for b", .asks = "unused-references"});
  check_list(command, "No,Name,Day\nR1,Elm,2025-03-01\nR2,Elm,2025-03-02\n", {.reads = "R1, R2"});
}

TEST_CASE("the questions about columns do not depend on the length of the list") {
  const ListRules resume = rules_of("resume --column number=No");
  const ListRules move = rules_of("import --column number=No --column state=Key --void gone");
  for (const int count : {3, 30, 600}) {
    std::string keys = "No,Key\n", blanks = keys;
    for (int number = 1; number <= count; ++number) {
      keys += "R" + std::to_string(number) + ",k" + std::to_string(number) + "\n";
      blanks += "R" + std::to_string(number) + ",\n";
    }
    CAPTURE(count);
    CHECK(parse_documents(keys, resume)->questions.size() == 1);
    CHECK(parse_documents(blanks, resume)->questions.empty());
    CHECK(parse_documents(blanks + "R601,k\n", resume)->questions.size() == 1);
    CHECK(parse_documents(keys, move)->questions.size() == 1);
    CHECK(parse_documents(keys + "R601,gone\n", move)->questions.empty());
  }
}

TEST_CASE("options do not change the meaning of a register that is joined to a list") {
  const std::string saved = "number,text,state,reference,void_time\n1,R1,before,,\n";
  check_list("check --void gone", "reference,number\nb,R2\n" + saved,
             {.reads = "R1 from before ticketd, R2 for b"});
  check_list("check --column number=No", "No\nR2\n" + saved,
             {.reads = "R1 from before ticketd, R2"});
}

}  // namespace
}  // namespace ticketd::cli
