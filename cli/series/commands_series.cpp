#include "cli/series/commands_series.h"

#include <utility>
#include <variant>

#include "base/text/escaped.h"
#include "base/text/json.h"
#include "cli/commands/table_line.h"
#include "cli/console.h"
#include "cli/rpc/local_node.h"
#include "server/run.h"
#include "services/series/checks.h"
#include "services/series/numbering/numbering.h"
#include "services/series/series.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/views.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

int print_json(const Json& json) { return print(json.text() + "\n"); }

/// Prints a JSON object with one array, without holding the array in memory.
class JsonList {
 public:
  explicit JsonList(const std::string& name) : opening_("{\"" + name + "\":[") {}

  template <class Element>
  std::string element(const Element& value) {
    return std::exchange(opening_, ",") + "\n" + series::json_for(value).text();
  }
  std::string end() const { return (opening_ == "," ? "" : opening_) + "\n]}\n"; }

 private:
  /// What comes before the next element.
  std::string opening_;
};

int list_series(const SeriesCommand& command, SeriesClient& client) {
  JsonList json("series");
  const Status listed = client.for_all_series([&](const series::Outcome& page) {
    std::string text;
    for (const series::Summary& each : page.series) {
      text += command.json ? json.element(each) : series::line_for(each);
    }
    return print_result(text);
  });
  return listed ? print(command.json ? json.end() : "") : fail(listed.error());
}

int list_nearly_full(const SeriesCommand& command, SeriesClient& client) {
  const auto summaries = client.summaries("");
  if (!summaries) return fail(summaries.error());
  Json all = Json::array();
  std::string text;
  for (const series::Summary& summary : *summaries) {
    const series::Definition& definition = summary.definition;
    if (definition.max == series::kNumberMax) continue;
    const Result<series::Outcome> shown = client.show(summary.name);
    if (!shown) return fail(shown.error());
    for (const series::Period& period : shown->periods) {
      if (period.closed || !is_nearly_full(definition, period.last)) continue;
      Json json = json_for(period);
      json.add("series", summary.name);
      json.add("max", std::to_string(definition.max));
      all.push_back(json);
      text += escaped(summary.name) + ": last " + period.last_text + ", max " +
              std::to_string(definition.max) + "\n";
    }
  }
  if (command.json) return print_json({{"periods", all}});
  const int printed = print(text);
  if (!text.empty())
    print_note("Raise the --max with `create` or `reformat`, or close a period that has ended.");
  return printed;
}

int list_register(const SeriesCommand& command, SeriesClient& client) {
  const auto& numbers = std::get<series::Numbers>(command.request);
  const Result<series::Outcome> shown = client.show(numbers.series);
  if (!shown) return fail(shown.error());
  JsonList json("numbers");
  std::vector<series::Period> periods = shown->periods;
  std::erase_if(periods, [&numbers](const series::Period& each) {
    return !numbers.period.empty() && each.label != numbers.period;
  });
  const series::RegisterCsv csv(periods, command.csv_separator.value_or(','));
  std::string text = command.csv_separator ? csv.header() : "";
  const auto print_page = [&](const series::Outcome& page) -> Status {
    if (command.csv_separator && !csv.has_columns_for(page.periods)) {
      return Error{
          "it has just got its first date, fingerprint or import. Run the same command again"};
    }
    for (const series::Document& each : page.documents) {
      text += command.json            ? json.element(each)
              : command.csv_separator ? csv.row(each)
                                      : series::line_for(each);
    }
    return print_result(std::exchange(text, ""));
  };
  const Status listed = client.for_register(*shown, numbers.period, print_page, true);
  if (!listed) return fail("the register is incomplete: " + listed.error().message);
  return print(command.json ? json.end() : text);
}

