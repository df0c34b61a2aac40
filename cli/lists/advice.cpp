#include "cli/lists/advice.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/text/ascii.h"
#include "cli/lists/cells.h"
#include "cli/options/values.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

// Parts of titles and states. A space stands for the beginning or the end of a word.
constexpr std::string_view kInvoiceStems =
    "invoice|rechnung|beleg|factu|fattur|faktur|doc|issue|posting|finalized|txn|emis|émis|wystaw";
constexpr std::string_view kNumberStems = " num|nummer|number|nr | no |#|n°|núm";
constexpr std::string_view kOtherNumberStems =
    " po |order|customer|client|kunde|account|phone|item|line|tax|vat "
    "|total|amount|quantity|betrag|ref|original|related";
constexpr std::string_view kDateStems = "date|datum|fecha|data";
constexpr std::string_view kOtherDateStems =
    "due|fällig|échéance|venc|scadenz|verval|paid|pay|zahl|updat|modif|void|cancel|"
    "deliver|liefer|leistung|ship|period|expect|planned|last";
// "State" alone may be part of an address.
constexpr std::string_view kStatusStems = "status|statut|stato |estado| état | État | etat ";
constexpr std::string_view kOtherStatusStems =
    "subscription|order|customer|client|deliver|ship|mail";
constexpr std::string_view kNotYetStems =
    " not | no | non | nicht | niet |request|pending|partial|teil";
constexpr std::string_view kVoidStems =
    " void| cancel| storniert| stornat| annul| anul| geannul| makul| abandon| deleted";
constexpr std::string_view kDraftStems = " draft| entwurf| brouillon| borrador| bozza";
constexpr std::string_view kYesWords[] = {" yes ", " y ",  " true ", " t ",   " 1 ",
                                          " x ",   " ja ", " wahr ", " oui ", " si "};
constexpr std::string_view kIdTitles[] = {" id ", " uuid ", " guid ", " invoice id ",
                                          " document id "};
/// In a wider table, only columns with numbers, dates or states are shown.
constexpr std::size_t kColumnsShownMax = 40;

/// Turns "*InvoiceID" into " invoice id ".
std::string words_of_title(std::string_view title) {
  std::string words = " ";
  bool follows_lower = false;
  for (const char each : title) {
    const auto byte = static_cast<unsigned char>(each);
    const bool is_letter = std::isalnum(byte) != 0 || byte > 0x7f || each == '#';
    if ((!is_letter || (follows_lower && std::isupper(byte) != 0)) && words.back() != ' ')
      words += ' ';
    if (is_letter) words += static_cast<char>(std::tolower(byte));
    follows_lower = std::islower(byte) != 0;
  }
  return words.back() == ' ' ? words : words + ' ';
}

bool has_stem(std::string_view words, std::string_view stems) {
  while (!stems.empty()) {
    const std::string_view stem = stems.substr(0, stems.find('|'));
    if (words.find(stem) != std::string_view::npos) return true;
    stems.remove_prefix(std::min(stem.size() + 1, stems.size()));
  }
  return false;
}

bool is_state_title(std::string_view words) {
  return has_stem(words, kStatusStems) || has_stem(words, " state ");
}

std::string command_with(const ListOptions& options) {
  std::string command = options.command_head;
  for (const auto& [role, title] : options.titles)
    command += " --column " + name_of(role) + "=" + series::shell_word(title);
  for (const std::string& word : options.void_words)
    command += " --void " + series::shell_word(word);
  for (const std::string& word : options.draft_words)
    command += " --draft " + series::shell_word(word);
  if (options.date_order)
    command.append(" --date-order ")
        .append(kDateOrderWords.at(static_cast<std::size_t>(*options.date_order)));
  return command + options.command_tail;
}

}  // namespace

ListAdvice::ListAdvice(const ListColumns& header, const ListOptions& options, NumberTest fit)
    : options_(options), fit_(std::move(fit)), current_(options) {
  for (std::size_t i = 0; i < kColumnRoles.size() && header.uses_all(); ++i) {
    const auto role = static_cast<ColumnRole>(i);
    if (const auto at = header.position(role)) current_.titles[role] = header.titles()[*at];
  }
  for (const std::string& title : header.titles()) {
    Column& column = columns_.emplace_back(Column{title, words_of_title(title)});
    for (const auto& [role, named] : options.titles) {
      if (equals_ignoring_case(named, title) && !column.named_as) column.named_as = role;
    }
  }
}

