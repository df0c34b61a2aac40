// A strict check of random lists: the reader together with the comparison.
#include <doctest/doctest.h>

#include "base/random.h"
#include "cli/series/comparison.h"
#include "tests/cli/lists/documents.h"

namespace ticketd::cli {
namespace {

constexpr std::uint64_t kIssuedCount = 4;

/// An application's list, with random titles, states, columns and order. At first it is right.
class RandomList {
 public:
  explicit RandomList(std::uint64_t seed) : random_(seed) {
    shuffle(titles_);
    shuffle(words_);
    shuffle(order_);
    ListOptions& options = rules_.options;
    options.titles = {{ColumnRole::kNumber, titles_[kNumber]},
                      {ColumnRole::kState, titles_[kState]}};
    if (random_.chance(2, 3)) options.titles[ColumnRole::kReference] = titles_[kReference];
    options.void_words = {words_[0]};
    options.draft_words = {words_[1]};
    for (std::uint64_t number = 1; number <= kIssuedCount; ++number)
      rows_.push_back(row_of(number));
    rows_.push_back({any_of({"", "tbd"}), "draft-1", words_[1], "Oak", "sale"});
    if (random_.chance(1, 2)) return;
    options.where = {{titles_[kType], "sale"}};
    rows_.emplace_back(row_of(random_.between(1, 2 * kIssuedCount)))[kType] = "bill";
  }

  /// Adds a selected line whose number is on another line too, or was never issued.
  void add_fault() {
    const std::uint64_t number = random_.between(1, kIssuedCount + 2);
    Row row = row_of(number);
    row[kReference] = any_of({row[kReference], "", "other"});
    row[kState] = any_of({row[kState], "", words_[0], words_[1]});
    if (row[kState] != words_[1])
      row[kNumber] = any_of({row[kNumber], std::to_string(number), "X-1"});
    rows_.push_back(row);
  }

  std::string text() {
    shuffle(rows_);
    const std::string separator = any_of({",", ";", "\t"});
    const auto line_of = [&](const Row& row) {
      std::string line;
      for (const Field field : order_) line += separator + row[field];
      return line.substr(1) + "\n";
    };
    std::string saved = any_of({"", "Sales\n"});
    saved += line_of(titles_);
    for (const Row& row : rows_) saved += line_of(row);
    return saved;
  }

  bool passes(const std::string& saved, bool is_strict) {
    rules_.options.is_strict = is_strict;
    const Result<DocumentList> list = parse_documents(saved, rules_);
    if (!list) return false;
    bool differs = false;
    RegisterComparison comparison(list->series.at("invoices").documents, numbering_,
                                  [&differs](const Difference&) { differs = true; });
    for (std::uint64_t number = 1; number <= kIssuedCount; ++number) {
      const Row row = row_of(number);
      comparison.add({number == 1 ? series::State::kVoid : series::State::kIssued, row[kReference],
                      "", number, row[kNumber]});
    }
    comparison.finish();
    return !differs;
  }

 private:
  enum Field : std::uint8_t { kNumber, kReference, kState, kCustomer, kType };
  using Row = std::vector<std::string>;

  std::string any_of(const Row& texts) { return texts[random_.below(texts.size())]; }
  void shuffle(auto& items) {
    for (std::size_t i = items.size(); i > 1; --i) std::swap(items[i - 1], items[random_.below(i)]);
  }
  Row row_of(std::uint64_t number) {
    return {numbering_.text("", number, {}), "id-" + std::to_string(number),
            number == 1 ? words_[0] : any_of({"", words_[2]}),
            any_of({"Elm", "", "Total", "# 1", "number", "(2 rows)"}), "sale"};
  }

  Random random_;
  ListRules rules_ = rules_for({any_of({"{number}", "{number:4}", "B-{number:3}"})});
  const series::Numbering& numbering_ = rules_.numberings.at("invoices");
  Row titles_{"number", "reference", "state", "series", "Total", "Invoice #", "Stav", "field 2"};
  /// For void, for draft, and for issued.
  Row words_{"canceled", "paid", "Zrušena", "0", "lost", "gap", "Sum"};
  std::vector<Field> order_{kNumber, kReference, kState, kCustomer, kType};
  std::vector<Row> rows_;
};

TEST_CASE("a strict check fails if a number is listed twice or was never issued, and only then") {
  int missed_by_lenient_check = 0;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    RandomList list(seed);
    const std::string right = list.text();
    list.add_fault();
    const std::string wrong = list.text();
    CAPTURE(seed);
    REQUIRE_MESSAGE(list.passes(right, true), right);
    REQUIRE_FALSE_MESSAGE(list.passes(wrong, true), wrong);
    if (list.passes(wrong, false)) ++missed_by_lenient_check;
  }
  CHECK(missed_by_lenient_check > 0);
}

}  // namespace
}  // namespace ticketd::cli
