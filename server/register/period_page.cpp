// The register of one period, and its list of exceptions.
#include <algorithm>
#include <string>

#include "server/register/pages.h"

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

  Html body(const series::DigestScan& digest) const {
    Html out;
    out << summary_section(digest) << "<section><div class=\"top\"><nav aria-label=\"Views\">"
        << view("All numbers", false) << view("Exceptions", true) << "</nav>"
        << form(visit_, "/period", {{"series", summary_.name}, {"period", period_.label}},
                "Go to number", "number", query_.number, "Go")
        << form(visit_, "/period",
                {{"series", summary_.name},
                 {"period", period_.label},
                 {"show", query_.has_only_exceptions ? "exceptions" : ""}},
                "From date", "date", query_.date.is_set() ? query_.date.text() : "", "Show", "date")
        << "</div>";
    if (!query_.number.empty() && !scan_.has_number()) {
      out << notice(Html() << text(query_.number) << " is not among the numbers of this period.");
    }
    if (query_.date.is_set()) {
      out << "<p>This search skips numbers from another system or a recovery that have no "
             "date.</p>";
    }
    if (scan_.seeks_date()) return out << date_not_found() << "</section>";
    return out << (query_.has_only_exceptions ? exceptions() : all_numbers()) << "</section>";
  }

  /// See Page::scope.
  Html scope() const {
    if (query_.from <= scan_.account()->first && !scan_.has_more()) return {};
    Html which = covered_numbers();
    if (query_.date.is_set()) which << ", after a search for the date " << query_.date.text();
    return part_of_list(which);
  }

 private:
  Html to(std::string_view label, std::uint64_t from, bool has_only_exceptions,
          const std::string& date = {}) const {
    return visit_.link(words(label), "/period",
                       {{"series", summary_.name},
                        {"period", period_.label},
                        {"show", has_only_exceptions ? "exceptions" : ""},
                        {"from", from > scan_.account()->first ? std::to_string(from) : ""},
                        {"date", date}});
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

  Html digest_of(const series::DigestScan& scan) const {
    if (!period_.closed) return {};
    if (!scan.digest().empty())
      return Html() << "<code id=\"digest\">" << scan.digest() << "</code>";
    return marked(words("not computed yet"))
           << " The node has read " << count(scan.lines_hashed()) << " of "
           << count(period_.last + 1 - period_.first_line())
           << " lines. This page reloads until it is done.";
  }

  Html summary_section(const series::DigestScan& digest) const {
    Html out;
    out << "<section id=\"summary\">"
        << facts({{"First number", text(scan_.account()->first_text)},
                  {"Last number", text(period_.last_text)},
                  {"Issued", count(period_.counts.issued)},
                  {"Void", count(period_.counts.voids)},
                  {"Lost", count_of_lost(period_.counts)},
                  {"Gaps of an import", marked(count_if_any(period_.contents.gaps))},
                  {"From before ticketd", count_if_any(scan_.account()->before)},
                  {"Imported, issued or void", count_if_any(period_.contents.imported)},
                  {"Closed", period_.closed ? stamp(*period_.closed) : words("not yet")},
                  {"Books closed until", date_if_any(summary_.closed_until)},
                  {"SHA-256 of the CSV with commas", digest_of(digest)}});
    return out << "<nav aria-label=\"Downloads\">" << download("Download CSV", "")
               << download("CSV with semicolons", "semicolon") << "</nav></section>";
  }

  /// Returns text such as "the numbers from 1 to 1,024".
  Html covered_numbers() const {
    return Html() << "the numbers from " << count(std::max(query_.from, scan_.account()->first))
                  << " to " << (scan_.has_more() ? count(scan_.next() - 1) : words("the last one"));
  }

  Html date_not_found() const {
    const std::string date = query_.date.text();
    return notice(Html() << "No document of " << date << " or later was found among "
                         << covered_numbers() << "."
                         << words(scan_.has_more() ? " The search is not complete." : ""))
           << pager({to("First page", 0, query_.has_only_exceptions),
                     scan_.has_more()
                         ? to("Search on", scan_.next(), query_.has_only_exceptions, date)
                         : Html()});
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
    return tables_of_numbers(visit_, scan_) << pager(
               {has_earlier ? to("First page", start, false) : Html(),
                has_earlier ? to("Previous page", previous, false) : Html(),
                scan_.has_more() ? to("Next page", scan_.next(), false) : Html(),
                scan_.has_more() ? to("Last page", page_before(period_.last + 1), false) : Html()});
  }

  /// Always says which numbers it covers, because the list may be printed.
  Html exceptions() const {
    const bool has_earlier = query_.from > scan_.account()->first;
    Html out = tables_of_exceptions(visit_, scan_);
    if (has_earlier || scan_.has_more()) {
      out =
          notice(Html() << "This list is not complete. It covers only " << covered_numbers() << ".")
          << out;
    } else if (visit_.is_certain() || (period_.closed && !visit_.is_fenced)) {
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

Page one_period(const Visit& visit, const LineScan& scan, const series::DigestScan& digest) {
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
    const PeriodPage period(visit, scan, summary);
    page.body = period.body(digest);
    page.scope = period.scope();
    page.reloads = scan.account()->period.closed && digest.digest().empty();
  }
  return page;
}

}  // namespace ticketd::register_pages