void ListAdvice::add(const std::vector<Cell>& cells) {
  if (cells.size() < columns_.size() ||
      (cells.size() > columns_.size() && !cells.back().is_blank()))
    return;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    const bool is_sampled = column.hashes.size() < kSampleRows;
    const bool has_few_values = column.values.size() <= kStateWordsMax;
    if (!is_sampled && !has_few_values && column.dates == 0) continue;
    const std::string_view cell = content_of(cells[i]);
    if (is_sampled) column.hashes.push_back(cell.empty() ? 0 : std::hash<std::string_view>()(cell));
    if (cell.empty()) continue;
    if (column.example.empty()) column.example = as_utf8(cell);
    if (has_few_values) ++column.values[as_utf8(cell)];
    const auto date = is_sampled || column.dates > 0 ? read_date(as_utf8(cell)) : std::nullopt;
    if (date) column.order.add(*date, cell);
    if (!is_sampled || !has_digit(cell)) continue;
    const Fit fit = fit_(cell);
    ++column.with_digits;
    if (date) ++column.dates;
    if (fit == Fit::kFormat) ++column.in_format;
    if (fit != Fit::kNone) ++column.counters;
  }
}

std::vector<std::string> ListAdvice::new_words(const Column& column, std::string_view stems) const {
  std::vector<std::string> found;
  if (column.values.size() > kStateWordsMax) return found;
  for (const auto& [value, count] : column.values) {
    if (is_among(value, options_.void_words) || is_among(value, options_.draft_words)) continue;
    if (column.title == "state" && current_.titles.contains(ColumnRole::kState) &&
        (value == "void" || value == "draft"))
      continue;
    const std::string words = words_of_title(value);
    const bool says_yes = has_stem(column.words, stems) && std::ranges::count(kYesWords, words) > 0;
    // Several words may be an item, such as "Cancellation fee".
    const bool is_state = is_state_title(column.words) || std::ranges::count(words, ' ') == 2;
    if (says_yes || (has_stem(words, stems) && is_state && !has_stem(words, kNotYetStems)))
      found.push_back(value);
  }
  return found;
}

bool ListAdvice::Column::has_texts() const { return in_format > 0 && !is_digits(example); }

bool ListAdvice::Column::has_categories() const {
  constexpr std::size_t kCategoriesMax = 6;
  return with_digits == 0 && values.size() > 1 && values.size() <= kCategoriesMax &&
         std::ranges::any_of(values, [](const auto& each) { return each.second > 1; });
}

/// Returns true if another column has far more numbers. This one may then refer to other documents.
bool ListAdvice::is_sparse(const Column& column) const {
  return std::ranges::any_of(columns_, [&column](const Column& other) {
    return other.has_texts() && other.dates == 0 && !has_stem(other.words, kOtherNumberStems) &&
           other.in_format > 2 * column.in_format;
  });
}

/// Returns true if the cells and the numbers correspond one to one.
bool ListAdvice::identifies_documents(const Column& column) const {
  const std::optional<std::size_t> numbers = choice(ColumnRole::kNumber);
  if (!numbers || &columns_[*numbers] == &column) return false;
  std::map<std::size_t, std::size_t> id_of, number_of;
  for (std::size_t row = 0; row < column.hashes.size(); ++row) {
    const std::size_t number = columns_[*numbers].hashes[row], id = column.hashes[row];
    if (number == 0 || (id == 0 && id_of.contains(number))) continue;
    if (id == 0 || id_of.emplace(number, id).first->second != id ||
        number_of.emplace(id, number).first->second != number)
      return false;
  }
  return true;
}

/// A column with a score of 0 or less is not suggested.
int ListAdvice::score(ColumnRole role, const Column& column) const {
  const auto points = [&column](std::string_view stems, int worth) {
    return has_stem(column.words, stems) ? worth : 0;
  };
  const int own = equals_ignoring_case(column.title, name_of(role)) ? 1 : 0;
  switch (role) {
    case ColumnRole::kNumber: {
      // Quantities and ids are digits too, so digits count only under a fitting title.
      const bool is_distinct = column.has_texts();
      if (is_distinct ? is_sparse(column) : !column.is_mostly(column.counters)) return 0;
      const int title = points(kInvoiceStems, 2) + points(kNumberStems, 3) -
                        points(kOtherNumberStems, 5) - points(" id ", 2);
      const bool is_padded =
          column.in_format > 0 && column.example.starts_with('0') && column.example != "0";
      return title + (is_distinct && column.is_mostly(column.in_format) ? 10 : is_padded ? 1 : 0);
    }
    case ColumnRole::kReference: {
      // In an export, a Reference is usually the customer's note. Ours is a UUID.
      if (column.title == "reference") return 3;
      const bool is_ours = own > 0 && std::ranges::count(column.example, '-') == 4;
      const bool is_id = std::ranges::count(kIdTitles, column.words) > 0 ||
                         (columns_.size() == 2 && has_stem(column.words, "id |ref|order|key"));
      return (is_ours || is_id) && identifies_documents(column) ? 1 + own : 0;
    }
    case ColumnRole::kDate:
      if (!column.is_mostly(column.dates) ||
          (is_digits(column.example) && !has_stem(column.words, kDateStems)))
        return 0;
      return 3 + own + points(kInvoiceStems, 3) + points(kDateStems, 1) -
             points("creat|erstell", 2) - points(kOtherDateStems, 10);
    case ColumnRole::kState: {
      // A canceled subscription does not cancel its invoices.
      if (has_stem(column.words, kOtherStatusStems)) return 0;
      const bool has_voids = !new_words(column, kVoidStems).empty() ||
                             std::ranges::any_of(column.values, [this](const auto& each) {
                               return is_among(each.first, options_.void_words);
                             });
      if (has_voids) return 4 + (is_state_title(column.words) ? 2 : 0) - points("pay", 1);
      return points(kStatusStems, 2) + (column.title == "state" ? 1 : 0) - points("pay", 1);
    }
    case ColumnRole::kReason:
    case ColumnRole::kFingerprint:
      return own;
    case ColumnRole::kSeries:
    case ColumnRole::kPeriod:
      break;
  }
  return column.title == name_of(role) ? 1 : 0;
}

