// series check: compares registers with the application's list.
#include <algorithm>
#include <variant>

#include "base/text/escaped.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "cli/series/commands_series.h"
#include "cli/series/comparison.h"
#include "server/run.h"

namespace ticketd::cli {
namespace {

/// Collects the differences of one or more series.
class SeriesCheck {
 public:
  SeriesCheck(const SeriesCommand& command, const ListRules& rules, SeriesClient& client)
      : rules_(rules),
        client_(client),
        ignored_s_(static_cast<std::uint64_t>(command.ignore_last.count())) {}

  Status compare(const std::string& name, const SeriesList& list) {
    const Result<series::Outcome> shown = client_.show(name);
    if (!shown) return shown.error();
    if (list.bad_details && uses_details(*shown)) return *list.bad_details;
    const series::Numbering& numbering = rules_.numberings.at(name);
    const std::string prefix = rules_.is_for_all ? escaped(name) + ": " : "";
    if (began_s_ == 0) began_s_ = shown->now_s;
    RegisterComparison comparison(list.documents, numbering, [&](const Difference& found) {
      const bool is_ignored = is_too_recent(found);
      ++(is_ignored ? ignored_ : found_);
      if (!is_ignored) lines_ += prefix + found.text(numbering) + "\n";
    });
    Status read = client_.for_register(*shown, rules_.period, [&](const auto& page) {
      now_s_ = page.now_s;
      for (const series::Document& document : page.documents) {
        comparison.add(document);
        registered_ += document.state < series::State::kBefore ? 1 : 0;
      }
      return Status();
    });
    if (!read) return read;
    comparison.finish();
    listed_ += list.documents.size();
    from_before_ += comparison.from_before();
    unlisted_voids_ += comparison.unlisted_voids();
    return {};
  }

  std::string report() const {
    std::string text = lines_ + "numbers in the register: " + std::to_string(registered_) +
                       "\nnumbers in the list: " + std::to_string(listed_) + "\n";
    if (from_before_ > 0) {
      text +=
          "not compared, because they are from before ticketd: " + std::to_string(from_before_) +
          "\n";
    }
    if (ignored_ > 0) {
      text += "ignored, because they are from the last " + span(ignored_s_) + ": " +
              std::to_string(ignored_) + "\n";
    }
    return text + "differences: " + std::to_string(found_) + "\n";
  }
  bool has_differences() const { return found_ > 0; }
  std::uint64_t unlisted_voids() const { return unlisted_voids_; }

 private:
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

  const ListRules& rules_;
  SeriesClient& client_;
  const std::uint64_t ignored_s_;
  /// The leader's clock at the first request, and at the last page.
  std::uint64_t began_s_ = 0;
  std::uint64_t now_s_ = 0;
  std::uint64_t registered_ = 0, listed_ = 0, from_before_ = 0, unlisted_voids_ = 0;
  std::uint64_t found_ = 0, ignored_ = 0;
  std::string lines_;
};

}  // namespace

int check_series(const SeriesCommand& command, SeriesClient& client) {
  const auto* one = std::get_if<series::Numbers>(&command.request);
  const auto summaries = client.summaries(one != nullptr ? one->series : "");
  if (!summaries) return fail(summaries.error());
  ListRules rules{.is_for_all = one == nullptr, .period = one != nullptr ? one->period : ""};
  rules.add(*summaries);
  const Result<DocumentList> list = read_documents(command.file, rules);
  if (!list) return fail(list.error());
  SeriesCheck check(command, rules, client);
  {
    Progress progress;
    std::uint64_t done = 0;
    for (const auto& [name, of_series] : list->series) {
      const Status compared = check.compare(name, of_series);
      if (!compared) return fail("the check is incomplete: " + compared.error().message);
      progress.show("compared", ++done, list->series.size(), "series");
    }
  }
  if (!list->has_states && check.unlisted_voids() > 0) {
    print_note("void numbers that the list lacks: " + std::to_string(check.unlisted_voids()) +
               ". After a recovery, `resume` needs canceled documents too: export them with the "
               "columns state and reason");
  }
  const int printed = print(check.report());
  return check.has_differences() ? server::kExitError : printed;
}

}  // namespace ticketd::cli
