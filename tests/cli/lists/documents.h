// Reads a list of documents, and shows the result as text.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "cli/lists/document_list.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {

inline ListRules rules_for(const series::Definition& definition, const std::string& period = "") {
  return {.numberings = {{"invoices", series::Numbering(definition)}}, .period = period};
}

inline const series::Definition kYearly{"I-{period}-{number:3}"};
inline const ListRules kInvoices = rules_for(kYearly);
inline const ListRules kBareNumbers = rules_for({"{number:3}"});

/// Returns the documents as in "26/1=a 26/2=b (void: late)", or the error.
inline std::string documents_in(const std::string& saved, const ListRules& rules = kInvoices) {
  const Result<DocumentList> list = parse_documents(saved, rules);
  if (!list) return list.error().message;
  std::string text;
  for (const auto& [name, one] : list->series) {
    if (rules.is_for_all) text += " " + name + ":";
    for (const Listed& each : one.documents.all()) {
      text +=
          " " + each.place.period + "/" + std::to_string(each.place.number) + "=" + each.reference;
      if (each.state == series::State::kBefore) text += "(before)";
      if (each.state == series::State::kVoid) {
        text += " (void: " + one.reason_for(each.reference) + ")";
      }
    }
    for (const std::string& reference : one.unnumbered_voids) {
      text += " " + reference + " (void: " + one.reasons.at(reference) + ")";
    }
  }
  return text.substr(text.empty() ? 0 : 1);
}

inline void check_refused(const std::vector<std::pair<std::string, std::string>>& cases,
                          const ListRules& rules = kInvoices) {
  for (const auto& each : cases) {
    CAPTURE(each.first);
    const std::string result = documents_in(each.first, rules);
    CAPTURE(result);
    CHECK(result.contains(each.second));
  }
}

/// `command` is an action with its options, such as "check --no-strict".
inline ListRules rules_of(const std::string& command, const std::string& format = "R{number}") {
  const std::string action = command.substr(0, command.find(' '));
  ListRules rules = rules_for({format});
  rules.use = action == "check"    ? ListUse::kCheck
              : action == "import" ? ListUse::kImport
                                   : ListUse::kResume;
  rules.options = parsed<SeriesCommand>("series " + command + " invoices file").list;
  return rules;
}

struct ListCase {
  std::string command, saved;
  /// The documents, and the kind of each skipped line and question. Or else "refused".
  std::string outcome;
  /// A part of any message.
  std::string said{};
};

inline void check_outcomes(const std::vector<ListCase>& cases,
                           const std::string& format = "R{number}") {
  for (const ListCase& each : cases) {
    const ListRules rules = rules_of(each.command, format);
    const Result<DocumentList> list = parse_documents(each.saved, rules);
    std::string outcome = list ? documents_in(each.saved, rules) : "refused";
    std::string said = list ? "" : list.error().message;
    const auto add = [&](const auto& remark) {
      outcome.append(" ").append(remark.kind);
      said += remark.text;
    };
    if (list) {
      std::ranges::for_each(list->skipped, add);
      std::ranges::for_each(list->questions, add);
      for (const std::string& warning : list->warnings) said += warning;
    }
    INFO(each.command, "\n", each.saved, said);
    CHECK(outcome == each.outcome);
    CHECK(said.contains(each.said));
  }
}

}  // namespace ticketd::cli