std::optional<std::size_t> ListAdvice::choice(ColumnRole role) const {
  std::optional<std::size_t> best;
  int most = 0;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].named_as == role) return i;
    if (const int points = columns_[i].named_as ? 0 : score(role, columns_[i]); points > most) {
      best = i;
      most = points;
    }
  }
  return best;
}

std::string ListAdvice::overlooked_voids(const ListColumns& header) const {
  const std::optional<std::size_t> used = header.position(ColumnRole::kState);
  const std::optional<std::size_t> states = used ? used : choice(ColumnRole::kState);
  for (const Column& column : columns_) {
    if (!states && column.dates > 0 && has_stem(column.words, kVoidStems))
      return "Documents with a date in the column " + in_quotes(column.title) +
             " would count as issued.";
  }
  if (!states) return {};
  for (const std::string& word : new_words(columns_[*states], kVoidStems)) {
    if (used && equals_ignoring_case(word, "void")) continue;
    return "Documents with " + in_quotes(word) + " in the column " +
           in_quotes(columns_[*states].title) + " would count as issued.";
  }
  return {};
}

ListOptions ListAdvice::suggestion() const {
  ListOptions options = options_;
  options.titles = {{ColumnRole::kNumber, "TITLE"}};
  for (std::size_t i = 0; i < kColumnRoles.size(); ++i) {
    const auto role = static_cast<ColumnRole>(i);
    if (const auto chosen = choice(role)) options.titles[role] = columns_[*chosen].title;
  }
  if (const auto states = choice(ColumnRole::kState)) {
    std::ranges::copy(new_words(columns_[*states], kVoidStems),
                      std::back_inserter(options.void_words));
    std::ranges::copy(new_words(columns_[*states], kDraftStems),
                      std::back_inserter(options.draft_words));
  }
  return options;
}

std::string ListAdvice::table() const {
  constexpr std::size_t kTitleWidth = 28;
  const std::optional<std::size_t> states = choice(ColumnRole::kState),
                                   references = choice(ColumnRole::kReference);
  std::string text = "\nThe columns, with a sample of each:";
  std::size_t hidden = 0;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const Column& column = columns_[i];
    const std::string mark = column.is_mostly(column.in_format) ? "  <- fits the format"
                             : column.is_mostly(column.dates)   ? "  <- dates"
                                                                : "";
    if (i >= kColumnsShownMax && mark.empty() && i != states && i != references) {
      ++hidden;
      continue;
    }
    std::string line = in_quotes(column.title);
    line.resize(std::max(line.size(), kTitleWidth), ' ');
    if (i == states || column.has_categories()) {
      for (const auto& [value, count] : column.values)
        line += " " + in_quotes(value) + " (" + std::to_string(count) + ")";
    } else {
      line += " " + in_quotes(column.example);
    }
    text.append("\n  ").append(line).append(mark);
  }
  return hidden == 0
             ? text
             : text + "\n  ... and " + std::to_string(hidden) + " more, without numbers or dates";
}

std::string ListAdvice::text() const {
  ListOptions options = suggestion();
  const std::optional<std::size_t> dates = choice(ColumnRole::kDate);
  const DateColumn order = dates && !options.date_order ? columns_[*dates].order : DateColumn();
  const bool has_one_order = order.orders().size() == 1;
  if (has_one_order && command_with(options) == command_with(current_)) return {};
  std::string text = table();
  if (!choice(ColumnRole::kNumber)) {
    text +=
        "\nNo column clearly has the numbers. Replace TITLE below. If they do not fit the format, "
        "create the series with theirs first.";
  }
  if (!dates) text += "\nNo column clearly has readable dates of issue, so the command names none.";
  if (options.titles.contains(ColumnRole::kState))
    text += "\nEach state that means void needs a --void. The others count as issued.";
  if (has_one_order)
    return text + "\nIf these are the right columns, run:\n  " + command_with(options);
  for (const DateOrder each : order.orders()) {
    options.date_order = each;
    text += "\nIf these are the right columns, and " + order.example(each) + ", run:\n  " +
            command_with(options);
  }
  return text;
}

}  // namespace ticketd::cli
