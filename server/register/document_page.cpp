// The documents that a search has found.
#include <string>

#include "server/register/pages.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/words.h"

namespace ticketd::register_pages {

namespace {

/// The CSV has one line for all numbers from before ticketd, and its words fit only the last one.
std::string explanation_of(const series::Document& document) {
  if (document.state != series::State::kBefore) return series::explanation(document);
  return "this number is from before ticketd, so the register has no document for it";
}

Html card(const Visit& visit, const std::string& name, const series::Document& document) {
  const std::string why = explanation_of(document);
  const bool is_void = document.state == series::State::kVoid;
  Html place = visit.link(text(name), "/series", {{"series", name}});
  if (document.number) {
    place = visit.link(text(title_of(name, document.period)), "/period",
                       {{"series", name}, {"period", document.period}, {"number", document.text}});
  }
  Html state = words(series::word_for(document.state));
  if (!why.empty()) state << ": " << status::visible(why);
  return Html() << "<section class=\"document\"><h2>"
                << (document.number ? text(document.text) : words("Without a number")) << "</h2>"
                << facts({{"State", state},
                          {"In", place},
                          {"Reference", text(document.reference)},
                          {"Date", date_if_any(document.date)},
                          {"Recorded", document.number ? stamp(document.recorded) : Html()},
                          {"Voided", is_void ? stamp(document.voided) : Html()},
                          {"Imported", words(is_void && document.is_imported ? "yes" : "")},
                          {"Fingerprint", text(document.fingerprint)}})
                << "</section>";
}

/// Returns a sentence for each place in which the search has not looked.
Html blind_spots(const Visit& visit, const Wanted& wanted, const series::DocumentSearch& search) {
  Html out = wanted.series.empty() ? login_notice(visit) : Html();
  if (!wanted.after.empty()) {
    out << notice(Html() << "This page covers only the series after " << text(wanted.after) << ".");
  }
  if (search.has_more()) {
    const Html next = visit.link(
        words("Search the others"), "/find",
        {{"document", wanted.text}, {"series", wanted.series}, {"after", search.last()}});
    out << notice(Html() << "This page covers only the series up to " << text(search.last()) << ". "
                         << next << ".");
  }
  if (search.has_skipped_periods()) {
    out << notice(
        words("Mere digits stand for a number of the current period. For another period, "
              "type the whole number as it is printed."));
  }
  return out;
}

}  // namespace

Html cards(const Visit& visit, const series::DocumentSearch& search) {
  Html out;
  for (const auto& [name, document] : search.found()) out << card(visit, name, document);
  return out;
}

Page found_documents(const Visit& visit, const Wanted& wanted,
                     const series::DocumentSearch& search) {
  Page page{.title = "Find a document", .body = cards(visit, search), .searched = wanted.text};
  page.scope << "Searched for " << text(wanted.text);
  if (!wanted.series.empty()) page.scope << ", only in the series " << text(wanted.series);
  page.scope << ".";
  const Html unseen = blind_spots(visit, wanted, search);
  if (search.found().empty()) {
    page.body << "<section><p id=\"nothing\">";
    if (unseen.size() > 0 || !visit.is_certain()) {
      page.body << "Nothing was found for " << text(wanted.text)
                << " so far, but the search is not complete.";
    } else {
      page.body << (wanted.series.empty()
                        ? words("No series that you may read has a")
                        : words("No series named ") << text(wanted.series) << " has a")
                << " document with the number or the reference " << text(wanted.text)
                << ". The register does not know the references of lost numbers, or of numbers "
                   "from before ticketd.";
    }
    page.body << "</p></section>";
  }
  page.body << unseen;
  return page;
}

}  // namespace ticketd::register_pages
