// series check: compares registers with the application's list.
#include <optional>
#include <ranges>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "cli/series/commands_series.h"
#include "cli/series/comparison.h"
#include "cli/series/json_report.h"
#include "cli/series/register_reader.h"
#include "cli/series/skipped_lines.h"
#include "server/run.h"

namespace ticketd::cli {
namespace {

/// Finds imported documents that may have been deleted. An application need not store the imports
/// of a period, but if it lists one of them, it should list all that are not void.
class MissingImports {
 public:
  /// Call this with each line of the register, before the other functions.
  void observe(const series::Document& document, bool is_listed) {
    if (!document.is_imported || document.reference.empty()) return;
    if (is_listed) {
      listed_periods_.insert(document.period);
    } else if (document.state == series::State::kIssued) {
      incomplete_periods_.insert(document.period);
    }
  }

  bool exist() const {
    return std::ranges::any_of(listed_periods_, [this](const std::string& period) {
      return incomplete_periods_.contains(period);
    });
  }
  bool include(const series::Document& document, bool is_listed) const {
    return !is_listed && document.is_imported && document.state == series::State::kIssued &&
           listed_periods_.contains(document.period);
  }

 private:
  std::set<std::string> listed_periods_, incomplete_periods_;
};

/// Collects the differences of one or more series.
class SeriesCheck {
 public:
  SeriesCheck(const SeriesCommand& command, SeriesClient& client)
      : command_(command), client_(client) {}

  /// Returns the text for standard output.
  Result<std::string> run() {
    const auto summaries = client_.summaries(command_.name);
    if (!summaries) return summaries.error();
    rules_.add(*summaries);
    rules_.now_s = client_.now_s();
    const Result<DocumentList> list = read_documents(command_.files, rules_);
    if (!list) return list.error();
    SkippedLines skipped(list->skipped);
    std::uint64_t done = 0;
    std::optional<Progress> progress(std::in_place);
    const auto names = std::views::keys(list->series);
    const auto compare_some = [&](const std::vector<series::Outcome>& some) {
      RegisterReader reader(client_, some, rules_.period);
      for (const series::Outcome& shown : some) {
        const SeriesList& listed = list->series.at(shown.series.front().name);
        if (Status one = compare(shown, reader, listed, skipped); !one) return one;
        progress->show("compared", ++done, list->series.size(), "series");
      }
      return Status();
    };
    const Status compared = show_each(client_, {names.begin(), names.end()}, compare_some);
    progress.reset();  // clears its line
    if (!compared) return Error{"the check is incomplete: " + compared.error().message};
    note_unlisted(*list);
    skipped.print();
    if (has_differences() && list->may_be_old_export) print_note(kAdviceForOldExport);
    if (command_.json) {
      for (const SkippedLine* line : skipped.notable()) json_.add_skipped(*line);
    }
    json_.ending = JsonReport::Ending::kDone;
    json_.counts = {{"register", registered_},           {"list", listed_},
                    {"not_compared", from_before_},      {"ignored", ignored_},
                    {"unlisted_voids", unlisted_voids_}, {"unlisted_imports", unlisted_imports_}};
    return report();
  }
  bool has_differences() const { return found_ > 0; }
  const JsonReport& json() const { return json_; }

