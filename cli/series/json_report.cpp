#include "cli/series/json_report.h"

#include "cli/console.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

const char* json_name(Difference::Kind kind) {
  using enum Difference::Kind;
  switch (kind) {
    case kUnused:
      return "issued-but-unused";
    case kMissingImport:
      return "imported-but-missing";
    case kUnknown:
      return "used-but-unknown";
    case kOtherReference:
      return "used-for-another-reference";
    case kVoidButUsed:
      return "void-but-used";
    case kVoidOnlyInList:
      return "void-only-in-list";
    case kListedTwice:
      return "listed-twice";
    case kChanged:
      break;
  }
  return "changed";
}

const char* json_name(JsonReport::Ending ending) {
  using enum JsonReport::Ending;
  switch (ending) {
    case kFailed:
      return "failed";
    case kContradicted:
      return "contradicted";
    case kUnconfirmed:
      return "unconfirmed";
    case kDryRun:
      return "dry-run";
    case kIncomplete:
      return "incomplete";
    case kDone:
      break;
  }
  return "done";
}

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json listed_json(const Listed* listed, const series::Numbering& numbering) {
  if (listed == nullptr) return nullptr;
  Json json{{"line", listed->line},
            {"number", std::to_string(listed->place.number)},
            {"text", listed->text(numbering)},
            {"period", text_or_null(listed->place.period)},
            {"reference", text_or_null(listed->reference)},
            {"state", series::word_for(listed->state)}};
  if (!listed->file.empty()) json.add("file", listed->file);
  if (listed->date && listed->date->is_set()) json.add("date", listed->date->text());
  if (!listed->fingerprint.value_or("").empty()) json.add("fingerprint", listed->fingerprint);
  return json;
}

Json objection_json(const std::string& name, const Objection& objection) {
  Json json{{"kind", objection.kind},
            {"series", text_or_null(name)},
            {"line", objection.line},
            {"message", objection.text}};
  if (!objection.file.empty()) json.add("file", objection.file);
  return json;
}

}  // namespace

void JsonReport::add_difference(const std::string& name, const Difference& difference,
                                const series::Numbering& numbering) {
  const series::Document* document = difference.document;
  Json json{{"kind", json_name(difference.kind)},
            {"series", name},
            {"list", listed_json(difference.listed, numbering)},
            {"register", document != nullptr ? series::json_for(*document) : Json()}};
  if (difference.twin != nullptr) json.add("twin", listed_json(difference.twin, numbering));
  differences_.push_back(json);
}

void JsonReport::add_plan(const Survey& survey, const Plan& plan) {
  const std::string& name = survey.summary().name;
  for (const Objection& each : plan.contradictions)
    contradictions_.push_back(objection_json(name, each));
  if (plan.contradiction_count > 0) return;
  has_changes = has_changes || !plan.additions.empty() || !plan.continuations.empty() ||
                plan.void_count() > 0 || !survey.completions.empty();
  Json periods = Json::array();
  for (const auto& [period, text] : last_numbers(survey, plan)) {
    periods.push_back({{"period", text_or_null(period)}, {"last_text", text}});
  }
  plans_.push_back({{"series", name},
                    {"documents", plan.documents},
                    {"voids", plan.void_count()},
                    {"skipped", plan.skipped},
                    {"periods", periods},
                    {"ignores_details", plan.bad_details.has_value()}});
}

void JsonReport::add_doubt(const std::string& name, const Objection& doubt) {
  doubts_.push_back(objection_json(name, doubt));
}

void JsonReport::add_skipped(const SkippedLine& line) {
  skipped_.push_back(
      {{"kind", line.kind}, {"file", line.file}, {"line", line.line}, {"message", line.text}});
}

int JsonReport::finish(const Result<std::string>& result) const {
  const Json changed =
      ending == Ending::kIncomplete ? Json() : Json(ending == Ending::kDone && has_changes);
  const Json head{{"outcome", json_name(ending)},
                  {"changed", changed},
                  {"error", result ? Json() : Json(result.error().message)},
                  {"counts", counts},
                  {"plans", plans_},
                  {"doubts", doubts_}};
  // The other arrays may have millions of elements, so they are printed without a copy.
  const std::string_view parts[] = {std::string_view(head.text()).substr(0, head.text().size() - 1),
                                    ",\"contradictions\":",
                                    contradictions_.text(),
                                    ",\"differences\":",
                                    differences_.text(),
                                    ",\"skipped_lines\":",
                                    skipped_.text()};
  for (const std::string_view part : parts) {
    if (const Status printed = print_result(part); !printed) return fail(printed.error());
  }
  const int code = print("}\n");
  return result ? code : fail(result.error());
}

}  // namespace ticketd::cli
