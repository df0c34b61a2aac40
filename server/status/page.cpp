#include "server/status/page.h"

#include <algorithm>

#include "base/text/format.h"
#include "base/text/hex.h"
#include "base/text/percent.h"
#include "base/text/times.h"
#include "server/status/assets.h"
#include "server/status/chart.h"
#include "server/status/health.h"
#include "server/status/html.h"
#include "server/status/round_trips.h"
#include "server/status/units.h"
#include "server/status/warnings.h"

namespace ticketd::status {

namespace {

/// The node refuses requests if less than 1/kReserveDivisor of the database map is free (see
/// docs/operating/running.md).
constexpr std::uint64_t kReserveDivisor = 10;
/// Maximum size of the table of sequences, because names may be long.
constexpr std::size_t kRowsBytes = 16'000;

// --- The sentence --------------------------------------------------------------------------------

struct Banner {
  std::string_view style;
  std::string_view sign;
  std::string_view words;
  /// Color of the icon, without '#'.
  std::string_view colour;
};

Banner banner_of(Health::Level level) {
  switch (level) {
    case Health::Level::kHealthy:
      return {"well", "\u2713", "All is well", "12683a"};
    case Health::Level::kAtRisk:
      return {"risk", "!", "Needs attention", "f7c948"};
    case Health::Level::kPaused:
      return {"down", "\u2715", "All series are paused", "b3261e"};
    case Health::Level::kDown:
      break;
  }
  return {"down", "\u2715", "Out of service", "b3261e"};
}

std::string as_sentence(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 32);
  return text + ".";
}

/// Formats text between backticks as commands.
Html with_commands(std::string_view text) {
  Html out;
  while (true) {
    const std::size_t begin = text.find('`');
    const std::size_t end = text.find('`', begin + 1);
    if (end == std::string_view::npos) return out << visible(text, false);
    out << visible(text.substr(0, begin), false);
    out << "<code>" << visible(text.substr(begin + 1, end - begin - 1), false) << "</code>";
    text.remove_prefix(end + 1);
  }
}

Html head(const Banner& banner, const Page& page) {
  Html out;
  out << "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\">"
         "<meta name=\"viewport\" content=\"width=device-width\"><title>"
      << banner.sign << " " << banner.words
      << " - ticketd</title><link id=\"icon\" data-live rel=\"icon\" "
         "href=\"data:image/svg+xml,%3Csvg "
         "xmlns='http://www.w3.org/2000/svg' viewBox='0 0 9 9'%3E%3Ccircle cx='4.5' cy='4.5' r='4' "
         "fill='%23"
      << banner.colour << "'/%3E%3C/svg%3E\"><style>";
  out.raw(page_style()) << "</style>";
  // No auto-refresh on search results: it would discard what the user is typing.
  if (!page.has_query) {
    out << "<noscript><meta http-equiv=\"refresh\" content=\"15\"></noscript>";
  }
  out << "</head>";
  return out;
}

Html sentence(const Banner& banner, const Health& health) {
  Html out;
  out << "<header id=\"health\" data-live class=\"" << banner.style << "\"><i aria-hidden=\"true\">"
      << banner.sign << "</i><h1>" << banner.words << "</h1><p>"
      << with_commands(as_sentence(health.sentence)) << "</p></header>";
  return out;
}

Html node_line(const StatusView& view, std::uint64_t now_s) {
  const net::StatusReply& node = view.node;
  Html out;
  out << "<p class=\"node soft\" id=\"node\" data-live>Node " << node.self.node.value << ", "
      << role_name(node) << " in term " << node.term.value << ", of cluster "
      << hex(node.cluster_id) << ". ticketd " << node.version << ".";
  if (const std::uint64_t at = last_backup_s(node); at > 0) {
    // The age has its own element, so that its update keeps a selection of the cluster's id.
    out << " Last backup: <span>" << span(now_s - std::min(now_s, at)) << "</span> ago.";
  }
  if (!view.leader) {
    out << " <b>This page shows only what this node knows, because no leader responded.</b>";
  }
  out << "</p>";
  return out;
}

Html notes(const StatusView& view, const Health& health, std::uint64_t now_s) {
  Html out;
  out << "<div id=\"attention\" data-live>";
  const std::vector<std::string> found = warnings_of(view, now_s);
  if (!found.empty()) {
    out << "<section><h2>" << (health.is_healthy() ? "Worth a look" : "What to do") << "</h2><ul>";
    for (const std::string& note : found)
      out << "<li>" << with_commands(as_sentence(note)) << "</li>";
    out << "</ul></section>";
  }
  out << "</div>";
  return out;
}

// --- Members -------------------------------------------------------------------------------------

std::string heard_text(const MemberRow& row) {
  if (!row.last_heard_us) return "never";
  const std::uint64_t seconds = *row.last_heard_us / 1'000'000;
  return seconds == 0 ? "now" : span(seconds) + " ago";
}

std::string verified_text(const MemberRow& row, std::uint64_t now_s) {
  if (!row.status || row.status->verified_s == 0) return "-";
  return span(now_s - std::min(now_s, row.status->verified_s)) + " ago";
}

Html member(const StatusView& view, const MemberRow& row, std::uint64_t now_s) {
  const std::string& address = row.member.addresses.of("http");
  const std::uint64_t id = row.member.id.node.value;
  Html out;
  if (row.is_silent()) {
    out << "<tr class=\"silent\">";
  } else {
    out << "<tr>";
  }
  out << "<th scope=\"row\">Node " << id;
  if (row.member.id == view.node.self) out << " <span class=\"soft\">(this one)</span>";
  out << "</th><td data-is=\"Role\">" << role_of(view, row) << "</td><td data-is=\"Address\">";
  if (!address.empty()) {
    out << "<a id=\"node" << id << "\" href=\"//" << address << "/status\">" << visible(address)
        << "</a>";
  }
  out << "</td><td data-is=\"Version\">" << (row.status ? row.status->version : "")
      << "</td><td data-is=\"Peer TLS\">"
      << (row.status && row.status->tls ? to_string(row.status->tls->mode) : "-")
      << "</td><td class=\"n\" data-is=\"Entries behind\">"
      << (row.lag ? number(*row.lag) : "unknown") << "</td><td class=\"n\" data-is=\"Last heard\">"
      << (row.is_silent() ? "\u26a0 " : "") << heard_text(row)
      << "</td><td class=\"n\" data-is=\"Verified\">" << verified_text(row, now_s)
      << "</td><td class=\"n\" data-is=\"Free space\">"
      << (row.status ? size(row.status->free_bytes) : "-") << "</td></tr>";
  return out;
}

Html members(const StatusView& view, std::uint64_t now_s) {
  std::vector<MemberRow> rows = merged_members(view);
  std::ranges::stable_partition(rows, &MemberRow::is_silent);
  Html out;
  out << "<section id=\"members\" data-live><h2>Members</h2><table class=\"members\"><thead><tr>"
         "<th scope=\"col\">Node</th><th scope=\"col\">Role</th><th scope=\"col\">Address</th>"
         "<th scope=\"col\">Version</th><th scope=\"col\">Peer TLS</th>"
         "<th scope=\"col\" class=\"n\">Entries behind</th>"
         "<th scope=\"col\" class=\"n\">Last heard</th><th scope=\"col\" class=\"n\">Verified</th>"
         "<th scope=\"col\" class=\"n\">Free space</th></tr></thead><tbody>";
  for (const MemberRow& row : rows) out << member(view, row, now_s);
  out << "</tbody></table></section>";
  return out;
}

// --- Series --------------------------------------------------------------------------------------

Html in_quotes(std::string_view text) {
  return Html() << "\u201c<bdi>" << visible(text) << "</bdi>\u201d";
}

/// Names the filters of the section about series, which no form shows.
Html series_selection(const Page& page) {
  Html out;
  if (!page.series_prefix.empty()) {
    out << "<p class=\"notice\">This page has only a part of the series: the names that start with "
        << in_quotes(page.series_prefix) << ".</p>";
  }
  if (!page.document.empty()) {
    out << "<p class=\"notice\">This page has only the documents that match "
        << in_quotes(page.document) << ".</p>";
  }
  return out;
}

// --- Space ---------------------------------------------------------------------------------------

/// Returns `part` in thousandths of `all`, or 0 if `all` is 0.
std::uint64_t share(std::uint64_t part, std::uint64_t all) {
  return all == 0 ? 0
                  : static_cast<std::uint64_t>(
                        1000 * (static_cast<double>(part) / static_cast<double>(all)));
}

/// Draws a bar that shows the used and the free space. Their sum may be less than --db-size,
/// because the disk may fill up first.
Html space(const net::StatusReply& node) {
  const std::uint64_t all = node.used_bytes + node.free_bytes;
  const std::uint64_t reserve = std::min(all, node.map_bytes / kReserveDivisor);
  Html out;
  out << "<section id=\"space\" data-live><h2>Space of node " << node.self.node.value
      << "</h2><svg class=\"bar\" viewBox=\"0 0 1000 1\" preserveAspectRatio=\"none\" "
         "aria-hidden=\"true\"><path class=\"used\" d=\"M0 0h"
      << share(node.used_bytes, all) << "v1H0z\"/><path class=\"mark\" d=\"M"
      << share(all - reserve, all) << " 0v1\"/></svg><p>" << size(node.used_bytes) << " of "
      << size(all) << " used. No tickets are issued once less than " << size(reserve)
      << " is free (see the mark).</p></section>";
  return out;
}

// --- Sequences -----------------------------------------------------------------------------------

Html row(const Html& name, std::optional<std::uint64_t> last) {
  Html out;
  out << "<tr><th scope=\"row\">" << name << "</th><td class=\"n\">"
      << (last ? number(*last) : "none yet") << "</td></tr>";
  return out;
}

/// Returns links to the first page, and to the page after `last`. `last` is null on the last page.
Html pages(const ticket::Listing& listing, const ticket::Found* last) {
  Html out;
  if (listing.after.empty() && last == nullptr) return out;
  const std::string prefix = component_encoded(listing.prefix);
  out << "<nav aria-label=\"Pages of sequences\">";
  if (!listing.after.empty()) {
    out << "<a id=\"first\" href=\"?prefix=" << prefix << "\">First page</a>";
  }
  if (last != nullptr) {
    out << "<a id=\"next\" href=\"?prefix=" << prefix
        << "&amp;after=" << component_encoded(last->sequence) << "\">Next page</a>";
  }
  out << "</nav>";
  return out;
}

Html search(const std::string& prefix) {
  Html out;
  out << "<form role=\"search\"><label for=\"prefix\">Names that start with</label><input "
         "id=\"prefix\" name=\"prefix\" type=\"search\" maxlength=\"255\" value=\""
      << prefix << "\"><button>Search</button></form>";
  return out;
}

/// Says what the table leaves out, because a printout has neither the form nor the links.
Html printed_selection(const ticket::Listing& listing, bool more) {
  Html out;
  if (listing.prefix.empty() && listing.after.empty() && !more) return out;
  out << "<p class=\"printed\">This is only a part of the list.";
  if (!listing.prefix.empty()) {
    out << " It has only names that start with " << in_quotes(listing.prefix) << ".";
  }
  if (!listing.after.empty()) out << " It begins after " << in_quotes(listing.after) << ".";
  if (more) out << " More sequences follow its last row.";
  return out << "</p>";
}

/// Returns the table of sequences. If their names are long, leaves some rows for the next page.
Html sequences(const Page& page) {
  const bool at_beginning = page.listing.prefix.empty() && page.listing.after.empty();
  Html rows;
  if (at_beginning) rows << row(Html() << "<i>without a name</i>", page.unnamed);
  std::size_t shown = 0;
  while (shown < page.sequences.size() && rows.size() < kRowsBytes) {
    const ticket::Found& found = page.sequences[shown++];
    rows << row(Html() << "<bdi>" << visible(found.sequence) << "</bdi>", found.last);
  }
  const bool more = page.more || shown < page.sequences.size();
  Html out;
  out << "<section><h2>Sequences</h2>" << search(page.listing.prefix)
      << "<div id=\"rows\" data-live>" << printed_selection(page.listing, more)
      << "<table><thead><tr><th scope=\"col\">Sequence</th>"
         "<th scope=\"col\" class=\"n\">Last number</th></tr></thead><tbody>"
      << rows << "</tbody></table>";
  if (shown == 0) {
    out << "<p class=\"soft\">" << (at_beginning ? "No named sequences yet." : "No matches.")
        << "</p>";
  }
  out << pages(page.listing, more && shown > 0 ? &page.sequences[shown - 1] : nullptr)
      << "</div></section>";
  return out;
}

}  // namespace

