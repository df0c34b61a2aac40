// series close: makes a period or a whole series final, and prints the SHA-256 of each register.
#include <algorithm>
#include <optional>
#include <ranges>
#include <variant>
#include <vector>

#include "base/digest.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/lists/register_file.h"
#include "cli/series/commands_series.h"
#include "cli/series/comparison.h"
#include "cli/series/line_sender.h"
#include "cli/series/register_reader.h"
#include "services/series/checks.h"
#include "services/series/numbering/numbering.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Returns the series with only the periods that the request closes.
Result<series::Outcome> show_closed(SeriesClient& client, const series::Close& close) {
  Result<series::Outcome> shown = client.show(close.series);
  if (!shown || close.period.empty()) return shown;
  std::erase_if(shown->periods,
                [&close](const series::Period& each) { return each.label != close.period; });
  return shown;
}

Result<series::Outcome> show_closed(SeriesClient& client, const series::CloseUntil& close) {
  Result<series::Outcome> shown = client.show(close.series);
  if (!shown) return shown;
  const series::Numbering numbering(shown->series.front().definition);
  std::erase_if(shown->periods, [&](const series::Period& each) {
    return !numbering.ends_by(each.label, close.date);
  });
  return shown;
}

/// Returns what sha256sum prints for the period's CSV.
Result<std::string> digest_of(RegisterReader& reader, const series::Outcome& shown,
                              const series::Period& period) {
  const series::RegisterCsv csv({&period, 1});
  Sha256 hash;
  hash.add(csv.header());
  const Status read =
      reader.read_lines({.details = shown.details, .series = shown.series, .periods = {period}},
                        [&](const auto& line) { hash.add(csv.row(line)); });
  if (!read) return read.error();
  return hexadecimal(hash.finish());
}

/// An auditor will ask about these numbers, so the user must see them before the question.
void warn_of_missing_documents(const series::Outcome& closing) {
  for (const series::Period& period : closing.periods) {
    if (period.contents.gaps == 0 && period.counts.lost == 0) continue;
    print_note(
        formatted("Warning: {} has numbers without a document (gaps: {}, lost: {}). Once it is "
                  "closed, no import or resume can fill them in.",
                  period.label.empty() ? "the series" : "period " + period.label,
                  series::grouped(period.contents.gaps), series::grouped(period.counts.lost)));
  }
}

Status confirm_closing(const SeriesCommand& command, const series::Outcome& shown) {
  const auto& close = std::get<series::Close>(*command.request);
  const bool is_closed = shown.series.front().closed ||
                         (close.last && !shown.periods.empty() && shown.periods.front().closed);
  if (is_closed || command.yes) return {};
  print_note(formatted(
      "This closes {}{} for ever: it will accept no take, void or import.",
      close.period.empty() ? "the whole series " : formatted("period {} of series ", close.period),
      series::in_single_quotes(close.series)));
  return ask_to_go_ahead(false, command.target.directory.commands.confirmation());
}

/// Returns true if `line` can be a later state of the register's document.
bool can_become(const series::Document& known, const series::Document& line) {
  // An import or `resume` records its own time, and may lack a date or a fingerprint.
  const bool was_added = known.is_imported || known.is_recovered || line.is_recovered;
  return line.reference == known.reference && line.text == known.text &&
         line.state >= known.state && (was_added || line.recorded == known.recorded) &&
         (line.voided != known.voided || line.reason == known.reason) &&
         (line.date == known.date || (was_added && !known.date.is_set())) &&
         (line.fingerprint == known.fingerprint || (was_added && known.fingerprint.empty()));
}

Error contradiction_at(const series::Document& known) {
  return Error{formatted("the file contradicts the register at {}: is it the right file?",
                         known.number ? known.text : series::in_single_quotes(known.reference))};
}

/// Brings a period whose closing a recovery has lost back to what its CSV says.
class Restoration {
 public:
  /// `shown` is the result of show_closed().
  Restoration(SeriesClient& client, const series::Close& close, const series::Outcome& shown)
      : client_(client), close_(close), shown_(shown), summary_(shown.series.front()) {}

