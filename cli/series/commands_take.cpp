// series take --file: numbers all references of a file.
#include <unistd.h>

#include <optional>
#include <utility>
#include <variant>

#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/lists/document_list.h"
#include "cli/lists/take_file.h"
#include "cli/options/values.h"
#include "cli/progress.h"
#include "cli/series/commands_series.h"
#include "services/series/records.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Sends the batches of a file one after the other, and prints the numbers of each.
class FileTaker {
 public:
  FileTaker(const SeriesCommand& command, SeriesClient& client, const TakeFile& file,
            const std::string& highest)
      : command_(command),
        client_(client),
        file_(file),
        highest_(highest),
        is_highest_reached_(highest.empty()) {}

  int run() {
    const Status taken = take_all();
    if (!taken && done_ == 0) return fail(taken.error());
    // The output is well-formed even if it lacks the later batches.
    const int printed = print((done_ == 0 ? opening() : "") + (command_.json ? "\n]}\n" : ""));
    return taken ? printed : fail(taken.error().message + "\n" + what_was_taken());
  }

 private:
  Status take_all() {
    // The line of progress would garble numbers that are printed to the same terminal.
    std::optional<Progress> progress;
    if (::isatty(STDOUT_FILENO) == 0) progress.emplace();
    for (const series::TakeList& batch : file_.batches) {
      const Result<series::Outcome> outcome =
          client_.ask_for_verdict(series::TakeMany{command_.name, batch, "", highest_});
      if (!outcome) return outcome.error();
      if (outcome->is_refused()) return refusal_of(*outcome, batch.size());
      const std::vector<std::string> texts = series::texts_of(*outcome);
      remember_newest(*outcome, texts);
      if (Status printed = print_numbers(batch, texts); !printed) return printed;
      if (progress) progress->show("took", done_, file_.lines.size(), "numbers");
    }
    return {};
  }

  /// The series checks `highest` only for a new reference, so the user's value stays until then.
  void remember_newest(const series::Outcome& outcome, const std::vector<std::string>& texts) {
    std::size_t end = 0, newest = texts.size() - 1;
    for (const series::NumberRun& run : outcome.runs) {
      end += run.count;
      if (!run.is_new) continue;
      newest = end - 1;
      is_highest_reached_ = true;
    }
    if (is_highest_reached_) highest_ = texts[newest];
  }

  Status print_numbers(const series::TakeList& batch, const std::vector<std::string>& texts) {
    const std::vector<series::PackedTake> takes = batch.read();
    std::string out = done_ == 0 ? opening() : "";
    for (std::size_t i = 0; i < takes.size(); ++i, ++done_) {
      const std::string reference = series::unpacked(takes[i].reference);
      if (command_.json) {
        out += done_ == 0 ? "\n" : ",\n";
        out += Json{{"reference", reference}, {"text", texts[i]}}.text();
      } else {
        out += csv_line(reference, texts[i]);
      }
    }
    return print_result(out);
  }

  std::string opening() const {
    return command_.json ? R"({"numbers":[)" : csv_line("reference", "number");
  }

  std::string csv_line(std::string_view reference, std::string_view number) const {
    return series::csv_row({reference, number}, command_.csv_separator.value_or(',')) + "\n";
  }

  /// Names the line of the file in place of the position in the batch.
  Error refusal_of(const series::Outcome& outcome, std::size_t takes) const {
    const auto index = parse_number(outcome.detail("index").value_or(""), 0, takes - 1);
    const std::size_t rest = outcome.message.find(" (");
    if (!index || rest == std::string::npos) return {outcome.message};
    const std::string nothing =
        done_ == 0 ? outcome.message.substr(0, outcome.message.find(" was")) : "nothing more";
    return {formatted("{} was taken, because of line {}{}", nothing, file_.lines[done_ + *index],
                      outcome.message.substr(rest))};
  }

  std::string what_was_taken() const {
    return formatted(
        "The references up to line {} have their numbers ({} of {}). Remove the cause and run the "
        "same command again: they keep these numbers.",
        file_.lines[done_ - 1], series::grouped(done_), series::grouped(file_.lines.size()));
  }

  const SeriesCommand& command_;
  SeriesClient& client_;
  const TakeFile& file_;
  std::string highest_;
  bool is_highest_reached_;
  /// Number of takes that have their numbers.
  std::size_t done_ = 0;
};

/// Asks for the leader's clock only if a date has several meanings. Without the permission `read`,
/// all of them stay possible.
DateTest test_of_dates(const std::string& name, const SeriesClient& client) {
  std::optional<Result<series::Outcome>> shown;
  return [name, client = client, shown](series::Date date) mutable {
    if (!shown) shown.emplace(client.ask(series::Show{name, "", 1}));
    const Result<series::Outcome>& outcome = *shown;
    return !outcome || !is_far_ahead(date, outcome->now_s);
  };
}

Result<TakeFile> read_takes(const SeriesCommand& command, const series::Take& defaults,
                            const DateTest& is_allowed) {
  const Result<std::string> saved = read_input(command.files.front(), kDocumentListBytesMax);
  if (!saved) return saved.error();
  Result<TakeFile> file = parse_takes(*saved, command.list, defaults, is_allowed);
  const std::string in_file = "'" + command.files.front() + "': ";
  if (!file) return Error{in_file + file.error().message};
  for (const std::string& note : file->notes) print_note(in_file + note);
  return file;
}

}  // namespace

int take_from_file(const SeriesCommand& command, SeriesClient& client) {
  const auto& defaults = std::get<series::Take>(*command.request);
  const Result<TakeFile> file = read_takes(command, defaults, test_of_dates(command.name, client));
  if (!file) return fail(file.error().message + "\nNothing was taken.");
  if (file->batches.size() > 1) {
    print_note(
        formatted("Taking {} numbers in {} batches. Each batch is all or nothing, and other takes "
                  "may come between them. If the command is interrupted, run it again.",
                  series::grouped(file->lines.size()), series::grouped(file->batches.size())));
  }
  return FileTaker(command, client, *file, defaults.highest).run();
}

}  // namespace ticketd::cli