std::string html_of(const Page& page) {
  const Health health = health_of(page.view);
  const Banner banner = banner_of(health.level);
  Html out;
  out << head(banner, page) << "<body>" << sentence(banner, health)
      << "<section id=\"lost\" role=\"status\" hidden></section><main>"
      << node_line(page.view, page.now_s) << notes(page.view, health, page.now_s)
      << members(page.view, page.now_s) << series_selection(page) << page.section
      << "<section id=\"traffic\" data-live><h2>The last 15 minutes</h2>"
      << charts(page.steps, last_minute(page.view)) << "</section>"
      << round_trips_html(round_trips_of(page.view)) << space(page.view.node);
  for (const ServicePart& part : page.view.parts) {
    if (part.html != nullptr) out << part.html(page.view.node, {page.now_s, page.may_list_locks});
  }
  out << (page.listing.limit == 0 ? Html() : sequences(page))
      << "</main><footer id=\"time\" data-live>As of " << time_of_day(page.now_s)
      << " UTC. For programs: <a href=\"metrics\">metrics</a>, <a href=\"openapi.json\">API "
         "description</a>.</footer><script>";
  out.raw(page_script()) << "</script></body></html>\n";
  return out.take();
}

std::string_view page_policy() {
  static const std::string policy = formatted(
      "default-src 'none'; style-src '{}'; script-src '{}'; img-src data:; connect-src 'self'; "
      "form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
      page_style_hash(), page_script_hash());
  return policy;
}

}  // namespace ticketd::status