  /// Reads the file, and compares it with the register. Changes nothing.
  Status prepare(const std::string& path) {
    const Result<std::string> file = read_input(path, kDocumentListBytesMax);
    if (!file) return file.error();
    Result<std::vector<series::Document>> read = parse_register(*file);
    if (!read) return Error{"'" + path + "': " + read.error().message};
    lines_ = *std::move(read);
    digest_ = hexadecimal(sha256(*file));
    if (lines_.empty() || lines_.back().period != close_.period ||
        lines_.back().number != close_.last) {
      return Error{
          formatted("'{}' does not end with the number that --period and --last name", path)};
    }
    if (Status fit = check_lines(); !fit) return fit;
    if (Status free = check_references(); !free) return free;
    RegisterReader reader(client_, {&shown_, 1}, close_.period);
    return reader.read(shown_, [this](const series::Outcome& page) {
      for (const series::Document& known : page.documents) {
        if (Status fits = compare(known); !fits) return fits;
      }
      return Status();
    });
  }

  Status carry_out() {
    const Result<bool> is_equal = has_same_digest();
    if (!is_equal || *is_equal) return is_equal ? Status() : is_equal.error();
    if (!summary_.is_paused) {
      return Error{
          "the register differs from the file, and can be restored only while a recovery "
          "has paused the series"};
    }
    if (Status sent = send_lines(); !sent) return sent;
    const Result<bool> is_restored = has_same_digest();
    if (!is_restored) return is_restored.error();
    return *is_restored ? Status() : Error{"the register still differs from the file"};
  }

 private:
  Status check_lines() const {
    const series::Numbering numbering(summary_.definition, summary_.earlier);
    for (const series::Document& line : lines_) {
      if (!numbering.read(line.text)) {
        return Error{series::in_single_quotes(line.text) + std::string(kNotInFormat) +
                     summary_.definition.format + advice_for_lost_format(close_.series)};
      }
      const Status fits = check_fit(line, numbering, shown_.now_s);
      if (!fits) return Error{line.text + fits.error().message};
    }
    const series::Document& first = lines_.front();
    if (first.state == series::State::kBefore || first.number <= summary_.definition.start)
      return {};
    return Error{formatted("the file begins at {}, but the series has the start {}", first.text,
                           summary_.definition.start)};
  }

  /// Fails if the series has a reference of the file in another period, or without a number.
  Status check_references() const {
    std::vector<std::string> references;
    for (const series::Document& line : lines_) {
      if (!line.reference.empty()) references.push_back(line.reference);
    }
    Status are_free;
    Pipeline pipeline(client_);
    pipeline.find(close_.series, references, [&](const series::Document& known) {
      if (!known.number || known.period != close_.period) are_free = contradiction_at(known);
    });
    const Status read = pipeline.finish();
    return read ? are_free : read;
  }

  Status compare(const series::Document& known) {
    const std::uint64_t first = *lines_.front().number, number = *known.number;
    if (known.state == series::State::kBefore) before_ = number;
    const bool fits =
        number <= close_.last &&
        (known.reference.empty() || (number >= first && can_become(known, lines_[number - first])));
    return fits ? Status() : contradiction_at(known);
  }

  Status send_lines() {
    const series::Document& first = lines_.front();
    const bool has_before = first.state == series::State::kBefore;
    if (has_before && before_ < first.number) {
      const auto continued =
          client_.ask(series::Continue{close_.series, close_.period, *first.number});
      if (!continued) return continued.error();
    }
    Pipeline pipeline(client_);
    LineSender::Tally tally{lines_.size()};
    LineSender sender(pipeline, close_.series, series::Source::kRegister, tally);
    const auto send = [&sender](const auto& lines) {
      for (const series::Document& line : lines) sender.add(line);
      sender.flush();
    };
    const auto begin = lines_.begin() + (has_before ? 1 : 0);
    const auto above_before =
        std::partition_point(begin, lines_.end(), [this](const series::Document& line) {
          return line.number <= before_ || line.number < summary_.definition.start;
        });
    send(std::ranges::subrange(begin, above_before) | std::views::reverse);
    send(std::ranges::subrange(above_before, lines_.end()));
    send(std::ranges::subrange(lines_.begin(), begin));
    return pipeline.finish();
  }

  Result<bool> has_same_digest() {
    const Result<series::Outcome> shown = show_closed(client_, close_);
    if (!shown) return shown.error();
    if (shown->periods.empty()) return false;
    RegisterReader reader(client_, {&*shown, 1});
    const Result<std::string> digest = digest_of(reader, *shown, shown->periods.front());
    if (!digest) return digest.error();
    return *digest == digest_;
  }