 private:
  Status compare(const series::Outcome& shown, RegisterReader& reader, const SeriesList& list,
                 SkippedLines& skipped) {
    const std::string& name = shown.series.front().name;
    if (list.bad_details && uses_details(shown)) return *list.bad_details;
    const series::Numbering& numbering = rules_.numberings.at(name);
    const std::string prefix = rules_.is_for_all ? escaped(name) + ": " : "";
    if (began_s_ == 0) began_s_ = shown.now_s;
    std::set<std::string> late;
    const auto report = [&](const Difference& found) {
      if (is_late_cancellation(found, shown)) {
        late.insert(found.document->text);
        return;
      }
      const bool is_ignored = is_too_recent(found);
      ++(is_ignored ? ignored_ : found_);
      if (is_ignored) return;
      if (command_.json) return json_.add_difference(name, found, numbering);
      lines_ += prefix + found.text(numbering) + "\n";
    };
    RegisterComparison comparison(list.documents, numbering, report);
    MissingImports imports;
    Status read = reader.read(shown, [&](const auto& page) {
      now_s_ = page.now_s;
      for (const series::Document& document : page.documents) {
        imports.observe(document, comparison.add(document));
        skipped.observe(name, document);
        registered_ += document.state < series::State::kBefore ? 1 : 0;
      }
      return Status();
    });
    if (!read) return read;
    comparison.finish();
    if (imports.exist()) {
      // Keeping the unlisted imports of the first pass could take the memory of a whole register.
      RegisterComparison again(list.documents, numbering, [](const Difference&) {});
      read = RegisterReader(client_, {&shown, 1}, rules_.period).read(shown, [&](const auto& page) {
        for (const series::Document& document : page.documents) {
          if (imports.include(document, again.add(document)))
            report({Difference::Kind::kMissingImport, nullptr, &document});
        }
        return Status();
      });
      if (!read) return read;
      print_note(prefix + "list all imported documents of a period, or none of them");
    }
    if (!late.empty()) print_note(prefix + late_cancellations_text(late));
    listed_ += list.documents.size();
    from_before_ += comparison.from_before();
    unlisted_voids_ += comparison.unlisted_voids();
    unlisted_imports_ += comparison.unlisted_imports();
    return {};
  }

  void note_unlisted(const DocumentList& list) const {
    if (!list.has_states && unlisted_voids_ > 0) {
      print_note(
          formatted("void numbers that the list lacks: {}. After a recovery, `resume` needs "
                    "canceled documents too: export them with the columns state and reason",
                    unlisted_voids_));
    }
    if (unlisted_imports_ > 0)
      print_note(formatted("imported documents that are not in the list: {}", unlisted_imports_));
  }

  std::string report() const {
    std::string text = lines_ + count_line("numbers in the register", registered_) +
                       count_line("numbers in the list", listed_);
    if (from_before_ > 0) {
      text += count_line("not compared, because they are from before ticketd", from_before_);
    }
    if (ignored_ > 0) {
      text += count_line("ignored, because they are from the last " + span(ignored_s_), ignored_);
    }
    return text + count_line("differences", found_);
  }

  /// Returns true if the application may not have caught up with the register when it wrote the
  /// list. A time far in the future comes from a wrong clock, and proves nothing.
  bool is_too_recent(const Difference& difference) const {
    const bool is_take = difference.kind == Difference::Kind::kUnused;
    if (ignored_s_ == 0 || (!is_take && difference.kind != Difference::Kind::kVoidButUsed)) {
      return false;
    }
    const series::Document& document = *difference.document;
    const std::uint64_t time_s = is_take ? document.recorded.time_s : document.voided.time_s;
    return time_s + ignored_s_ >= began_s_ && time_s <= now_s_ + ignored_s_;
  }

  const SeriesCommand& command_;
  SeriesClient& client_;
  ListRules rules_{
      .is_for_all = command_.name.empty(), .period = command_.period, .options = command_.list};
  const std::uint64_t ignored_s_ = static_cast<std::uint64_t>(command_.ignore_last.count());
  /// The leader's clock at the first request, and at the last page.
  std::uint64_t began_s_ = 0;
  std::uint64_t now_s_ = 0;
  std::uint64_t registered_ = 0, listed_ = 0, from_before_ = 0;
  std::uint64_t unlisted_voids_ = 0, unlisted_imports_ = 0;
  std::uint64_t found_ = 0, ignored_ = 0;
  std::string lines_;
  JsonReport json_;
};

}  // namespace

int check_series(const SeriesCommand& command, SeriesClient& client) {
  SeriesCheck check(command, client);
  const Result<std::string> text = check.run();
  const int printed = command.json ? check.json().finish(text)
                      : text       ? print(*text)
                                   : fail(text.error());
  return check.has_differences() ? server::kExitError : printed;
}

}  // namespace ticketd::cli
