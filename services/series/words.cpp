#include "services/series/words.h"

#include "base/escaped.h"

namespace ticketd::series {

std::string in_single_quotes(std::string_view text) { return "'" + escaped(text) + "'"; }

std::string command_for(std::string_view action, std::string_view series, std::string_view rest) {
  return "`ticketd series " + std::string(action) + " " + shell_quoted(escaped(series)) +
         std::string(rest) + "`";
}

std::string text_of(const Definition& definition) {
  return "format " + definition.format + ", start " + std::to_string(definition.start) +
         (definition.max == kNumberMax ? ", no max" : ", max " + std::to_string(definition.max));
}

std::string text_of(const Counts& counts) {
  return std::to_string(counts.issued) + " issued, " + std::to_string(counts.voids) + " void" +
         (counts.lost == 0 ? "" : ", " + std::to_string(counts.lost) + " lost");
}

std::string pause_text(const Summary& series) {
  return "series " + in_single_quotes(series.name) +
         " is paused, because a recovery or a restore may have lost its last numbers: an "
         "administrator must run " +
         command_for("resume", series.name, " FILE") +
         (series.counts.is_empty() ? ", or `ticketd series resume --all` if it is new" : "");
}

std::string void_text(const Document& document) {
  const std::string reference = in_single_quotes(document.reference);
  return (document.number ? document.text + " of " + reference + " is void: "
                          : reference + " is void, and has no number: ") +
         escaped(document.reason);
}

}  // namespace ticketd::series
