// Turns finished scans into the pages of the register. Does no I/O.
#pragma once

#include <string>

#include "http/response.h"
#include "server/register/layout.h"
#include "services/series/reads/accounts.h"
#include "services/series/reads/digests.h"
#include "services/series/reads/searches.h"

namespace ticketd::register_pages {

/// The parameters of a search.
struct Wanted {
  std::string text;
  /// Empty for all series.
  std::string series{};
  /// Where the previous page has ended. Empty on the first page.
  std::string after{};
  bool has_only_paused = false;
};

/// A page of the list of series.
struct SeriesList {
  const series::NameSearch& page;
  /// The first paused series, which may belong to other pages. Has not run if there is none.
  const series::NameSearch& paused;
};

// --- series_pages.cpp. Each `after` is like Wanted::after ----------------------------------------
Page all_series(const Visit& visit, const Wanted& wanted, const SeriesList& list);
/// Both require that the series exists.
Page one_series(const Visit& visit, const std::string& after, const series::PeriodScan& periods,
                const series::SampleScan& samples);
Page voids_without_number(const Visit& visit, const std::string& after,
                          const series::UnnumberedScan& scan);
Page no_such_series(const Visit& visit);
inline constexpr std::size_t kSeriesInStatus = 5;
/// Returns the section of the status page. `documents` has looked for `document`, unless that is
/// empty.
Html status_section(const Visit& visit, const SeriesList& list, const std::string& document,
                    const series::DocumentSearch& documents);

// --- period_page.cpp -----------------------------------------------------------------------------
/// Requires that the series exists.
Page one_period(const Visit& visit, const series::LineScan& scan, const series::DigestScan& digest);
/// Returns text such as "invoices 2026".
std::string title_of(const std::string& series, const std::string& period);

// --- period_tables.cpp ---------------------------------------------------------------------------
Html tables_of_numbers(const Visit& visit, const series::LineScan& scan);
/// The numbers that need an explanation come first.
Html tables_of_exceptions(const Visit& visit, const series::LineScan& scan);

// --- document_page.cpp ---------------------------------------------------------------------------
Html cards(const Visit& visit, const series::DocumentSearch& search);
Page found_documents(const Visit& visit, const Wanted& wanted,
                     const series::DocumentSearch& search);

// --- error_page.cpp ------------------------------------------------------------------------------
/// Returns a page that says what to do. Requires Response::problem. For `root`, see Visit::root.
Page explained(const http::Response& refusal, const std::string& root);

}  // namespace ticketd::register_pages
