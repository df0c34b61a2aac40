#include "cli/series/survey.h"

#include <algorithm>

namespace ticketd::cli {

Status compare(Survey& survey, series::Source source, const RegisterScan& scan,
               const RegisterComparison::Report& observe) {
  for (const series::Period& period : survey.shown.periods) survey.last[period.label] = period.last;
  RegisterComparison comparison(survey.list.documents, survey.numbering, [&](const auto& found) {
    survey.note(found);
    if (observe) observe(found);
  });
  Status read = scan([&](const series::Document& document) {
    if (document.state == series::State::kIssued) survey.unused_last.erase(document.period);
    // An import fills in the numbers from before ticketd, so they count as missing.
    if (source == series::Source::kImport && document.state == series::State::kBefore) {
      survey.before.emplace(document.period, *document.number);
    } else {
      comparison.add(document);
    }
    std::uint64_t& last = survey.last[document.period];
    last = std::max(last, *document.number);
  });
  if (!read) return read;
  comparison.finish();
  survey.not_compared = comparison.from_before();
  survey.unlisted_voids = comparison.unlisted_voids();
  return {};
}

void Survey::note(const Difference& difference) {
  using enum Difference::Kind;
  const auto& [kind, listed, document, twin, position] = difference;
  switch (kind) {
    case kUnknown:
      return mismatches.push_back({kind, position});
    case kOtherReference:
      return mismatches.push_back({kind, position, document->reference});
    case kVoidOnlyInList:
      return mismatches.push_back({kind, position, document->text});
    case kListedTwice:
      if (listed->reference == twin->reference && listed->state != twin->state) {
        return mismatches.push_back({kind, position});
      }
      if (++listed_twice.count == 1) listed_twice.first = on_line(*listed);
      return;
    case kChanged:
      if (++changed.count == 1) changed.first = difference.text(numbering);
      return;
    case kVoidButUsed:
      ++void_but_used;
      return;
    case kUnused:
      if (list.unnumbered_voids.contains(document->reference)) return;
      if (++unused.count == 1) unused.first = document->text;
      unused_last[document->period] = document->text;
  }
}

std::vector<std::string> Survey::new_references() const {
  std::vector<std::string> all(list.unnumbered_voids.begin(), list.unnumbered_voids.end());
  for (const Mismatch& each : mismatches) {
    if (each.kind == Difference::Kind::kUnknown)
      all.push_back(list.documents[each.position].reference);
  }
  std::erase(all, "");
  return all;
}

const series::Period& Survey::period(const std::string& label) const {
  static const series::Period kEmpty{};
  const auto found = std::ranges::lower_bound(shown.periods, label, {}, &series::Period::label);
  return found != shown.periods.end() && found->label == label ? *found : kEmpty;
}

std::string Survey::on_line(const Listed& listed) const {
  return listed.text(numbering) + " (line " + std::to_string(listed.line) + ")";
}

}  // namespace ticketd::cli
