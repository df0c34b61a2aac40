// The list of all series, and the pages about one series.
#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "server/register/pages.h"
#include "server/status/chart.h"
#include "server/status/units.h"
#include "services/series/text/words.h"

namespace ticketd::register_pages {

namespace {

Html link_to(const Visit& visit, const series::Summary& summary) {
  return visit.link(text(summary.name), "/series", {{"series", summary.name}});
}

Html state_of(const Visit& visit, const series::Summary& summary) {
  if (visit.is_fenced && !summary.closed) return Html() << "<mark>fenced</mark>";
  if (summary.is_paused) return Html() << "<mark>paused since a recovery or a keep</mark>";
  if (summary.is_paused_by_operator) return Html() << "<mark>paused</mark>";
  return words(summary.closed ? "closed" : "open");
}

Html last_number(const series::Summary& summary) {
  if (!summary.last_text.empty()) return text(summary.last_text);
  return words(summary.counts.is_empty() ? "none yet" : "");
}

/// Returns the document's own date if it has one, and otherwise when it got its number: in seconds
/// since 1970, and as text.
std::pair<std::int64_t, std::string> moment_of(const series::Document& document) {
  using namespace std::chrono;
  const series::Date date = document.date;
  if (!date.is_set()) {
    const std::uint64_t time_s = document.recorded.time_s;
    return {static_cast<std::int64_t>(time_s), status::time_of_day(time_s)};
  }
  const sys_seconds midnight =
      sys_days(year(static_cast<int>(date.year())) / month(date.month()) / day(date.day()));
  return {midnight.time_since_epoch().count(), date.text()};
}

Html growth_section(const series::Summary& summary, const series::SampleScan& scan) {
  if (scan.samples().empty() || scan.has_more()) return {};
  std::vector<std::pair<std::int64_t, std::string>> moments;
  for (const series::Document& sample : scan.samples()) moments.push_back(moment_of(sample));
  std::ranges::sort(moments);
  status::Growth growth{"Documents over time",
                        summary.counts.documents(),
                        {},
                        moments.front().second,
                        moments.back().second};
  for (const auto& [time_s, label] : moments) growth.times.push_back(time_s);
  return Html() << "<section id=\"growth\">" << status::chart(growth) << "</section>";
}

Html definition_section(const Visit& visit, const series::Summary& summary) {
  const series::Definition& definition = summary.definition;
  Html earlier;
  for (const series::Definition& each : summary.earlier) {
    earlier << "<p>" << text(each.format) << "</p>";
  }
  return Html() << "<section id=\"definition\">"
                << facts({{"Format", text(definition.format)},
                          {"Earlier formats", earlier},
                          {"Starts at", count(definition.start)},
                          {"Ends at",
                           definition.max == series::kNumberMax ? Html() : count(definition.max)},
                          {"Restarts", words(series::shows_restart(definition)
                                                 ? series::word_for(definition.restart)
                                                 : "")},
                          {"Dates", words(definition.has_ordered_dates ? "in order" : "")},
                          {"State", state_of(visit, summary)},
                          {"Books closed until", date_if_any(summary.closed_until)},
                          {"Closed", summary.closed ? stamp(*summary.closed) : Html()}})
                << "<nav aria-label=\"More\">"
                << visit.link(words("Voids without a number"), "/voids", {{"series", summary.name}})
                << "</nav></section>";
}

/// Returns nothing if the series has never had another format.
Html formats_of(const series::Summary& summary, const series::Account& account) {
  if (summary.earlier.empty()) return {};
  Html out = format_of(summary, account.first_format);
  if (account.last_format == account.first_format) return out;
  return out << "<br><b>then</b> " << format_of(summary, account.last_format);
}

Html periods_table(const Visit& visit, const series::Summary& summary,
                   const series::PeriodScan& scan) {
  Table table({{"Period"},
               {"First number", "whole"},
               {"Last number", "whole"},
               {"Format"},
               {"Issued", "n"},
               {"Void", "n"},
               {"Lost", "n"},
               {"Imported", "n"},
               {"Gaps", "n"},
               {"Before ticketd", "n"},
               {"State", "word"}});
  for (const series::Account& account : scan.accounts()) {
    const series::Period& period = account.period;
    const Html label = period.label.empty() ? words("All numbers") : text(period.label);
    table.add({visit.link(label, "/period", {{"series", summary.name}, {"period", period.label}}),
               text(account.first_text), text(period.last_text), formats_of(summary, account),
               count(period.counts.issued), count(period.counts.voids),
               count_of_lost(period.counts), count(period.contents.imported),
               marked(count_if_any(period.contents.gaps)), count_if_any(account.before),
               words(period.closed ? "closed" : "open")});
  }
  return table.html("periods");
}

/// Returns text such as "after a, up to b". An empty bound is left out.
Html between(const std::string& after, const std::string& last) {
  Html out;
  if (!after.empty()) out << "after " << text(after) << words(last.empty() ? "" : ", ");
  if (!last.empty()) out << "up to " << text(last);
  return out;
}

/// Returns a heading that names each filter, and the ends of the page.
Page heading_of(const Visit& visit, const Wanted& wanted, const series::NameSearch& search) {
  const Html ends = between(wanted.after, search.has_more() ? search.last() : "");
  const bool is_part = wanted.has_only_paused || !wanted.text.empty() || ends.size() > 0;
  Page page{wanted.has_only_paused ? "Paused series" : is_part ? "Series" : "All series"};
  if (is_part) {
    Html which = words(wanted.has_only_paused ? "the paused series" : "the series");
    if (!wanted.text.empty())
      which << " whose name contains \u201c" << text(wanted.text) << "\u201d";
    if (ends.size() > 0) which << words(wanted.text.empty() ? " " : ", ") << ends;
    page.scope = part_of_list(which);
  }
  if (!visit.restricted_user.empty()) {
    page.scope << words(is_part ? " " : "") << "Covers only the series that "
               << text(visit.restricted_user) << " may read.";
  }
  return page;
}

Html link_to_paused(const Visit& visit, const std::string& name_part) {
  return visit.link(words("List the paused series"), "", {{"name", name_part}, {"show", "paused"}});
}

/// Names the paused series, which a long list would hide.
Html paused_notice(const Visit& visit, const Wanted& wanted, const series::NameSearch& paused) {
  if (paused.found().empty() && !paused.has_more()) return {};
  Html out = words(paused.found().empty() ? "Some series may be paused" : "Paused: ");
  for (const series::Summary& each : paused.found()) {
    out << words(&each == paused.found().data() ? "" : ", ") << link_to(visit, each);
  }
  if (paused.has_more() && !paused.found().empty()) out << ", and perhaps more";
  return notice(out << ". " << link_to_paused(visit, wanted.text) << ".");
}

Html why_no_series(const Visit& visit, const Wanted& wanted, const series::NameSearch& search) {
  if (search.has_more()) return words("No match so far. The next page searches on.");
  if (!visit.is_certain()) return words("This node knows no such series.");
  if (!wanted.after.empty()) return words("No further series.");
  if (wanted.has_only_paused) return words("None of these series is paused.");
  return words(wanted.text.empty() ? "There is no series that you may read."
                                   : "No series that you may read has such a name.");
}

}  // namespace

Page all_series(const Visit& visit, const Wanted& wanted, const SeriesList& list) {
  const series::NameSearch& search = list.page;
  Table table({{"Series"},
               {"Format"},
               {"Last number"},
               {"Issued", "n"},
               {"Void", "n"},
               {"Lost", "n"},
               {"State"},
               {"Books closed until", "word"}});
  for (const series::Summary& each : search.found()) {
    table.add({link_to(visit, each), text(each.definition.format), last_number(each),
               count(each.counts.issued), count(each.counts.voids),
               marked(count_if_any(each.counts.lost)), state_of(visit, each),
               date_if_any(each.closed_until)});
  }
  Page page = heading_of(visit, wanted, search);
  const std::string show = wanted.has_only_paused ? "paused" : "";
  page.body << login_notice(visit) << paused_notice(visit, wanted, list.paused) << "<section>"
            << form(visit, "", {{"show", show}}, "Name contains", "name", wanted.text, "Search")
            << table.html("all");
  if (search.found().empty()) page.body << "<p>" << why_no_series(visit, wanted, search) << "</p>";
  const auto to = [&](std::string_view label, const std::string& after) {
    return visit.link(words(label), "", {{"name", wanted.text}, {"show", show}, {"after", after}});
  };
  page.body << pager({wanted.after.empty() ? Html() : to("First page", ""),
                      search.has_more() ? to("Next page", search.last()) : Html()})
            << "</section>";
  return page;
}

Page one_series(const Visit& visit, const std::string& after, const series::PeriodScan& periods,
                const series::SampleScan& samples) {
  const series::Summary summary = periods.summary();
  Page page{summary.name};
  page.body << definition_section(visit, summary) << growth_section(summary, samples)
            << "<section><h2>Periods</h2>";
  const std::string last = periods.has_more() ? periods.accounts().back().period.label : "";
  if (periods.has_more() || !after.empty()) {
    page.scope = part_of_list(Html() << "the periods " << between(after, last));
    page.body << form(visit, "/series", {{"series", summary.name}}, "Periods after", "after", after,
                      "Show");
  }
  page.body << periods_table(visit, summary, periods);
  if (periods.accounts().empty()) {
    page.body << "<p>" << words(visit.is_certain() ? "There is" : "This node knows")
              << words(after.empty() ? " no number yet." : " no later period.") << "</p>";
  }
  const auto to = [&](std::string_view label, const std::string& end) {
    return visit.link(words(label), "/series", {{"series", summary.name}, {"after", end}});
  };
  page.body << pager({after.empty() ? Html() : to("First page", ""),
                      periods.has_more() ? to("Next page", last) : Html()})
            << "</section>";
  return page;
}

Page voids_without_number(const Visit& visit, const std::string& after,
                          const series::UnnumberedScan& scan) {
  const series::Summary summary = scan.summary();
  std::vector<series::Document> voids = scan.voids();
  std::ranges::stable_sort(voids, {}, [](const auto& each) { return each.voided.time_s; });
  Table table({{"Reference"}, {"Reason"}, {"Voided", "when"}});
  for (const series::Document& each : voids) {
    table.add({text(each.reference), text(each.reason), stamp(each.voided)});
  }
  Page page{"Voids without a number in " + summary.name, {link_to(visit, summary)}};
  if (scan.has_more() || !after.empty()) {
    // The order of packed references would mean nothing to a reader.
    page.scope = part_of_list(words(after.empty()     ? "its first page"
                                    : scan.has_more() ? "neither its first page nor its last one"
                                                      : "its last page"));
  }
  page.body << "<section><p>These references were voided before they had a number, and never get "
               "one. They leave no gap.</p>"
            << table.html("voids");
  if (scan.has_more()) {
    page.body << notice(words("This list is not complete. It continues on the next page."));
  } else if (voids.empty()) {
    page.body << "<p>" << words(visit.is_certain() ? "There are" : "This node knows")
              << words(after.empty() ? " none." : " no more.") << "</p>";
  }
  const auto to = [&](std::string_view label, const std::string& last) {
    return visit.link(words(label), "/voids", {{"series", summary.name}, {"after", last}});
  };
  page.body << pager({after.empty() ? Html() : to("First page", ""),
                      scan.has_more() ? to("Next page", scan.last()) : Html()})
            << "</section>";
  return page;
}

Page no_such_series(const Visit& visit) {
  Page page{.title = "Unknown series", .is_missing = true};
  page.body << "<section><p>"
            << words(visit.is_certain() ? "There is no series" : "This node knows no series")
            << " with this name. See " << visit.link(words("all series"), "") << ".</p></section>";
  return page;
}

/// The form is not live, so that an update keeps what the user is typing. Without a series there is
/// only an empty element, which the page's script can replace.
Html status_section(const Visit& visit, const SeriesList& list, const std::string& document,
                    const series::DocumentSearch& documents) {
  const series::NameSearch& search = list.page;
  if (search.found().empty()) return Html() << "<div id=\"series\" data-live></div>";
  std::vector<series::Summary> shown = list.paused.found();
  for (const series::Summary& each : search.found()) {
    const bool is_shown = std::ranges::contains(shown, each.name, &series::Summary::name);
    if (!is_shown && shown.size() < kSeriesInStatus) shown.push_back(each);
  }
  Html more;
  if (search.has_more()) {
    more << "These are the first series"
         << words(list.paused.found().empty() ? ". " : ", paused ones first. ");
  }
  if (list.paused.has_more()) more << link_to_paused(visit, "") << ". ";
  Table table({{"Series"}, {"Last number"}, {"State"}});
  for (const series::Summary& each : shown) {
    table.add({link_to(visit, each), last_number(each), state_of(visit, each)});
  }
  Html found = cards(visit, documents);
  if (!document.empty()) {
    found << "<p>" << words(documents.found().empty() ? "Nothing was found so far. " : "")
          << visit.link(words("Search the whole register"), "/find", {{"document", document}})
          << ".</p>";
  }
  return Html() << "<section id=\"series\"><h2>Series</h2><div id=\"series-rows\" data-live>"
                << fence_notice(visit) << table.html("first-series") << "<p>" << more << "Open "
                << visit.link(words("the register"), "")
                << " for all series, periods and voids.</p></div>"
                << form(visit, "/find", {}, "Number or reference", "document", "", "Find")
                << "<div id=\"documents\" data-live>" << found << "</div></section>";
}

}  // namespace ticketd::register_pages
