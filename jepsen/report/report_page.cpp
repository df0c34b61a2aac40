#include "jepsen/report/report_page.h"

#include <algorithm>
#include <fstream>
#include <vector>

#include "base/text/format.h"
#include "jepsen/history/fault_window.h"
#include "jepsen/history/tally.h"
#include "jepsen/nemesis/nemesis.h"
#include "jepsen/report/headline.h"
#include "jepsen/report/report_charts.h"
#include "jepsen/report/report_data.h"
#include "jepsen/report/report_style.h"

namespace ticketd::jepsen {

namespace {

constexpr std::size_t kFindingsDrawn = 5, kWindowsListed = 500;
constexpr const char* kOutageHeading = "Longest time<br>without an answer";

std::string percent(std::uint64_t part, std::uint64_t all) {
  if (all == 0) return "-";
  return formatted("{:.2f} %", 100 * static_cast<double>(part) / static_cast<double>(all));
}

std::string number_cell(const std::string& text) {
  return "<td class=\"number\">" + escaped_html(text) + "</td>";
}

std::string text_cell(const std::string& text) { return "<td>" + escaped_html(text) + "</td>"; }

std::string legend(const std::vector<std::pair<const char*, const char*>>& entries) {
  std::string result = "<p class=\"legend\">";
  for (const auto& [style, text] : entries) {
    result += std::string("<span><i class=\"") + style + "\"></i>" + text + "</span>";
  }
  return result + "</p>\n";
}

std::string outcome_legend() {
  return legend({{"ok", "succeeded"}, {"failed", "failed"}, {"unknown", "outcome unknown"}});
}

std::string note(const std::string& text) {
  return "<p class=\"soft\">" + escaped_html(text) + "</p>\n";
}

/// Returns a table whose first columns hold text, and the others numbers.
std::string table_of(const std::vector<std::string>& texts, const std::vector<std::string>& numbers,
                     const std::string& rows) {
  std::string result = "<div class=\"scroll\"><table><tr>";
  for (const std::string& heading : texts) result += "<th>" + heading + "</th>";
  for (const std::string& heading : numbers) result += "<th class=\"number\">" + heading + "</th>";
  return result + "</tr>\n" + rows + "</table></div>\n";
}

// --- The verdicts --------------------------------------------------------------------------------

std::string style_of(Rating rating) {
  return rating == Rating::kNotChecked ? "none" : rating == Rating::kValid ? "good" : "bad";
}

std::string run_verdict(Rating worst) {
  return worst == Rating::kNotChecked ? "NOT CHECKED"
         : worst == Rating::kValid    ? "VALID"
                                      : "FAILED";
}

/// Returns text such as "Did not pass: locks. Not checked: series, tree."
std::string exceptions(const std::vector<Judgment>& judgments) {
  std::string failed, unchecked;
  for (const Judgment& each : judgments) {
    if (each.rating == Rating::kValid) continue;
    std::string& names = each.rating == Rating::kNotChecked ? unchecked : failed;
    names += (names.empty() ? "" : ", ") + each.name;
  }
  if (failed.empty() && unchecked.empty()) return "Every promise below held.";
  return (failed.empty() ? "" : formatted("Did not pass: {}. ", failed)) +
         (unchecked.empty() ? "" : formatted("Not checked: {}.", unchecked));
}

std::string card(const std::string& style, const std::string& label, const std::string& value,
                 const std::string& text) {
  return "<div class=\"" + style + "\">" + note(label) + "<strong>" + value + "</strong><p>" +
         escaped_html(text) + "</p></div>\n";
}

std::string headline(const std::vector<Judgment>& judgments, const std::optional<Outage>& outage,
                     const std::vector<FaultWindow>& windows, const RunFacts& facts) {
  const Rating worst = worst_rating(judgments);
  std::string text = exceptions(judgments);
  if (!facts.left_out.empty()) {
    text +=
        formatted(" Faults left out, because they need root or namespaces: {}.", facts.left_out);
  }
  return "<div class=\"headline\">" +
         card(style_of(worst), "Verdict after " + quantity(windows.size(), "fault"),
              run_verdict(worst), text) +
         card(outage ? "outage" : "none", "Longest time without an answer", outage_length(outage),
              outage_circumstances(outage, windows)) +
         "</div>\n";
}

std::string verdict_table(const std::vector<Judgment>& judgments) {
  std::string rows;
  for (const Judgment& each : judgments) {
    const std::string name = escaped_html(each.name), rating = name_of(each.rating);
    rows +=
        "<tr><th scope=\"row\">" + name + "</th><td class=\"rating " + style_of(each.rating) +
        "\">" +
        (each.rating > Rating::kValid ? "<a href=\"#" + name + "\">" + rating + "</a>" : rating) +
        "</td>" + text_cell(each.promise) + text_cell(each.basis) + "</tr>\n";
  }
  return "<div class=\"verdicts\">" +
         table_of({"Subject", "Verdict", "Promise", "Based on"}, {}, rows) + "</div>\n";
}

std::string findings(const History& history, const Verdict& verdict) {
  if (verdict.findings.empty()) return "";
  std::string result = note(
                           "Each process is a client, and each bar a request until its answer. "
                           "Outlined bars prove the finding. Faint ones used the same sequence.") +
                       outcome_legend();
  const std::size_t drawn = std::min(kFindingsDrawn, verdict.findings.size());
  for (std::size_t at = 0; at < drawn; ++at) {
    const Finding& finding = verdict.findings[at];
    result += at == 0 ? "<details open>" : "<details>";
    result += "<summary><b>" + escaped_html(finding.what) + "</b></summary>\n";
    for (const std::uint32_t operation : finding.operations) {
      result += note(describe(history, history.operations[operation]));
    }
    result += finding_chart(history, finding) + "</details>\n";
  }
  return formatted("{}<details><summary>All findings as text</summary><pre>{}</pre></details>\n",
                   result, escaped_html(describe(history, verdict)));
}

std::string problems(const std::vector<Judgment>& judgments, const History& history,
                     const Verdict& verdict) {
  std::string result;
  for (const Judgment& each : judgments) {
    if (each.rating <= Rating::kValid) continue;
    const std::string name = escaped_html(each.name);
    result += "<h2 id=\"" + name + "\">What went wrong: " + name + "</h2>\n";
    if (each.rating == Rating::kUndecided) {
      result += note("The history neither confirms nor refutes the promise.");
    }
    if (!each.problems.empty()) result += "<pre>" + escaped_html(each.problems) + "</pre>\n";
    if (each.name == kSequencesSubject.name) result += findings(history, verdict);
  }
  return result;
}

// --- The course of the run -----------------------------------------------------------------------

std::string tile(const std::string& value, const std::string& name) {
  return "<div><b>" + escaped_html(value) + "</b><span>" + escaped_html(name) + "</span></div>\n";
}

std::string tiles(const Verdict& verdict) {
  const std::uint64_t all = verdict.operations, ok = all - verdict.failed - verdict.unknown;
  return "<div class=\"tiles\">" + tile(grouped(all), "requests, each to a random node") +
         tile(percent(ok, all), "succeeded") +
         tile(percent(verdict.failed, all), "failed, and took no number") +
         tile(percent(verdict.unknown, all), "unknown: may have taken a number") + "</div>\n";
}

std::string parameters(const RunFacts& facts) {
  if (facts.parameters.empty()) return "";
  std::string result = "<h2>Run</h2>\n<table class=\"run\">";
  for (const auto& [name, value] : facts.parameters) {
    result += "<tr><th scope=\"row\">" + escaped_html(name) + "</th>" + text_cell(value) + "</tr>";
  }
  result += "</table>\n";
  if (!facts.command.empty()) {
    result += formatted("<p>To repeat the run: <code>{}</code></p>\n", escaped_html(facts.command));
  }
  return result;
}

std::string fault_meanings(const std::vector<FaultWindow>& windows) {
  std::string rows;
  for (const Nemesis& nemesis : all_nemeses()) {
    const std::string name(nemesis.name);
    if (std::ranges::count(windows, name, &FaultWindow::fault) == 0) continue;
    rows += "<tr>" + text_cell(name) + text_cell(std::string(nemesis.meaning)) + "</tr>\n";
  }
  return rows.empty() ? "" : table_of({"Fault", "What happens"}, {}, rows);
}

std::string timeline(const History& history, const std::vector<FaultWindow>& windows,
                     const std::optional<Outage>& outage) {
  if (windows.empty()) return "";
  return formatted("<h2>Faults, from injection to healing</h2>\n{}{}{}",
                   legend({{"process", "processes and members"},
                           {"network", "network"},
                           {"machine", "disks and clocks"},
                           {"outage", "longest time in which no client got a number"}}),
                   fault_chart(windows, outage, span_ns(history)), fault_meanings(windows));
}

std::string charts(const History& history, const Verdict& verdict,
                   const std::vector<FaultWindow>& windows) {
  if (history.operations.empty()) return "";
  return formatted(
      "<h2>What the clients of sequences saw</h2>\n"
      "{}{}<h3>Requests per second</h3>\n"
      "{}{}<h3>Latency of each request, at the time of its answer</h3>\n"
      "{}{}",
      note("Failed and unknown requests are expected, because clients also ask nodes that are "
           "down."),
      tiles(verdict), outcome_legend(), throughput_chart(history, windows),
      note("Pipelines pause on purpose between their requests, which adds up to 300 ms."),
      latency_chart(history, windows));
}

std::string outage_cell(const std::optional<Outage>& outage) {
  return number_cell(outage ? outage_length(outage) : "-");
}

std::string explain_times(const RunFacts& facts) {
  const auto limit_ms = static_cast<double>(facts.election_timeout.count() * 2);
  return note("Without an answer: clients asked sequences for numbers, and none of them got one.") +
         note(
             "After healing: from the moment at which the harness undoes the fault, until a new "
             "request succeeds. A new leader often serves long before that. A node may find "
             "damage at any time, so there each moment after the injection counts as healing." +
             (limit_ms > 0
                  ? formatted(" The limit for 99 % of the faults is {}.", duration_text(limit_ms))
                  : ""));
}

std::string fault_table(const History& history, const std::vector<FaultWindow>& windows,
                        const RunFacts& facts) {
  if (windows.empty() || history.operations.empty()) return "";
  std::string rows;
  for (const FaultSummary& fault : summarize_faults(history, windows)) {
    const auto& sorted = fault.recoveries_ms;
    const auto recovery = [&](double share) {
      return number_cell(sorted.empty() ? "-" : duration_text(quantile(sorted, share)));
    };
    rows += "<tr>" + text_cell(fault.fault) + number_cell(grouped(fault.count)) +
            number_cell(grouped(fault.operations)) +
            number_cell(percent(fault.ok, fault.operations)) +
            number_cell(percent(fault.unknown, fault.operations)) + outage_cell(fault.outage) +
            recovery(0.5) + recovery(1) + "</tr>\n";
  }
  return formatted(
      "<h2>What each kind of fault cost</h2>\n{}{}",
      table_of({"Fault"},
               {"Times<br>injected", "Requests<br>meanwhile", "Succeeded", "Outcome<br>unknown",
                kOutageHeading, "First answer after<br>healing, median",
                "First answer after<br>healing, slowest"},
               rows),
      explain_times(facts));
}

std::string seconds_text(std::int64_t ns) {
  if (ns == kNever) return "-";
  return formatted("{:.3f} s", static_cast<double>(ns) / 1e9);
}

std::string window_list(const std::vector<FaultWindow>& windows, const RunFacts& facts) {
  if (windows.empty()) return "";
  std::string rows;
  for (std::size_t at = 0; at < std::min(kWindowsListed, windows.size()); ++at) {
    const FaultWindow& window = windows[at];
    const bool slow = window.recovery_ns && facts.election_timeout.count() > 0 &&
                      *window.recovery_ns > facts.election_timeout.count() * 2'000'000;
    const std::string recovery =
        !window.recovery_ns ? "-"
        : *window.recovery_ns == kNever
            ? "never"
            : duration_text(static_cast<double>(*window.recovery_ns) / 1e6);
    rows += std::string(slow ? "<tr class=\"slow\">" : "<tr>") + text_cell(window.fault) +
            text_cell(window.what) + number_cell(seconds_text(window.begin_ns)) +
            number_cell(seconds_text(window.length_ns())) + outage_cell(window.outage) +
            number_cell(recovery) + "</tr>\n";
  }
  std::string result =
      "<details><summary>All faults, in order</summary>" +
      table_of({"Fault", "Affected"},
               {"Injected at", "Healed after", kOutageHeading, "First answer<br>after healing"},
               rows);
  if (windows.size() > kWindowsListed) {
    result += "<p class=\"soft\">... and " + grouped(windows.size() - kWindowsListed) + " more</p>";
  }
  return result + "</details>\n";
}

}  // namespace

std::string report_page(const History& history, const Verdict& verdict, const RunFacts& facts) {
  const auto windows = fault_windows(history);
  const auto outage = longest_outage(outages_of(history));
  const auto judgments = judgments_of(verdict, facts);
  return std::string("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n") +
         "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n" + "<title>" +
         run_verdict(worst_rating(judgments)) + ": ticketd under faults</title>\n<style>" +
         kReportStyle + "</style></head>\n" + "<body>\n<h1>ticketd under faults</h1>\n" +
         note(
             "Real nodes served clients while faults were injected. Every request and answer was "
             "recorded, and then checked.") +
         headline(judgments, outage, windows, facts) + verdict_table(judgments) +
         problems(judgments, history, verdict) + timeline(history, windows, outage) +
         charts(history, verdict, windows) + fault_table(history, windows, facts) +
         window_list(windows, facts) + parameters(facts) + "</body></html>\n";
}

Status write_report(const std::filesystem::path& path, const History& history,
                    const Verdict& verdict, const RunFacts& facts) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << report_page(history, verdict, facts);
  file.close();
  return file ? Status() : Error{"cannot write " + path.string()};
}

}  // namespace ticketd::jepsen
