#include "cli/lists/guesses/advice.h"

#include <algorithm>
#include <set>

#include "base/text/format.h"
#include "cli/lists/guesses/titles.h"
#include "cli/options/values.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// In a wider table, only columns with numbers, dates, references or states are shown.
constexpr std::size_t kColumnsShownMax = 40;

std::string command_with(const ListOptions& options) {
  std::string command = options.command_head;
  for (const auto& [role, title] : options.titles)
    command += formatted(" --column {}={}", name_of(role), series::shell_word(title));
  for (const std::string& word : options.void_words)
    command += " --void " + series::shell_word(word);
  for (const std::string& word : options.draft_words)
    command += " --draft " + series::shell_word(word);
  if (options.date_order)
    command.append(" --date-order ")
        .append(kDateOrderWords.at(static_cast<std::size_t>(*options.date_order)));
  return command + options.command_tail;
}

/// Returns the options that would read the list in the same way as now.
ListOptions current_options(const ListProfile& profile) {
  ListOptions options = profile.options();
  for (const ColumnRole role : all_roles()) {
    const ColumnProfile* column = profile.used_as(role);
    if (column != nullptr && profile.header().uses_all()) options.titles[role] = column->title;
  }
  return options;
}

/// Returns the chosen column, or else all that the user can choose from.
ListProfile::Columns possible_columns(const ListProfile& profile, ColumnRole role) {
  const ColumnProfile* chosen = profile.choice(role);
  return chosen != nullptr ? ListProfile::Columns{chosen} : profile.alternatives(role);
}

/// Recurring words alone suggest states only in a language that the advice does not know.
std::set<std::string> possible_titles(const ListProfile& profile, ColumnRole role) {
  const auto is_understood = [](const ColumnProfile& column) {
    return column.named_as || has_stem(column.words, kNumberStems) ||
           has_stem(column.words, kOtherNumberStems) || has_stem(column.words, " invoice | date ");
  };
  if (role == ColumnRole::kState && profile.candidates(role).empty() &&
      std::ranges::any_of(profile.columns(), is_understood))
    return {};
  std::set<std::string> titles;
  for (const ColumnProfile* column : possible_columns(profile, role)) titles.insert(column->title);
  return titles;
}

/// The user must replace TITLE, so a wrong column is never just copied.
ListOptions suggested_options(const ListProfile& profile) {
  ListOptions options = profile.options();
  options.titles.clear();
  for (const ColumnRole role : all_roles()) {
    const ColumnProfile* chosen = profile.choice(role);
    if (role == ColumnRole::kNumber || !possible_titles(profile, role).empty())
      options.titles[role] = chosen != nullptr ? chosen->title : "TITLE";
  }
  const ColumnProfile* states = profile.choice(ColumnRole::kState);
  if (states == nullptr) return options;
  const auto add = [&](std::string_view stems, std::vector<std::string>& words) {
    for (const std::string& word : states->values_that_say(stems)) {
      const bool is_ours = states->title == "state" && (word == "void" || word == "draft");
      if (!is_ours && !is_among(word, options.void_words) && !is_among(word, options.draft_words))
        words.push_back(word);
    }
  };
  add(kVoidStems, options.void_words);
  add(kDraftStems, options.draft_words);
  return options;
}

std::string sample_of(const ColumnProfile& column, bool is_counted) {
  constexpr std::size_t kTitleWidth = 28;
  std::string line = in_quotes(column.title);
  line.resize(std::max(line.size(), kTitleWidth), ' ');
  if (!is_counted) return line + " " + in_quotes(column.example);
  for (const auto& [value, uses] : column.values)
    line += formatted(" {} ({})", in_quotes(value), uses.all);
  return line;
}

std::string table_of_columns(const ListProfile& profile) {
  const ListProfile::Columns states = profile.candidates(ColumnRole::kState);
  std::set<const ColumnProfile*> possible;
  for (const ColumnRole role : all_roles()) {
    for (const ColumnProfile* column : possible_columns(profile, role)) possible.insert(column);
  }
  const ColumnProfile* types = profile.mixed_types();
  std::string text = "\nThe columns, with a sample of each:";
  std::size_t count = 0, hidden = 0;
  for (const ColumnProfile& column : profile.columns()) {
    const bool is_counted = std::ranges::binary_search(states, &column) || &column == types;
    const std::string mark = column.is_mostly(column.in_format) ? "  <- fits the format"
                             : column.is_mostly(column.dates)   ? "  <- dates"
                                                                : "";
    if (++count > kColumnsShownMax && mark.empty() && !is_counted && !possible.contains(&column)) {
      ++hidden;
    } else {
      text += "\n  " + sample_of(column, is_counted || column.has_categories()) + mark;
    }
  }
  if (hidden == 0) return text;
  return formatted("{}\n  ... and {} more, without numbers or dates", text, hidden);
}

/// Says what the user must still decide about a role.
std::string open_choice(const ListProfile& profile, ColumnRole role) {
  using enum ColumnRole;
  if (profile.choice(role) != nullptr) return {};
  const std::set<std::string> titles = possible_titles(profile, role);
  if (titles.size() > (role == kNumber ? 1U : 0U)) {
    return formatted("\nChoose the {}: replace its TITLE below with one of {}{}", name_of(role),
                     series::some_names(titles),
                     role == kNumber ? "." : ", or remove that option.");
  }
  if (role == kNumber) {
    return "\nNo column clearly has the numbers. Replace TITLE below. If they do not fit the "
           "format, import them with --replace --format FORMAT.";
  }
  if (role == kDate)
    return "\nNo column clearly has readable dates of issue, so the command names none.";
  if (role != kState) return {};
  return "\nNo column clearly has the states, so all documents count as issued. If some are "
         "canceled, add --column state=TITLE --void WORD.";
}

}  // namespace

std::string advice_on_columns(const ListProfile& profile) {
  ListOptions options = suggested_options(profile);
  const ColumnProfile* dates = profile.choice(ColumnRole::kDate);
  const DateColumn order = dates != nullptr && !options.date_order ? dates->order : DateColumn();
  const bool has_one_order = order.orders().size() == 1;
  if (has_one_order && command_with(options) == command_with(current_options(profile))) return {};
  std::string text = table_of_columns(profile);
  for (const ColumnRole role : all_roles()) text += open_choice(profile, role);
  const ColumnProfile* numbers = profile.choice(ColumnRole::kNumber);
  if (numbers != nullptr && !profile.header().has(ColumnRole::kNumber) &&
      numbers->counters < numbers->with_digits)
    text += kAdviceForMixedSeries;
  if (options.titles.contains(ColumnRole::kState))
    text += "\nEach state that means void needs a --void. The others count as issued.";
  if (const ColumnProfile* types = profile.mixed_types()) {
    text +=
        "\nChoose the type of the series: replace VALUE below, or remove --where if all types "
        "share it.";
    options.command_tail.insert(0,
                                formatted(" --where {}=VALUE", series::shell_word(types->title)));
  }
  if (has_one_order)
    return formatted("{}\nIf these are the right columns, run:\n  {}", text, command_with(options));
  for (const DateOrder each : order.orders()) {
    options.date_order = each;
    text += formatted("\nIf these are the right columns, and {}, run:\n  {}", order.example(each),
                      command_with(options));
  }
  return text;
}

}  // namespace ticketd::cli
