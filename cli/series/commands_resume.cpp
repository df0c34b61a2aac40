// series resume: brings back the numbers that a recovery has lost, and ends the pause.
#include <algorithm>
#include <map>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "base/escaped.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "cli/series/commands_series.h"
#include "cli/series/comparison.h"
#include "http/routes/series_formats.h"
#include "net/wire/wire.h"
#include "services/series/words.h"

namespace ticketd::cli {
namespace {

/// Maximum number of contradictions or series in a message.
constexpr std::size_t kNamedMax = 20;
/// Maximum number of references in one request.
constexpr std::size_t kBatchMax = 400;
static_assert((kBatchMax + 2) * (series::kTextBytesMax + 16) < net::kClientBytesMax);
/// Many lost numbers suggest a typing error or a partial list, so the user must confirm them: if
/// there are more than kLostUnaskedMax, or more than the added ones plus kLostMargin.
constexpr std::uint64_t kLostUnaskedMax = 1'000;
constexpr std::uint64_t kLostMargin = 20;
/// Each lost number takes a line of the register, so more are refused.
constexpr std::uint64_t kLostMax = 1'000'000;

/// What `resume` will do. It is complete before anything is changed.
class ResumePlan {
 public:
  ResumePlan(const series::Outcome& shown, SeriesClient& client)
      : shown_(shown),
        summary_(shown.series.front()),
        format_(series::Format::parse(summary_.definition.format).value()),
        client_(client) {}

  /// Fails if the list contradicts the register or itself. `list` must outlive this object.
  Status make(const std::vector<Listed>& list) {
    RegisterComparison comparison(list, summary_.definition.start,
                                  [this](const Difference& difference) { note(difference); });
    for (const series::Period& period : shown_.periods) next_[period.label] = period.last + 1;
    Status read = client_.for_register(shown_, "", [&](const series::Outcome& page) {
      for (const series::Document& document : page.documents) {
        if (document.state == series::State::kIssued) unlisted_last_.erase(document.period);
        comparison.add(document);
        std::uint64_t& next = next_[document.period];
        next = std::max(next, *document.number + 1);
      }
      return Status();
    });
    comparison.finish();
    for (const Listed* added : additions_) unlisted_last_.erase(added->place.period);
    is_empty_ = list.empty();
    if (read) read = check_references();
    if (!read || contradictions_ == 0) return read;
    return Error{"the list has contradictions (" + std::to_string(contradictions_) + "):" + named_};
  }

  std::string text() const {
    std::string text;
    std::map<std::string, std::uint64_t> next = next_;
    for (const Listed* added : additions_) {
      next[added->place.period] = std::max(next[added->place.period], added->place.number + 1);
    }
    for (const auto& [period, number] : next) {
      if (number == first_free(period) && period != summary_.last_period) continue;
      text += "last number: " + format_.text(period, number - 1) + "\n";
    }
    return "numbers added from the list: " + std::to_string(references_.size()) +
           "\nnumbers recorded as lost: " + std::to_string(lost_) + "\n" + text;
  }

  /// Returns the reason to ask for confirmation, or an empty string.
  std::string doubt() const {
    if (lost_ > std::min<std::uint64_t>(kLostUnaskedMax, references_.size() + kLostMargin)) {
      return std::to_string(lost_) +
             " numbers would be recorded as lost, which cannot be undone. " +
             "Check that the list is complete, and that its highest numbers are right.";
    }
    if (!summary_.is_paused) {
      const auto extends = [this](const Listed* added) {
        return added->place.number >= first_free(added->place.period);
      };
      return std::ranges::none_of(additions_, extends)
                 ? ""
                 : "The series is not paused, but the list has numbers that it has not issued.";
    }
    if (!is_empty_ && unlisted_last_.empty()) return "";
    return (is_empty_ ? "The list is empty"
                      : "The list does not even have " + unlisted_last_.rbegin()->second) +
           ", so it may be outdated or incomplete. If later numbers were issued, they would be "
           "issued again.";
  }

  /// Number of differences that do not keep the series from continuing.
  std::uint64_t other_differences() const { return other_differences_; }

