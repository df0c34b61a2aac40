// The parts that the pages of the register share.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/status/html.h"
#include "services/series/register.h"

namespace ticketd::register_pages {

using status::Html;

/// What every page needs to know about its request.
struct Visit {
  using Parameters = std::initializer_list<std::pair<std::string_view, std::string>>;

  /// Returns the URL of /register plus `page`, such as "/period". Leaves out empty parameters.
  std::string url(std::string_view page, Parameters parameters = {}) const;
  Html link(const Html& label, std::string_view page, Parameters parameters = {}) const;

  /// Returns true if the page may say that something does not exist.
  bool is_certain() const { return is_current && !awaits_resume && !is_fenced; }

  /// The relative URL of the node. All links are relative, so that they work behind a proxy.
  std::string root{};
  bool may_observe = false;
  /// True if the client has not logged in, and may therefore not read all series.
  bool needs_login = false;
  std::uint64_t time_s = 0;
  /// True if a fence has stopped the series. Another cluster may then have changed any of them.
  bool is_fenced = false;
  /// False if the leader has not confirmed that this node's data is up to date.
  bool is_current = false;
  /// See series::Scan::awaits_resume().
  bool awaits_resume = false;
  /// The name of the user, if it may not read all series.
  std::string restricted_user{};
};

struct Page {
  std::string title;
  /// Links to the pages between the list of all series and this one.
  std::vector<Html> parents{};
  Html body{};
  /// Says what the page is limited to, such as by a filter. It follows the title on each printed
  /// sheet, which has neither the forms nor the links to other pages.
  Html scope{};
  /// The text in the field that finds a document.
  std::string searched{};
  /// True if the series or the period does not exist.
  bool is_missing = false;
  /// True if the browser should load the page again in a moment.
  bool reloads = false;
};

/// Returns the whole document. It has no script, and loads nothing.
std::string html_of(const Page& page, const Visit& visit);
/// Like html_of(), for a page that is not part of the register. Shows only its title and body.
std::string plain_html_of(const Page& page);
/// The Content-Security-Policy of both.
std::string_view policy();

/// A table whose first column names the rows. Leaves out a column if all its cells are empty.
class Table {
 public:
  struct Column {
    std::string_view title;
    /// A class of page.css.
    std::string_view style{};
  };

  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}
  /// Requires a cell for each column.
  void add(std::vector<Html> cells, std::string_view style = {});
  /// Returns nothing if there is no row.
  Html html(std::string_view id) const;

 private:
  struct Row {
    std::vector<Html> cells;
    std::string_view style;
  };

  const std::vector<Column> columns_;
  std::vector<Row> rows_;
};

/// Returns a list of names and values, without those whose value is empty.
Html facts(std::initializer_list<std::pair<std::string_view, Html>> all);
/// Returns a Page::scope for a list that other pages continue, or that a filter has shortened.
Html part_of_list(const Html& which);
/// Returns the links to other pages of a list, without the empty ones.
Html pager(std::initializer_list<Html> links);
/// Returns a form with one field for the user. `hidden` are the further parameters of `page`.
Html form(const Visit& visit, std::string_view page, Visit::Parameters hidden,
          std::string_view label, std::string_view name, std::string_view value,
          std::string_view button, std::string_view type = "search");
Html notice(const Html& sentence);
/// Returns nothing unless Visit::is_fenced is set.
Html fence_notice(const Visit& visit);
/// Returns nothing unless Visit::needs_login is set.
Html login_notice(const Visit& visit);
/// Highlights something that needs an explanation. Returns nothing if `content` is empty.
Html marked(const Html& content);

/// Shows users' text. Returns nothing for an empty one.
Html text(std::string_view users_text);
Html words(std::string_view own_text);
Html count(std::uint64_t value);
/// Returns nothing for 0.
Html count_if_any(std::uint64_t value);
/// Shows the number of lost numbers, and marks it unless it is 0.
Html count_of_lost(const series::Counts& counts);
Html date_if_any(series::Date date);
/// `index` is an Imprint::format.
Html format_of(const series::Summary& summary, std::uint64_t index);
/// Returns text such as "2026-03-31 07:12:03 by anna".
Html stamp(const series::Stamp& stamp);

}  // namespace ticketd::register_pages