/// People know a document by its number. If a reference without a document is the text of a number,
/// says which reference has it. Says nothing to a user who may not read the register.
void note_if_number(const std::string& name, const std::string& reference, SeriesClient& client) {
  if (!has_digit(reference)) return;
  const auto shown = client.summaries(name);
  if (!shown) return;
  const auto printed =
      series::Numbering(shown->front().definition, shown->front().earlier).read(reference);
  if (!printed) return;
  const series::Place& place = printed->place;
  if (!place.period.empty() && !series::check_period(place.period)) return;
  const auto found = client.ask(series::Numbers{name, place.period, place.number, 1});
  if (!found || found->documents.empty()) return;
  const series::Document& document = found->documents.front();
  if (document.text != reference || document.reference.empty()) return;
  // A void by reference would have to repeat the fingerprint.
  const bool needs_number = !document.fingerprint.empty();
  const std::string words = needs_number ? "" : " " + series::shell_word(document.reference);
  const std::string options = needs_number ? " --number=" + series::shell_word(document.text) : "";
  print_note("The number " + document.text + " belongs to the reference " +
             series::in_single_quotes(document.reference) +
             (document.state == series::State::kVoid
                  ? ", which is void."
                  : ", and is still issued. To void it, run " +
                        series::command_for("void", name, words, options + " --reason TEXT")));
}

/// Returns true if the request is a void that may have missed a document.
bool has_voided_no_number(const series::Request& request, const Result<series::Outcome>& outcome) {
  if (!std::holds_alternative<series::Void>(request)) return false;
  return outcome ? !outcome->documents.front().number
                 : outcome.error().message.find(series::kVoidNeedsReference) != std::string::npos;
}

/// With JSON, prints a void document too, but still fails.
int get_document(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> answer = client.ask(command.request);
  if (!answer) return fail(answer.error());
  const series::Outcome found = as_lookup(*answer);
  const auto* by_number = std::get_if<series::FindNumber>(&command.request);
  int printed = server::kExitOk;
  if (!found.documents.empty() && (command.json || !found.is_refused())) {
    const series::Document& document = found.documents.front();
    printed = command.json
                  ? print_json(series::json_for(document))
                  : print(by_number != nullptr ? line_for(document) : document.text + "\n");
  }
  if (found.is_refused()) return fail(found.message);
  if (!found.documents.empty()) return printed;
  if (by_number != nullptr) return fail(no_number_text(by_number->text, found.series.front()));
  const std::string& reference = std::get<series::Find>(command.request).references.front();
  return fail(series::without_number(reference, found.series.front()));
}

/// Handles the other actions that are a single request.
int ask_series(const SeriesCommand& command, SeriesClient& client) {
  const series::Request& request = command.request;
  const auto* show = std::get_if<series::Show>(&request);
  const Result<series::Outcome> outcome = show ? client.show(show->series) : client.ask(request);
  if (has_voided_no_number(request, outcome)) {
    const auto& voided = std::get<series::Void>(request);
    note_if_number(voided.series, voided.reference, client);
  }
  if (!outcome) return fail(outcome.error());
  if (show != nullptr) {
    return command.json ? print_json(series::shown_json(*outcome))
                        : print(series::shown_text(*outcome));
  }
  if (const auto* removal = std::get_if<series::Delete>(&request)) {
    return print("deleted " + escaped(removal->series) + "\n");
  }
  if (!outcome->documents.empty()) {
    const series::Document& document = outcome->documents.front();
    if (command.json) return print_json(series::json_for(document));
    const bool is_void = document.state == series::State::kVoid;
    return print((is_void ? void_text(document) : document.text) + "\n");
  }
  const series::Summary& summary = outcome->series.front();
  if (command.json) return print_json(series::json_for(summary));
  const bool declares = is_one_of<series::Declare, series::Reformat>(request);
  return print(declares ? series::definition_line(summary) : series::line_for(summary));
}

}  // namespace

int run_series(const SeriesCommand& command, RpcClient& rpc) {
  Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  SeriesClient client(rpc, *std::move(contacts), command.target.timeout);
  const series::Request& request = command.request;
  if (is_one_of<series::EndRecoveryPause, series::EndAllRecoveryPauses>(request))
    return resume_series(command, client);
  if (std::holds_alternative<series::Insert>(request)) return import_series(command, client);
  if (std::holds_alternative<series::Close>(request)) return close_series(command, client);
  if (!command.file.empty()) return check_series(command, client);
  if (command.nearly_full) return list_nearly_full(command, client);
  if (command.dry_run) return print("dry run, nothing was changed\n");
  if (std::holds_alternative<series::List>(request)) return list_series(command, client);
  if (is_one_of<series::Find, series::FindNumber>(request)) return get_document(command, client);
  if (std::holds_alternative<series::Numbers>(request)) return list_register(command, client);
  return ask_series(command, client);
}

}  // namespace ticketd::cli