  /// Adds the numbers in batches. Each leaves the register without a hole.
  Status carry_out() {
    Progress progress;
    std::uint64_t done = 0;
    series::Add add{summary_.name, "", {}};
    const auto send = [&]() -> Status {
      if (add.numbers.empty()) return {};
      if (const auto added = client_.ask(add); !added) return added.error();
      done += std::exchange(add.numbers, {}).size();
      progress.show("added", done, references_.size() + lost_, "numbers");
      return {};
    };
    std::uint64_t next = 0;
    for (const Listed* listed : additions_) {
      const auto& [period, number] = listed->place;
      if (listed == additions_.front() || period != add.period) {
        if (Status sent = send(); !sent) return sent;
        add.period = period;
        next = first_free(period);
      }
      // A number below `next` replaces one that an earlier run has recorded as lost.
      for (std::uint64_t each = std::min(next, number); each <= number; ++each) {
        add.numbers.push_back({each, each == number ? listed->reference : ""});
        if (add.numbers.size() < kBatchMax) continue;
        if (Status sent = send(); !sent) return sent;
      }
      next = std::max(next, number + 1);
    }
    return send();
  }

 private:
  std::uint64_t first_free(const std::string& period) const {
    const auto known = next_.find(period);
    return known == next_.end() ? summary_.definition.start : known->second;
  }

  std::string on_line(const Listed& listed) const {
    return format_.text(listed.place.period, listed.place.number) + " (line " +
           std::to_string(listed.line) + ")";
  }

  void contradict(const std::string& text) {
    if (++contradictions_ <= kNamedMax) named_ += "\n  " + text;
  }

  void note(const Difference& difference) {
    if (difference.kind == Difference::Kind::kUnknown) return add(*difference.listed);
    if (difference.kind == Difference::Kind::kOtherReference) {
      return contradict(difference.text(format_));
    }
    ++other_differences_;
    if (difference.kind != Difference::Kind::kUnused) return;
    unlisted_last_[difference.document->period] = difference.document->text;
  }

  void add(const Listed& listed) {
    const auto& [period, number] = listed.place;
    if (number < summary_.definition.start) {
      return contradict(on_line(listed) + " is below the start of the series");
    }
    const Listed* previous = additions_.empty() ? nullptr : additions_.back();
    if (previous != nullptr && previous->place == listed.place) {
      if (!previous->reference.empty()) {
        return contradict(on_line(listed) + " has another reference on line " +
                          std::to_string(previous->line));
      }
      // A line without a reference sorts first, and has counted the number as lost.
      additions_.pop_back();
      --lost_;
    } else {
      const bool follows = previous != nullptr && previous->place.period == period;
      const std::uint64_t next =
          std::max(first_free(period), follows ? previous->place.number + 1 : 0);
      const std::uint64_t skipped = number - std::min(number, next);
      if (skipped > 0 && lost_ + skipped > kLostMax) {
        return contradict(on_line(listed) + " would leave more than " + std::to_string(kLostMax) +
                          " numbers lost. If another system issued them, first run " +
                          series::command_for("continue", summary_.name, " LAST"));
      }
      lost_ += skipped;
    }
    additions_.push_back(&listed);
    if (listed.reference.empty()) {
      ++lost_;
    } else if (const auto [other, is_new] = references_.emplace(listed.reference, &listed);
               !is_new) {
      contradict(series::in_single_quotes(listed.reference) + " has both " +
                 on_line(*other->second) + " and " + on_line(listed));
    }
  }

  /// Finds new references that already have a different number, or are void.
  Status check_references() {
    series::Find find{summary_.name, {}};
    for (const Listed* listed : additions_) {
      if (!listed->reference.empty()) find.references.push_back(listed->reference);
      if (find.references.size() < kBatchMax && listed != additions_.back()) continue;
      const Result<series::Outcome> found = client_.ask(find);
      if (!found) return found.error();
      for (const series::Document& known : found->documents) {
        contradict(series::in_single_quotes(known.reference) + " has " +
                   on_line(*references_.at(known.reference)) + ", but in the register it " +
                   (known.number ? "has " + known.text : "is void"));
      }
      find.references.clear();
    }
    return {};
  }

