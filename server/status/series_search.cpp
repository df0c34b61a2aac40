#include "server/status/series_search.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "http/exchange.h"
#include "http/parser/text.h"
#include "http/target.h"
#include "server/status/series.h"
#include "services/series/checks.h"
#include "services/series/numbering.h"

namespace ticketd::server {

namespace {

constexpr std::size_t kSeriesShownMax = 30;

/// Returns the reads that find the text in the series: as a reference, and as a number. Bare digits
/// mean a number of the current period.
std::vector<series::Request> reads_for(const std::string& typed, const series::Summary& summary) {
  std::vector<series::Request> reads;
  series::Find find{summary.name, {}};
  // Pasted text often has spaces around it, but they may also belong to a reference.
  const std::string text(http::trimmed(typed));
  for (const std::string& reference : {typed, text}) {
    if (series::check_reference(reference)) find.references.push_back(reference);
  }
  reads.emplace_back(std::move(find));
  const series::Definition& definition = summary.definition;
  const auto digits = http::number(text);
  if (series::Numbering(definition, summary.earlier).read(text)) {
    reads.emplace_back(series::FindNumber{summary.name, text});
  } else if (digits && *digits >= definition.start && *digits <= definition.max) {
    reads.emplace_back(series::Numbers{summary.name, summary.last_period, *digits, 1});
  }
  return reads;
}

/// Shared by the reads for one page. The last of them writes the section.
struct SeriesSearch {
  void read_ended() {
    if (--pending > 0) return;
    for (const auto& each : found) {
      if (each && (view.found.empty() || view.found.back() != *each)) view.found.push_back(*each);
    }
    done(status::series_section(view));
  }

  access::Principal principal;
  std::function<void(status::Html)> done;
  status::SeriesView view{};
  /// The result of each read, so that the order does not depend on the disk.
  std::vector<std::optional<std::pair<std::string, series::Document>>> found{};
  std::size_t pending = 1;
};

void find_documents(series::Series& service, const std::shared_ptr<SeriesSearch>& search) {
  for (const series::Summary& summary : search->view.series) {
    for (series::Request& read : reads_for(search->view.search, summary)) {
      ++search->pending;
      search->found.emplace_back();
      service.read_here(std::move(read), [search, name = summary.name,
                                          at = search->found.size() - 1](const auto& answer) {
        const auto* outcome = std::get_if<series::Outcome>(&answer);
        if (outcome != nullptr && !outcome->documents.empty()) {
          search->found[at] = {name, outcome->documents.front()};
        }
        search->read_ended();
      });
    }
  }
}

/// Returns an empty string if the parameter is missing or cannot match anything.
std::string searched(std::string_view query, std::string_view name) {
  const auto value = http::single(query, name);
  const std::string text = value ? value->value_or("") : "";
  return text.size() <= series::kTextBytesMax ? text : "";
}

}  // namespace

Monitor::Section series_search(series::Series& series) {
  return [&series](const http::Exchange& exchange, std::function<void(status::Html)> done) {
    const auto search =
        std::make_shared<SeriesSearch>(SeriesSearch{exchange.principal(), std::move(done)});
    search->view.prefix = searched(exchange.request().query(), "series");
    search->view.search = searched(exchange.request().query(), "document");
    series.read_here(series::List{search->view.prefix}, [&series, search](const auto& answer) {
      status::SeriesView& view = search->view;
      if (const auto* page = std::get_if<series::Outcome>(&answer)) {
        for (const series::Summary& summary : page->series) {
          if (!search->principal.may(access::Permission::kRead, {summary.name})) continue;
          view.more = view.series.size() == kSeriesShownMax;
          if (!view.more) view.series.push_back(summary);
        }
        view.more = view.more || page->more;
      }
      if (!view.search.empty()) find_documents(series, search);
      search->read_ended();
    });
  };
}

}  // namespace ticketd::server