  SeriesClient& client_;
  const series::Close& close_;
  const series::Outcome& shown_;
  const series::Summary& summary_;
  std::vector<series::Document> lines_;
  std::string digest_;
  /// The register's last number from before ticketd.
  std::optional<std::uint64_t> before_;
};

/// `shown` has the closed periods.
int print_digests(const SeriesCommand& command, SeriesClient& client,
                  const Result<series::Outcome>& shown) {
  const auto unread = [](const Error& error) {
    return fail(formatted(
        "it is closed, but its register could not be read: {}. Run the same command again",
        error.message));
  };
  if (!shown) return unread(shown.error());
  const series::Summary& summary = shown->series.front();
  Json periods = Json::array();
  std::string text;
  RegisterReader reader(client, {&*shown, 1});
  for (const series::Period& period : shown->periods) {
    const Result<std::string> digest = digest_of(reader, *shown, period);
    if (!digest) return unread(digest.error());
    Json json = json_for(period);
    json.add("sha256", *digest);
    periods.push_back(json);
    text += formatted("{}. SHA-256 of its register: {}\n", closing_text(summary, &period), *digest);
  }
  Json json{{"periods", periods}};
  if (const auto* books = std::get_if<series::CloseUntil>(&*command.request)) {
    json.add("closed_until", summary.closed_until.text());
    text += formatted("{}{} closed until {}\n", escaped(summary.name),
                      books->date < summary.closed_until ? " was already" : " is",
                      summary.closed_until.text());
  } else if (!std::get<series::Close>(*command.request).last) {
    text += closing_text(summary, nullptr) + "\n";
  }
  return print(command.json ? json.text() + "\n" : text);
}

/// Prints all periods that end by the day, so that a repeated command prints the same digests.
int close_books(const SeriesCommand& command, series::CloseUntil close, SeriesClient& client) {
  const Result<series::Outcome> shown = show_closed(client, close);
  if (!shown) return fail_unchanged(shown.error());
  warn_of_missing_documents(*shown);
  if (close.date > shown->series.front().closed_until && !command.yes) {
    print_note(
        formatted("This closes the books of series {} forever: it will accept no take, void or "
                  "import with a date up to {}.",
                  series::in_single_quotes(close.series), close.date.text()));
    const Status agreed = ask_to_go_ahead(false, command.target.directory.commands.confirmation());
    if (!agreed) return fail(agreed.error());
  }
  close.may_wait = shown->series.front().is_paused;
  if (Status closed = client.change(close); !closed) return fail(closed.error());
  Result<series::Outcome> sealed = show_closed(client, close);
  if (sealed && sealed->detail(series::kSealedUntilDetail)) {
    std::erase_if(sealed->periods, [](const series::Period& each) { return !each.closed; });
    print_note(
        "The series is paused, so `resume` can still add its lost documents, and then seals the "
        "periods. To see their SHA-256, run this command again afterward.");
  }
  return print_digests(command, client, sealed);
}

}  // namespace

int close_series(const SeriesCommand& command, SeriesClient& client) {
  if (const auto* books = std::get_if<series::CloseUntil>(&*command.request))
    return close_books(command, *books, client);
  const auto& close = std::get<series::Close>(*command.request);
  const Result<series::Outcome> shown = show_closed(client, close);
  if (!shown) return fail_unchanged(shown.error());
  const bool has_periods = series::Numbering(shown->series.front().definition).has_periods();
  if (close.period.empty() && close.last.has_value() == has_periods) {
    return fail_unchanged(Error{has_periods
                                    ? "the series has periods: add --period LABEL. To close all "
                                      "of them and all future ones, leave out --last"
                                    : "add --last N, the last number of the series"});
  }
  Restoration restoration(client, close, *shown);
  if (close.is_restored) {
    if (Status fits = restoration.prepare(command.files.front()); !fits)
      return fail_unchanged(fits.error());
  } else {
    warn_of_missing_documents(*shown);
  }
  if (Status agreed = confirm_closing(command, *shown); !agreed) return fail(agreed.error());
  if (close.is_restored) {
    if (Status done = restoration.carry_out(); !done)
      return fail("not closed: " + done.error().message);
  }
  const Result<series::Outcome> closed = client.ask(close);
  return closed ? print_digests(command, client, show_closed(client, close)) : fail(closed.error());
}

}  // namespace ticketd::cli
