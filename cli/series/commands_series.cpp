#include "cli/series/commands_series.h"

#include <unistd.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "cli/console.h"
#include "cli/lists/table/table_line.h"
#include "cli/rpc/local_node.h"
#include "cli/series/json_report.h"
#include "cli/series/register_reader.h"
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
  std::vector<std::string> limited;
  for (const series::Summary& each : *summaries) {
    if (each.definition.max != series::kNumberMax) limited.push_back(each.name);
  }
  const auto add_series = [&](const series::Outcome& shown) {
    const series::Summary& summary = shown.series.front();
    const series::Definition& definition = summary.definition;
    for (const series::Period& period : shown.periods) {
      if (period.closed || !is_nearly_full(definition, period.last)) continue;
      Json json = json_for(period);
      json.add("series", summary.name);
      json.add("max", std::to_string(definition.max));
      all.push_back(json);
      text += formatted("{}: last {}, max {}\n", escaped(summary.name), period.last_text,
                        definition.max);
    }
  };
  const Status read = show_each(client, limited, [&](const std::vector<series::Outcome>& some) {
    std::ranges::for_each(some, add_series);
    return Status();
  });
  if (!read) return fail(read.error());
  if (command.json) return print_json({{"periods", all}});
  const int printed = print(text);
  if (!text.empty())
    print_note("Raise the --max with `create` or `reformat`, or close a period that has ended.");
  return printed;
}

int list_register(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> shown = client.show(command.name);
  if (!shown) return fail(shown.error());
  JsonList json("numbers");
  std::vector<series::Period> periods = shown->periods;
  std::erase_if(periods, [&command](const series::Period& each) {
    return !command.period.empty() && each.label != command.period;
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
  const Status listed =
      RegisterReader(client, {&*shown, 1}, command.period).read(*shown, print_page, true);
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
  print_note(
      formatted("The number {} belongs to the reference {}{}", document.text,
                series::in_single_quotes(document.reference),
                document.state == series::State::kVoid
                    ? ", which is void."
                    : ", and is still issued. To void it, run " +
                          series::command_for("void", name, words, options + " --reason TEXT")));
}

/// With JSON, prints a void document too, but still fails.
int get_document(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> answer = client.ask(*command.request);
  if (!answer) return fail(answer.error());
  const series::Outcome found = as_lookup(*answer);
  const auto* by_number = std::get_if<series::FindNumber>(&*command.request);
  int printed = server::kExitOk;
  if (!found.documents.empty() && (command.json || !found.is_refused())) {
    const series::Document& document = found.documents.front();
    printed = command.json
                  ? print_json(series::json_for(document))
                  : print(by_number != nullptr ? line_for(document) : document.text + "\n");
  }
  if (found.is_refused()) return fail(client.refuse(found.verdict, found.message));
  if (!found.documents.empty()) return printed;
  if (by_number != nullptr) {
    return fail(client.refuse(series::Verdict::kNoNumber,
                              no_number_text(by_number->text, found.series.front())));
  }
  const std::string& reference = std::get<series::Find>(*command.request).references.front();
  return fail(client.refuse(series::Verdict::kNoReference,
                            series::without_number(reference, found.series.front())));
}

int show_series(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> shown = client.show(command.name);
  if (!shown) return fail(shown.error());
  return command.json ? print_json(series::shown_json(*shown)) : print(series::shown_text(*shown));
}

int take_or_void(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> outcome = client.ask_for_verdict(*command.request);
  if (!outcome) return fail(outcome.error());
  const bool may_have_missed = outcome->is_refused()
                                   ? outcome->verdict == series::Verdict::kNumberAsReference
                                   : !outcome->documents.front().number;
  const auto* voided = std::get_if<series::Void>(&*command.request);
  if (voided != nullptr && may_have_missed) note_if_number(command.name, voided->reference, client);
  if (outcome->is_refused()) return fail(client.refuse(outcome->verdict, outcome->message));
  const series::Document& document = outcome->documents.front();
  if (command.json) return print_json(series::json_for(document));
  const bool is_void = document.state == series::State::kVoid;
  return print((is_void ? void_text(document) : document.text) + "\n");
}

int change_series(const SeriesCommand& command, SeriesClient& client,
                  std::string (*text_for)(const series::Summary&)) {
  const Result<series::Outcome> outcome = client.ask(*command.request);
  if (!outcome) return fail(outcome.error());
  const series::Summary& summary = outcome->series.front();
  return command.json ? print_json(series::json_for(summary)) : print(text_for(summary));
}

int run_action(const SeriesCommand& command, SeriesClient& client) {
  using enum SeriesAction;
  switch (command.action) {
    case kCreate:
    case kReformat:
      return change_series(command, client, series::definition_line);
    case kContinue:
      return continue_series(command, client);
    case kPause:
      return change_series(command, client, series::line_for);
    case kTake:
      return command.files.empty() ? take_or_void(command, client)
                                   : take_from_file(command, client);
    case kVoid:
      return take_or_void(command, client);
    case kGet:
      return std::holds_alternative<series::Show>(*command.request) ? show_series(command, client)
                                                                    : get_document(command, client);
    case kList:
      if (command.nearly_full) return list_nearly_full(command, client);
      return command.name.empty() ? list_series(command, client) : list_register(command, client);
    case kCheck:
      return check_series(command, client);
    case kClose:
      return close_series(command, client);
    case kImport:
    case kResume:
      return import_or_resume(command, client);
    case kDelete:
      break;
  }
  return delete_series(command, client);
}

}  // namespace

int run_series(const SeriesCommand& command, RpcClient& rpc) {
  Result<Addresses> contacts = contacts_of(command.target);
  using enum SeriesAction;
  const bool has_report =
      command.action == kCheck || command.action == kImport || command.action == kResume;
  if (!contacts && command.json && has_report) return JsonReport().finish(contacts.error());
  if (!contacts) return fail(contacts.error());
  SeriesClient client(rpc, *std::move(contacts), command.target.timeout);
  const int code = run_action(command, client);
  const std::optional<series::Verdict> refusal = client.refusal();
  // Scripts rely on the message being the last line, so only a terminal gets this one.
  if (code != server::kExitOk && refusal && ::isatty(STDERR_FILENO) == 1)
    print_note("See docs/errors.md#" + std::string(services::name_of(*refusal)));
  return code;
}

}  // namespace ticketd::cli
