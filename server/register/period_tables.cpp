// The tables on the pages of a period.
#include <string>
#include <vector>

#include "server/register/pages.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/words.h"

namespace ticketd::register_pages {

namespace {

using Run = series::LineScan::Run;

bool lacks_document(const series::Document& line) {
  return line.state == series::State::kGap || line.state == series::State::kLost;
}

/// A single document links to its own page.
Html numbers_of(const Visit& visit, const std::string& name, const Run& run) {
  const series::Document& first = run.first;
  if (run.count > 1) {
    return text(first.text) << " to " << text(run.last_text) << " (" << count(run.count) << ")";
  }
  if (first.reference.empty()) return text(first.text);
  return visit.link(text(first.text), "/find", {{"series", name}, {"document", first.text}});
}

Html state_of(const series::Document& line) {
  Html word = words(series::word_for(line.state));
  if (line.state == series::State::kVoid) return Html() << "<b>" << word << "</b>";
  return lacks_document(line) ? marked(word) : word;
}

/// The reason of a void would hide where its line is from.
Html reason_of(const series::Document& line) {
  Html out = text(series::explanation(line));
  if (line.state != series::State::kVoid || !(line.is_recovered || line.is_imported)) return out;
  return out << " (" << (line.is_imported ? "imported" : series::kRecoveredReason) << ")";
}

/// Returns the runs that only say where numbers are from. Joins like ones across the voids, gaps
/// and lost numbers between them, without counting those.
std::vector<Run> origins_in(const std::vector<Run>& runs) {
  std::vector<Run> origins;
  bool may_join = false;
  std::uint64_t next = 0;
  for (const Run& run : runs) {
    const series::Document& line = run.first;
    may_join = may_join && line.number == next;
    next = line.number.value() + run.count;
    if (lacks_document(line) || line.state == series::State::kVoid) continue;
    if (may_join && series::explanation(origins.back().first) == series::explanation(line)) {
      origins.back().count += run.count;
      origins.back().last_text = run.count > 1 ? run.last_text : line.text;
    } else {
      origins.push_back(run);
    }
    may_join = true;
  }
  return origins;
}

/// Returns nothing without a table.
Html under_heading(std::string_view heading, const Html& table) {
  return table.size() == 0 ? table : Html() << "<h3>" << heading << "</h3>" << table;
}

Html formats_table(const series::LineScan& scan) {
  const series::Summary summary = scan.summary();
  Table table({{"Format"}, {"First document"}, {"Last document"}, {"Documents", "n"}});
  for (const series::LineScan::FormatUse& use : scan.formats()) {
    table.add({format_of(summary, use.first.imprint.format), text(scan.text_of(use.first)),
               text(scan.text_of(use.last)), count(use.documents)});
  }
  return under_heading(scan.formats().size() > 1 ? "The format changed" : "Format",
                       table.html("formats"));
}

}  // namespace

Html tables_of_numbers(const Visit& visit, const series::LineScan& scan) {
  const std::string name = scan.summary().name;
  Table table({{"Number"},
               {"State", "word"},
               {"Reason", "why"},
               {"Reference", "id"},
               {"Date", "word"},
               {"Recorded", "when"}});
  for (const Run& run : scan.runs()) {
    const series::Document& line = run.first;
    const bool is_wanted = scan.has_number() && &run == scan.runs().data();
    table.add({numbers_of(visit, name, run), state_of(line), reason_of(line), text(line.reference),
               date_if_any(line.date), stamp(line.recorded)},
              is_wanted ? "wanted" : "");
  }
  return table.html("numbers") << (scan.formats().size() > 1 ? formats_table(scan) : Html());
}

Html tables_of_exceptions(const Visit& visit, const series::LineScan& scan) {
  const std::string name = scan.summary().name;
  Table missing({{"Number"}, {"State", "word"}, {"Reason"}});
  Table origins = missing;
  Table voids(
      {{"Number"}, {"Reason", "why"}, {"Reference", "id"}, {"Date", "word"}, {"Voided", "when"}});
  for (const Run& run : scan.runs()) {
    const series::Document& line = run.first;
    if (lacks_document(line)) {
      missing.add({numbers_of(visit, name, run), state_of(line), reason_of(line)});
    } else if (line.state == series::State::kVoid) {
      voids.add({numbers_of(visit, name, run), reason_of(line), text(line.reference),
                 date_if_any(line.date), stamp(line.voided)});
    }
  }
  for (const Run& run : origins_in(scan.runs())) {
    origins.add({numbers_of(visit, name, run), state_of(run.first), reason_of(run.first)});
  }
  return under_heading("Numbers without a document, which need an explanation",
                       missing.html("missing"))
         << under_heading("Void numbers", voids.html("voids"))
         << under_heading("From another system or a recovery, not counting any numbers above",
                          origins.html("origins"))
         << formats_table(scan);
}

}  // namespace ticketd::register_pages