  const series::Outcome& shown_;
  const series::Summary& summary_;
  const series::Format format_;
  SeriesClient& client_;
  /// The first number that the register lacks, for each period that it has.
  std::map<std::string, std::uint64_t> next_;
  /// In the order of the register.
  std::vector<const Listed*> additions_;
  std::unordered_map<std::string_view, const Listed*> references_;
  std::uint64_t lost_ = 0;
  std::uint64_t other_differences_ = 0;
  /// For each period whose list ends before its register: the text of its last issued number.
  std::map<std::string, std::string> unlisted_last_;
  bool is_empty_ = false;
  std::uint64_t contradictions_ = 0;
  std::string named_;
};

int fail_unchanged(const Error& error) { return fail("nothing was changed: " + error.message); }

}  // namespace

int resume_series(const SeriesCommand& command, SeriesClient& client) {
  const std::string& name = std::get<series::Resume>(command.request).series;
  const Result<series::Outcome> shown = client.show(name);
  if (!shown) return fail_unchanged(shown.error());
  const auto list = read_documents(
      command.file, {.definition = shown->series.front().definition, .must_be_complete = true});
  if (!list) return fail_unchanged(list.error());
  ResumePlan plan(*shown, client);
  if (Status made = plan.make(*list); !made) return fail_unchanged(made.error());
  if (plan.other_differences() > 0) {
    print_note(
        "numbers that are issued but unused, or void but used: " +
        std::to_string(plan.other_differences()) + ". To see them, run " +
        series::command_for("check", name, " " + shell_quoted(command.file) + " --ignore-last 0"));
  }
  const std::string doubt = plan.doubt();
  if (!doubt.empty()) print_note(doubt);
  if (command.dry_run) return print("dry run, nothing was changed\n" + plan.text());
  if (Status agreed = ask_to_go_ahead(command.yes || doubt.empty()); !agreed) {
    return fail(agreed.error());
  }
  Status done = plan.carry_out();
  if (done) {
    const Result<series::Outcome> resumed = client.ask(command.request);
    if (!resumed) done = resumed.error();
  }
  if (!done) {
    return fail("the series is not resumed: " + done.error().message +
                ". When that is solved, the same command continues");
  }
  return print(plan.text() + escaped(name) + " issues numbers again\n");
}

int resume_all_series(const SeriesCommand& command, SeriesClient& client) {
  std::size_t paused = 0;
  std::string lines;
  const Status listed = client.for_all_series([&](const series::Outcome& page) {
    for (const series::Summary& each : page.series) {
      if (each.is_paused && ++paused <= kNamedMax) lines += "  " + http::line_for(each);
    }
    return Status();
  });
  if (!listed) return fail_unchanged(listed.error());
  if (paused > 0) {
    print_note("These series (" + std::to_string(paused) + ") were not resumed with a list:\n" +
               lines + "If they have issued later numbers, they would issue them again.");
  }
  if (command.dry_run) return print("dry run, nothing was changed\n");
  if (Status agreed = ask_to_go_ahead(command.yes || paused == 0); !agreed) {
    return fail(agreed.error());
  }
  const Result<series::Outcome> resumed = client.ask(command.request);
  return resumed ? print("no series is paused\n") : fail(resumed.error());
}

std::string series_preview(const replica::RecoveryPlan& plan) {
  if (plan.log_format() != plan.members.log_format()) {
    return "Warning: --forward 0 activates log format " + std::to_string(plan.log_format()) +
           ", so nodes with an earlier release cannot join.\nTo keep the old format, give "
           "--forward 1 or more.\n";
  }
  const auto is_series = [](const services::Record& record) {
    return record.key.front() == series::kSeriesTag;
  };
  if (std::ranges::none_of(plan.records, is_series)) return "";
  return "Series do not move. They are paused until you resume them with your application's "
         "lists.\n"
         "Data with higher numbers does not add to their registers: if you can, continue from "
         "it.\n";
}

std::string how_to_resume(const replica::RecoveryPlan& plan, const SuggestedCommands& commands) {
  std::string lines;
  std::size_t known = 0;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag || ++known > kNamedMax) continue;
    const std::string name = shell_quoted(escaped(record.key.substr(1)));
    lines += "  " + commands.with_options("ticketd series resume " + name + " FILE") + "\n";
  }
  if (known > kNamedMax) lines += "  ... and " + std::to_string(known - kNamedMax) + " more\n";
  const std::string all = commands.with_options("ticketd series resume --all");
  if (known == 0) {
    const bool is_old = plan.log_format() < series::kFirstLogFormat;
    return "Series are paused, although this data has none." +
           (is_old ? " They need `" + commands.with_options("ticketd upgrade") + "` first." : "") +
           "\nIf you had some, declare them again "
           "once the cluster runs, and run\n`" +
           commands.with_options("ticketd series resume NAME FILE") + "` for each.\nThen run `" +
           all + "`, so that new series can issue numbers.\n";
  }
  return "All series are paused, so that none skips or repeats a number. Once the cluster runs,\n"
         "export the references and numbers of each from your application to a FILE, and run:\n" +
         lines +
         "Series, voids and other changes that are newer than this data are lost: repeat them,\n"
         "and resume those series too. Then end the pause:\n  " +
         all + "\n";
}

}  // namespace ticketd::cli
