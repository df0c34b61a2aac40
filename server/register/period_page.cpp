// The register of one period, and its list of exceptions.
#include <algorithm>
#include <string>

#include "server/register/pages.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/words.h"

namespace ticketd::register_pages {

namespace {

using series::LineScan;

class PeriodPage {
 public:
  /// Requires that the period exists.
  PeriodPage(const Visit& visit, const LineScan& scan, const series::Summary& summary)
      : visit_(visit),
        scan_(scan),
        query_(scan.query()),
        summary_(summary),
        period_(scan.account()->period) {}

  Html body() const {
    Html out;
    out << summary_section() << "<section><div class=\"top\"><nav aria-label=\"Views\">"
        << view("All numbers", false) << view("Exceptions", true) << "</nav>"
        << form(visit_, "/period", {{"series", summary_.name}, {"period", period_.label}},
                "Go to number", "number", query_.number, "Go")
        << "</div>";
    if (!query_.number.empty() && !scan_.has_number()) {
      out << notice(Html() << text(query_.number) << " is not among the numbers of this period.");
    }
    return out << (query_.has_only_exceptions ? exceptions() : all_numbers()) << "</section>";
  }

 private:
  Html to(std::string_view label, std::uint64_t from, bool has_only_exceptions) const {
    return visit_.link(words(label), "/period",
                       {{"series", summary_.name},
                        {"period", period_.label},
                        {"show", has_only_exceptions ? "exceptions" : ""},
                        {"from", from > scan_.account()->first ? std::to_string(from) : ""}});
  }

  Html view(std::string_view label, bool has_only_exceptions) const {
    if (has_only_exceptions != query_.has_only_exceptions) return to(label, 0, has_only_exceptions);
    return Html() << "<h2>" << label << "</h2>";
  }

  Html download(std::string_view label, const std::string& separator) const {
    return visit_.link(
        words(label), "/csv",
        {{"series", summary_.name}, {"period", period_.label}, {"separator", separator}});
  }

  Html summary_section() const {
    Html out;
    out << "<section id=\"summary\">"
        << facts({{"First number", text(scan_.account()->first_text)},
                  {"Last number", text(period_.last_text)},
                  {"Issued", count(period_.counts.issued)},
                  {"Void", count(period_.counts.voids)},
                  {"Lost", count(period_.counts.lost)},
                  {"Gaps of an import", count_if_any(period_.contents.gaps)},
                  {"From before ticketd", count_if_any(scan_.account()->before)},
                  {"Imported, issued or void", count_if_any(period_.contents.imported)},
                  {"Closed", period_.closed ? stamp(*period_.closed) : words("not yet")}});
    return out << "<nav aria-label=\"Downloads\">" << download("Download CSV", "")
               << download("CSV with semicolons", "semicolon") << "</nav></section>";
  }

  /// A single document links to its own page.
  Html numbers_of(const LineScan::Run& run) const {
    const series::Document& first = run.first;
    if (run.count > 1) {
      return Html() << text(first.text) << " to " << text(run.last_text) << " (" << count(run.count)
                    << ")";
    }
    if (first.reference.empty()) return text(first.text);
    return visit_.link(text(first.text), "/find",
                       {{"series", summary_.name}, {"document", first.text}});
  }

  /// The reason of a void would hide where its line is from.
  static Html reason_of(const series::Document& line) {
    Html out = text(series::explanation(line));
    if (line.state != series::State::kVoid || !(line.is_recovered || line.is_imported)) return out;
    return out << " (" << (line.is_imported ? "imported" : series::kRecoveredReason) << ")";
  }

  Html table() const {
    Table table({{"Number"},
                 {"State", "word"},
                 {"Reason", "why"},
                 {"Reference", "id"},
                 {"Date", "word"},
                 {"Recorded"},
                 {"Voided"}});
    for (const LineScan::Run& run : scan_.runs()) {
      const series::Document& first = run.first;
      const bool is_one = run.count == 1;
      const bool is_wanted = scan_.has_number() && &run == scan_.runs().data();
      table.add(
          {numbers_of(run), words(series::word_for(first.state)), reason_of(first),
           text(is_one ? first.reference : ""),
           words(is_one && first.date.is_set() ? first.date.text() : ""),
           query_.has_only_exceptions ? Html() : stamp(first.recorded),
           query_.has_only_exceptions && first.state == series::State::kVoid ? stamp(first.voided)
                                                                             : Html()},
          is_wanted && !query_.has_only_exceptions ? "wanted" : "");
    }
    return table.html("numbers");
  }

  /// Each number after those from before ticketd has a line, so all pages can be computed.
  Html all_numbers() const {
    const std::uint64_t start = scan_.account()->first;
    const std::uint64_t first_line = start + scan_.account()->before;
    // The first page has room for one line less if it begins with the numbers from before ticketd.
    const auto page_before = [&](std::uint64_t end) {
      return end >= first_line + query_.limit ? end - query_.limit : start;
    };
    const bool has_earlier = query_.from > start;
    const std::uint64_t previous = page_before(std::min(query_.from, period_.last + 1));
    return table() << pager(
               {has_earlier ? to("First page", start, false) : Html(),
                has_earlier ? to("Previous page", previous, false) : Html(),
                scan_.has_more() ? to("Next page", scan_.next(), false) : Html(),
                scan_.has_more() ? to("Last page", page_before(period_.last + 1), false) : Html()});
  }

  /// Always says which numbers it covers, because the list may be printed.
  Html exceptions() const {
    const bool has_earlier = query_.from > scan_.account()->first;
    Html out = table();
    if (has_earlier || scan_.has_more()) {
      const std::uint64_t from = std::max(query_.from, scan_.account()->first);
      out << notice(Html() << "This list is not complete. It covers only the numbers from "
                           << count(from) << " to "
                           << (scan_.has_more() ? count(scan_.next() - 1) : words("the last one"))
                           << ".");
    } else if (visit_.is_certain() || period_.closed) {
      out << "<p id=\"complete\">"
          << words(scan_.runs().empty() ? "There are no exceptions: all numbers are simply issued."
                                        : "This list is complete: all other numbers are simply "
                                          "issued.")
          << "</p>";
    }
    return out << pager({has_earlier ? to("First page", 0, true) : Html(),
                         scan_.has_more() ? to("Next page", scan_.next(), true) : Html()});
  }

  const Visit& visit_;
  const LineScan& scan_;
  const LineScan::Query& query_;
  const series::Summary& summary_;
  const series::Period& period_;
};

}  // namespace

std::string title_of(const std::string& series, const std::string& period) {
  return period.empty() ? series : series + " " + period;
}

Page one_period(const Visit& visit, const LineScan& scan) {
  const series::Summary summary = scan.summary();
  const std::string title = title_of(summary.name, scan.query().period);
  const Html parent = visit.link(text(summary.name), "/series", {{"series", summary.name}});
  Page page{scan.query().has_only_exceptions ? "Exceptions in " + title : title, {parent}};
  page.is_missing = !scan.account();
  if (page.is_missing) {
    page.body << "<section><p>"
              << words(visit.is_certain() ? "The register has" : "This node knows")
              << " no number of this period. See all periods of " << parent << ".</p></section>";
  } else {
    page.body = PeriodPage(visit, scan, summary).body();
  }
  return page;
}

}  // namespace ticketd::register_pages
