#include "services/series/text/words.h"

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "services/series/numbering/format.h"

namespace ticketd::series {

std::string in_single_quotes(std::string_view text) { return "'" + escaped(text) + "'"; }

std::string some_names(const std::set<std::string>& names) {
  constexpr std::size_t kNamedMax = 20;
  std::string text;
  std::size_t count = 0;
  for (const std::string& name : names) {
    if (count == kNamedMax) return formatted("{} and {} more", text, names.size() - count);
    text += (count++ == 0 ? "" : ", ") + in_single_quotes(name);
  }
  return text;
}

std::string shell_word(std::string_view text) {
  if (!has_raw_bytes(text)) return shell_quoted(std::string(text));
  std::string word = "$'";
  for (const char letter : escaped(text)) word += letter == '\'' ? "\\x27" : std::string(1, letter);
  return word + "'";
}

std::string period_option(const std::string& period) {
  if (period.empty()) return "";
  return (period.starts_with('-') ? " --period=" : " --period ") + shell_quoted(period);
}

std::string command_for(std::string_view action, std::string_view series,
                        std::string_view arguments, std::string_view options) {
  std::string words = " " + shell_word(series) + std::string(arguments);
  // A word that begins with a dash must follow "--", and therefore all options.
  const bool has_dash = series.starts_with('-') || arguments.starts_with(" '-") ||
                        (arguments.starts_with(" -") && arguments != " -");
  words = has_dash ? std::string(options) + " --" + words : words + std::string(options);
  return formatted("`ticketd series {}{}`", action, words);
}

bool shows_restart(const Definition& definition) {
  const Format format = Format::parse(definition.format).value();
  return format.has_date() && !format.has_period();
}

std::string text_of(const Definition& definition) {
  std::string text =
      formatted("format {}, start {}{}", definition.format, definition.start,
                definition.max == kNumberMax ? ", no max" : formatted(", max {}", definition.max));
  if (shows_restart(definition)) text.append(", restart ").append(word_for(definition.restart));
  return text + (definition.has_ordered_dates ? ", dates ordered" : "");
}

std::string grouped(std::uint64_t count) {
  std::string text = std::to_string(count);
  for (std::size_t at = text.size(); at > 3;) text.insert(at -= 3, 1, ',');
  return text;
}

std::string text_of(const Counts& counts) {
  return formatted("{} issued, {} void{}", counts.issued, counts.voids,
                   counts.lost == 0 ? "" : formatted(", {} lost", counts.lost));
}

std::string pause_text(const Summary& series) {
  if (!series.is_paused) {
    return formatted("series {} is paused by an operator, until {}", in_single_quotes(series.name),
                     command_for("resume", series.name, ""));
  }
  if (!series.awaited.empty()) {
    return formatted(
        "series {} is paused, because another cluster has issued its numbers up to {}: an "
        "administrator must run {}",
        in_single_quotes(series.name), escaped(series.awaited.back().text),
        command_for("resume", series.name, " FILE"));
  }
  return formatted(
      "series {} is paused, because a recovery or a restore may have lost its last numbers: an "
      "administrator must run {}{}",
      in_single_quotes(series.name), command_for("resume", series.name, " FILE"),
      series.counts.is_empty() ? ", or `ticketd series resume --all` if it is new" : "");
}

std::string no_number_text(std::string_view text, const Summary& series) {
  return formatted(
      "series {} has no number {}{}", in_single_quotes(series.name), in_single_quotes(text),
      series.last_text.empty() ? "" : ": give the whole text, as in " + series.last_text);
}

std::string void_text(const Document& document) {
  const std::string reference = in_single_quotes(document.reference);
  return (document.number ? formatted("{} of {} is void: ", document.text, reference)
                          : reference + " is void, and has no number: ") +
         escaped(document.reason);
}

}  // namespace ticketd::series
