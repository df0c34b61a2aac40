#include "server/status/locks.h"

#include <algorithm>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/times.h"
#include "server/status/units.h"
#include "server/status/view.h"

namespace ticketd::status {

namespace {

/// Size limit for the table of locks on the status page. Names, owners and texts may be long.
constexpr std::size_t kLockRowsBytes = 8'000;

/// Returns "in 25 s" or "never".
std::string expiry_text(const net::HeldLock& lock) {
  return lock.expires_in_ms ? "in " + span((*lock.expires_in_ms + 999) / 1'000) : "never";
}

Html lock_row(const net::HeldLock& lock, std::uint64_t now_s) {
  Html out;
  out << "<tr><th scope=\"row\"><bdi>" << visible(lock.name)
      << "</bdi></th><td data-is=\"Owner\"><bdi>" << visible(lock.owner)
      << "</bdi></td><td data-is=\"Text\"><bdi>" << visible(lock.text)
      << "</bdi></td><td class=\"n\" data-is=\"Number\">" << lock.number
      << "</td><td class=\"n\" data-is=\"Held for\">"
      << span(now_s - std::min(now_s, lock.since_ms / 1'000))
      << "</td><td class=\"n\" data-is=\"Waiting\">" << lock.waiting
      << "</td><td class=\"n\" data-is=\"Expires\">" << expiry_text(lock) << "</td></tr>";
  return out;
}

std::string locks_summary(const net::StatusReply& node) {
  if (node.locks_held == 0) return "";
  return formatted("{} held, {} waiting", number(node.locks_held), number(node.lock_waiters));
}

std::string locks_text(const net::StatusReply& node) {
  if (node.locks.empty()) return "";
  std::vector<std::vector<std::string>> rows{
      {"LOCK", "OWNER", "NUMBER", "SINCE", "WAITING", "EXPIRES", "TEXT"}};
  for (const net::HeldLock& lock : node.locks) {
    rows.push_back({escaped(lock.name), escaped(lock.owner), number(lock.number),
                    utc(lock.since_ms / 1'000), number(lock.waiting), expiry_text(lock),
                    escaped(lock.text)});
  }
  std::string text = "\n" + table(rows, rows.front().size());
  if (node.locks_held <= node.locks.size()) return text;
  return formatted("{}and {} more; GET /lock lists all\n", text,
                   number(node.locks_held - node.locks.size()));
}

Json locks_json(const net::StatusReply& node) {
  auto first = Json::array();
  for (const net::HeldLock& lock : node.locks) {
    Json json{
        {"name", lock.name}, {"number", number(lock.number)},       {"owner", lock.owner},
        {"text", lock.text}, {"since", utc(lock.since_ms / 1'000)}, {"waiting", lock.waiting}};
    json.add("expires_in_ms", lock.expires_in_ms);
    first.push_back(json);
  }
  return {{"held", node.locks_held}, {"waiting", node.lock_waiters}, {"first", std::move(first)}};
}

/// If no lock is held, returns an empty placeholder that the page's script can replace later.
Html locks_html(const net::StatusReply& node, const Viewer& viewer) {
  Html out;
  out << "<div id=\"locks\" data-live>";
  if (node.locks_held > 0) {
    Html rows;
    std::size_t shown = 0;
    while (shown < node.locks.size() && rows.size() < kLockRowsBytes) {
      rows << lock_row(node.locks[shown++], viewer.now_s);
    }
    // Reuse the CSS class "members", which makes the rows wrap on a narrow screen.
    out << "<section><h2>Locks</h2><table class=\"members\"><thead><tr><th scope=\"col\">Lock</th>"
           "<th scope=\"col\">Owner</th><th scope=\"col\">Text</th>"
           "<th scope=\"col\" class=\"n\">Number</th><th scope=\"col\" class=\"n\">Held for</th>"
           "<th scope=\"col\" class=\"n\">Waiting</th>"
           "<th scope=\"col\" class=\"n\">Expires</th></tr></thead><tbody>"
        << rows << "</tbody></table><p class=\"soft\">" << locks_summary(node) << ".";
    if (shown < node.locks_held) {
      out << " This is only a part of the list.";
      if (viewer.may_list_locks) out << " <a class=\"unprinted\" href=\"lock\">List the locks</a>";
    }
    out << "</p></section>";
  }
  out << "</div>";
  return out;
}

}  // namespace

ServicePart locks_part() { return {"locks", locks_json, locks_summary, locks_text, locks_html}; }

}  // namespace ticketd::status
