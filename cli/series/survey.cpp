#include "cli/series/survey.h"

#include <algorithm>

namespace ticketd::cli {
namespace {

/// Sees the dates of new and of registered documents, in the order of their numbers.
class Chronology {
 public:
  explicit Chronology(std::optional<Listed>& out_of_order) : out_of_order_(out_of_order) {}

  void add_new(const Listed& listed) {
    const series::Date date =
        listed.date.value_or(series::Date{}).completed_by(listed.imprint.date);
    if (!date.is_complete()) return;
    enter(listed.place.period);
    if (date < latest_ && !out_of_order_) out_of_order_ = listed;
    latest_ = std::max(latest_, date);
    newest_ = listed;
    newest_->date = date;
  }

  void add_registered(const series::Document& document) {
    if (!document.date.is_set()) return;
    enter(document.period);
    if (newest_ && document.date < newest_->date && !out_of_order_) out_of_order_ = newest_;
    latest_ = std::max(latest_, document.date);
  }

 private:
  void enter(const std::string& period) {
    if (std::exchange(period_, period) == period) return;
    latest_ = {};
    newest_.reset();
  }

  std::optional<Listed>& out_of_order_;
  std::string period_;
  series::Date latest_;
  std::optional<Listed> newest_;
};

}  // namespace

Status compare(Survey& survey, series::Source source, const RegisterScan& scan,
               const RegisterComparison::Report& observe) {
  survey.source = source;
  for (const series::Period& period : survey.shown.periods) survey.last[period.label] = period.last;
  Chronology chronology(survey.out_of_order);
  RegisterComparison comparison(survey.list.documents, survey.numbering,
                                [&](const Difference& found) {
                                  if (found.kind == Difference::Kind::kUnknown)
                                    chronology.add_new(*found.listed);
                                  const bool is_late = is_late_cancellation(found, survey.shown);
                                  if (!is_late || found.kind == Difference::Kind::kVoidOnlyInList)
                                    survey.note(found);
                                  if (observe && !is_late) observe(found);
                                });
  if (source == series::Source::kImport) {
    comparison.prepare_import([&](const Difference& match) {
      if (!match.document->date.is_set()) chronology.add_new(*match.listed);
      survey.note_match(match);
    });
  }
  Status read = scan([&](const series::Document& document) {
    if (document.state == series::State::kIssued && !document.is_imported)
      survey.unused_last.erase(document.period);
    const bool is_before = document.state == series::State::kBefore;
    survey.first_line.try_emplace(document.period, *document.number + (is_before ? 1 : 0));
    // An import fills in the numbers from before ticketd, so they count as missing.
    if (source != series::Source::kImport || !is_before) comparison.add(document);
    chronology.add_registered(document);
    std::uint64_t& last = survey.last[document.period];
    last = std::max(last, *document.number);
  });
  if (!read) return read;
  comparison.finish();
  survey.not_compared = comparison.from_before();
  survey.unlisted_voids = comparison.unlisted_voids();
  survey.unlisted_imports = comparison.unlisted_imports();
  return {};
}

void Survey::note(const Difference& difference) {
  using enum Difference::Kind;
  const auto& [kind, listed, document, twin, position] = difference;
  switch (kind) {
    case kUnknown:
      return mismatches.push_back({kind, position});
    case kOtherReference:
    case kVoidOnlyInList:
      return mismatches.push_back({kind, position, document->reference, document->date});
    case kListedTwice:
      if (listed->reference == twin->reference && listed->state != twin->state) {
        return mismatches.push_back({kind, position});
      }
      if (++listed_twice.count == 1) listed_twice.first = on_line(*listed);
      return;
    case kChanged:
      if (++changed.count == 1) changed.first = difference.text(numbering);
      return;
    case kMissingImport:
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
      all.push_back(reference_for(list.documents[each.position]));
  }
  std::erase(all, "");
  return all;
}

void Survey::note_match(const Difference& match) {
  const Listed& listed = *match.listed;
  const series::Document& document = *match.document;
  const series::Date date =
      document.date.is_set() ? document.date : listed.date.value_or(document.date);
  const bool has_more = date != document.date ||
                        (document.fingerprint.empty() && !listed.fingerprint.value_or("").empty());
  const bool can_add = has_more && document.is_imported &&
                       !is_sealed(shown, document.period, date) &&
                       listed.text(numbering) == document.text;
  if (can_add) completions.push_back({match.kind, match.position, document.reference});
  const bool has_other_reference =
      !listed.reference.empty() && listed.reference != document.reference;
  if ((has_more != can_add || has_other_reference) && ++not_added.count == 1)
    not_added.first = on_line(listed);
}

std::string Survey::reference_for(const Listed& listed) const {
  return source == series::Source::kImport && listed.is_document() ? listed.name(numbering)
                                                                   : listed.reference;
}

std::string Survey::on_line(const Listed& listed) const {
  return listed.text(numbering) + " (" + listed.where() + ")";
}

}  // namespace ticketd::cli
