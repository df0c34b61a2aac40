#include "cli/lists/guesses/questions.h"

#include <algorithm>
#include <set>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "cli/lists/guesses/titles.h"
#include "cli/lists/table/cells.h"
#include "cli/options/values.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// A reference differs from document to document. Imported ones may have none.
bool may_have_references(const ColumnProfile& column, const ColumnProfile& numbers) {
  if (column.example.empty() || (column.is_mostly(column.dates) && !is_digits(column.example)))
    return false;
  if (column.values.size() > kValuesMax) return true;
  std::size_t lines = 0, values = 0;
  for (const auto& [value, uses] : column.values) {
    if (is_missing(value)) continue;
    ++values;
    lines += uses.all;
  }
  return 2 * values > std::min(lines, numbers.values.size());
}

/// Yes and no have a meaning only as the opposite of a --void.
bool is_known_as_issued(const std::string& state, const ListOptions& options) {
  const std::string said = words_of_title(state);
  const auto is_opposite = [&said](const std::string& word) {
    using std::ranges::count;
    const std::string named = words_of_title(word);
    return (count(kNoWords, said) > 0 && count(kYesWords, named) > 0) ||
           (count(kYesWords, said) > 0 && count(kNoWords, named) > 0);
  };
  return kIssuedStates.contains('|' + said + '|') ||
         std::ranges::any_of(options.void_words, is_opposite);
}

}  // namespace

std::string overlooked_voids(const ListProfile& profile) {
  const ColumnProfile* states = profile.used_as(ColumnRole::kState);
  for (const ColumnProfile& column : profile.columns()) {
    const bool has_void_title = has_stem(column.words, kVoidStems);
    const bool may_have_states = states == nullptr || has_void_title;
    if (&column != states && (!may_have_states || has_stem(column.words, kOtherStatusStems)))
      continue;
    const auto question = [&column](const std::string& mark, const std::string& word) {
      return formatted(
          "Documents with {} in the column {} would count as issued. If they are void, use "
          "--column state={} --void {}.",
          mark, in_quotes(column.title), series::shell_word(column.title),
          series::shell_word(word));
    };
    for (const std::string& word : column.values_that_say(kVoidStems)) {
      if (column.values.at(word).issued > 0 && !is_among(word, profile.options().draft_words))
        return question(in_quotes(word), word);
    }
    if (column.has_voided_for_issued) return question("'Voided'", "Voided");
    if (has_void_title && column.has_date_for_issued)
      return question("a date", std::string(kAnyDate));
  }
  return {};
}

UnmatchedVoid unmatched_voids(const ListProfile& profile) {
  const ListOptions& options = profile.options();
  const ColumnProfile* states = profile.used_as(ColumnRole::kState);
  if (states == nullptr) {
    if (options.void_words.empty() || profile.header().uses_all()) return {};
    return {"--void matches no line, because no column is the state: add --column state=TITLE."};
  }
  std::set<std::string> unexplained;
  for (const auto& [word, uses] : states->values) {
    if (uses.issued > 0 && !equals_ignoring_case(word, "issued") && !is_missing(word) &&
        !is_among(word, options.draft_words))
      unexplained.insert(word);
  }
  // The profile forgets the states after the first kValuesMax.
  const bool are_all_known = states->values.size() <= kValuesMax &&
                             std::ranges::all_of(unexplained, [&](const auto& each) {
                               return is_known_as_issued(each, options);
                             });
  for (const std::string& word : options.void_words) {
    if (unexplained.empty() || profile.has_state(word)) continue;
    return {formatted("--void {} matches no line, and these states would count as issued: {}.",
                      series::shell_word(word), series::some_names(unexplained)),
            are_all_known};
  }
  return {};
}

std::string overlooked_references(const ListProfile& profile) {
  const ColumnProfile* numbers = profile.used_as(ColumnRole::kNumber);
  const ListColumns& header = profile.header();
  if (numbers == nullptr || header.has(ColumnRole::kReference) || header.uses_all()) return {};
  std::set<std::string> titles;
  for (const ColumnProfile& column : profile.columns()) {
    if (!column.named_as && may_have_references(column, *numbers)) titles.insert(column.title);
  }
  if (titles.empty()) return {};
  return formatted(
      "No column is the reference, so a repeated take could give a document a second number. If "
      "one of these columns has the references, add --column reference=TITLE: {}.",
      series::some_names(titles));
}

}  // namespace ticketd::cli
