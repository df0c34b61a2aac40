#include "server/register/layout.h"

#include <algorithm>

#include "base/text/format.h"
#include "base/text/percent.h"
#include "server/status/assets.h"
#include "server/status/units.h"
#include "services/series/text/words.h"

namespace ticketd::register_pages {

namespace {

/// Returns the attribute with a space before it, or nothing.
Html class_attribute(std::string_view style) {
  return style.empty() ? Html() : Html() << " class=\"" << style << "\"";
}

Html top_of(const Page& page, const Visit& visit) {
  Html out;
  out << "<div class=\"top\"><nav aria-label=\"Parent pages\">";
  if (visit.may_observe) out << "<a href=\"" << visit.root << "status\">Status</a>";
  out << visit.link(words("Register"), "");
  for (const Html& parent : page.parents) out << parent;
  return out << "</nav>"
             << form(visit, "/find", {}, "Number or reference", "document", page.searched, "Find")
             << "</div>";
}

/// Returns the document up to its body's content.
Html head_of(const Page& page) {
  Html out;
  out << "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\">"
         "<meta name=\"viewport\" content=\"width=device-width\">";
  if (page.reloads) out << "<meta http-equiv=\"refresh\" content=\"1\">";
  out << "<title>" << page.title << " - ticketd</title><link rel=\"icon\" href=\"data:,\"><style>";
  return out.raw(status::page_style()) << "</style></head><body class=\"register\">";
}

}  // namespace

std::string Visit::url(std::string_view page, Parameters parameters) const {
  std::string all = root + "register" + std::string(page);
  char separator = '?';
  for (const auto& [name, value] : parameters) {
    if (value.empty()) continue;
    all += std::exchange(separator, '&') + std::string(name) + "=" + component_encoded(value);
  }
  return all;
}

Html Visit::link(const Html& label, std::string_view page, Parameters parameters) const {
  return Html() << "<a href=\"" << url(page, parameters) << "\">" << label << "</a>";
}

std::string plain_html_of(const Page& page) {
  Html out = head_of(page);
  out << "<main><h1>" << page.title << "</h1>" << page.body << "</main></body></html>\n";
  return out.take();
}

std::string html_of(const Page& page, const Visit& visit) {
  Html out = head_of(page);
  out << top_of(page, visit) << "<main><h1>" << text(page.title);
  // Each printed sheet repeats the heading, but only the first one has the notices.
  if (visit.is_fenced) out << " <mark>fenced</mark>";
  if (page.scope.size() > 0) out << "<small>" << page.scope << "</small>";
  out << "</h1>" << fence_notice(visit);
  if (!visit.is_current) {
    out << notice(
        words("This page may be outdated: no leader has confirmed that this node is up "
              "to date. Reload it in a moment, or ask another node."));
  }
  if (visit.awaits_resume) {
    out << notice(
        words("This page may be incomplete: a recovery, a restore or a keep may have missed the "
              "newest series, numbers and voids. An operator has yet to resume them."));
  }
  out << page.body << "</main><footer>From the register of ticketd, as of " << stamp({visit.time_s})
      << ". All times are UTC.</footer></body></html>\n";
  return out.take();
}

std::string_view policy() {
  static const std::string all = formatted(
      "default-src 'none'; style-src '{}'; img-src data:; form-action 'self'; base-uri 'none'; "
      "frame-ancestors 'none'",
      status::page_style_hash());
  return all;
}

void Table::add(std::vector<Html> cells, std::string_view style) {
  rows_.push_back({std::move(cells), style});
}

Html Table::html(std::string_view id) const {
  Html out;
  if (rows_.empty()) return out;
  out << "<table class=\"list\" id=\"" << id << "\"><thead><tr>";
  std::vector<std::size_t> shown;
  for (std::size_t at = 0; at < columns_.size(); ++at) {
    const auto has_cell = [at](const Row& row) { return row.cells.at(at).size() > 0; };
    if (std::ranges::none_of(rows_, has_cell)) continue;
    shown.push_back(at);
    out << "<th scope=\"col\"" << class_attribute(columns_[at].style) << ">" << columns_[at].title
        << "</th>";
  }
  out << "</tr></thead><tbody>";
  for (const Row& row : rows_) {
    out << "<tr" << class_attribute(row.style) << "><th scope=\"row\">" << row.cells.front()
        << "</th>";
    for (const std::size_t at : shown) {
      if (at == 0) continue;
      out << "<td data-is=\"" << columns_[at].title << "\"" << class_attribute(columns_[at].style)
          << ">" << row.cells[at] << "</td>";
    }
    out << "</tr>";
  }
  return out << "</tbody></table>";
}

Html facts(std::initializer_list<std::pair<std::string_view, Html>> all) {
  Html out;
  out << "<dl>";
  for (const auto& [name, value] : all) {
    if (value.size() > 0) out << "<div><dt>" << name << "</dt><dd>" << value << "</dd></div>";
  }
  return out << "</dl>";
}

Html part_of_list(const Html& which) {
  return Html() << "This is only a part of the list: " << which << ".";
}

Html pager(std::initializer_list<Html> links) {
  Html all;
  for (const Html& link : links) all << link;
  return all.size() == 0 ? all : Html() << "<nav aria-label=\"Pages\">" << all << "</nav>";
}

Html form(const Visit& visit, std::string_view page, Visit::Parameters hidden,
          std::string_view label, std::string_view name, std::string_view value,
          std::string_view button, std::string_view type) {
  Html out;
  out << "<form role=\"search\" aria-label=\"" << label << "\" action=\"" << visit.url(page)
      << "\">";
  for (const auto& [hidden_name, hidden_value] : hidden) {
    if (hidden_value.empty()) continue;
    out << "<input type=\"hidden\" name=\"" << hidden_name << "\" value=\"" << hidden_value
        << "\">";
  }
  return out << "<label for=\"" << name << "\">" << label << "</label><input id=\"" << name
             << "\" name=\"" << name << "\" type=\"" << type << "\" value=\"" << value
             << "\"><button>" << button << "</button></form>";
}

Html notice(const Html& sentence) { return Html() << "<p class=\"notice\">" << sentence << "</p>"; }

Html fence_notice(const Visit& visit) {
  if (!visit.is_fenced) return {};
  return notice(
      words("This cluster is fenced, so its register may lack numbers and voids: another cluster "
            "may have continued the same series. Ask an operator which cluster is in use."));
}

/// The link leads to /register itself, because a browser sends a password unasked only within the
/// directory of the page that has demanded it.
Html login_notice(const Visit& visit) {
  if (!visit.needs_login) return {};
  return notice(Html() << "This page covers only public series. "
                       << visit.link(words("Log in"), "", {{"login", "yes"}})
                       << " with your name, and your token as the password.");
}

Html marked(const Html& content) {
  return content.size() == 0 ? content : Html() << "<mark>" << content << "</mark>";
}

Html text(std::string_view users_text) {
  return users_text.empty() ? Html() : Html() << "<bdi>" << status::visible(users_text) << "</bdi>";
}

Html words(std::string_view own_text) { return Html() << own_text; }
Html count(std::uint64_t value) { return words(series::grouped(value)); }
Html count_if_any(std::uint64_t value) { return value == 0 ? Html() : count(value); }

Html count_of_lost(const series::Counts& counts) {
  return counts.lost == 0 ? count(0) : marked(count(counts.lost));
}

Html date_if_any(series::Date date) { return date.is_set() ? words(date.text()) : Html(); }

Html format_of(const series::Summary& summary, std::uint64_t index) {
  return text(
      (index < summary.earlier.size() ? summary.earlier[index] : summary.definition).format);
}

Html stamp(const series::Stamp& stamp) {
  const std::string time = status::time_of_day(stamp.time_s);
  const std::size_t space = time.find(' ');
  Html out;
  out << "<span><time>" << time.substr(0, space) << "</time> " << time.substr(space + 1);
  if (!stamp.user.empty()) out << " by " << text(stamp.user);
  return out << "</span>";
}

}  // namespace ticketd::register_pages
