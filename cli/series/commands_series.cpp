#include "cli/series/commands_series.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <variant>

#include "base/escaped.h"
#include "base/times.h"
#include "cli/console.h"
#include "cli/rpc/local_node.h"
#include "cli/series/comparison.h"
#include "http/routes/series_formats.h"
#include "server/run.h"
#include "services/series/series.h"
#include "services/series/words.h"

namespace ticketd::cli {
namespace {

int print_json(const nlohmann::ordered_json& json) { return print(http::dumped(json) + "\n"); }

/// Prints a JSON object with one array, without holding the array in memory.
class JsonList {
 public:
  explicit JsonList(const std::string& name) : opening_("{\"" + name + "\":[") {}

  template <class Element>
  std::string element(const Element& value) {
    return std::exchange(opening_, ",") + "\n" + http::dumped(http::json_for(value));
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
      text += command.json ? json.element(each) : http::line_for(each);
    }
    return print_result(text);
  });
  return listed ? print(command.json ? json.end() : "") : fail(listed.error());
}

int list_register(const SeriesCommand& command, SeriesClient& client) {
  const auto& numbers = std::get<series::Numbers>(command.request);
  const Result<series::Outcome> shown = client.show(numbers.series);
  if (!shown) return fail(shown.error());
  JsonList json("numbers");
  const http::RegisterCsv csv{command.csv_separator.value_or(',')};
  std::string text = command.csv_separator ? csv.header() : "";
  const auto print_page = [&](const series::Outcome& page) {
    for (const series::Document& each : page.documents) {
      text += command.json            ? json.element(each)
              : command.csv_separator ? csv.row(each)
                                      : http::line_for(each);
    }
    return print_result(std::exchange(text, ""));
  };
  const Status listed = client.for_register(*shown, numbers.period, print_page, true);
  if (!listed) return fail("the register is incomplete: " + listed.error().message);
  return print(command.json ? json.end() : text);
}

/// Returns true if the application may not have caught up with the register when it wrote the list.
bool is_too_recent(const Difference& difference, std::uint64_t since_s) {
  if (difference.kind == Difference::Kind::kUnused) {
    return difference.document->recorded.time_s >= since_s;
  }
  return difference.kind == Difference::Kind::kVoidButUsed &&
         difference.document->voided.time_s >= since_s;
}

int check_series(const SeriesCommand& command, SeriesClient& client) {
  const auto& numbers = std::get<series::Numbers>(command.request);
  const Result<series::Outcome> shown = client.show(numbers.series);
  if (!shown) return fail(shown.error());
  const series::Definition& definition = shown->series.front().definition;
  const auto list = read_documents(command.file, {definition, numbers.period});
  if (!list) return fail(list.error());

  const series::Format format = series::Format::parse(definition.format).value();
  const auto ignored_s = static_cast<std::uint64_t>(command.ignore_last.count());
  const std::uint64_t since_s = shown->now_s - std::min(shown->now_s, ignored_s);
  std::uint64_t compared = 0, found = 0, ignored = 0;
  std::string text;
  RegisterComparison comparison(*list, definition.start, [&](const Difference& difference) {
    const bool is_ignored = ignored_s != 0 && is_too_recent(difference, since_s);
    ++(is_ignored ? ignored : found);
    if (!is_ignored) text += difference.text(format) + "\n";
  });
  const Status read = client.for_register(*shown, numbers.period, [&](const auto& page) {
    for (const series::Document& document : page.documents) {
      comparison.add(document);
      compared += document.state == series::State::kBefore ? 0 : 1;
    }
    return Status();
  });
  if (!read) return fail("the check is incomplete: " + read.error().message);
  comparison.finish();

  text += "numbers in the register: " + std::to_string(compared) +
          "\nnumbers in the list: " + std::to_string(list->size()) + "\n";
  if (comparison.from_before() > 0) {
    text += "not compared, because they are from before ticketd: " +
            std::to_string(comparison.from_before()) + "\n";
  }
  if (ignored > 0) {
    text += "ignored, because they are from the last " + span(ignored_s) + ": " +
            std::to_string(ignored) + "\n";
  }
  const int printed = print(text + "differences: " + std::to_string(found) + "\n");
  return found == 0 ? printed : server::kExitError;
}

/// With JSON, prints a void document too, but still fails.
int get_document(const SeriesCommand& command, SeriesClient& client) {
  const Result<series::Outcome> answer = client.ask(command.request);
  if (!answer) return fail(answer.error());
  const series::Outcome found = as_lookup(*answer);
  int printed = server::kExitOk;
  if (!found.documents.empty() && (command.json || !found.is_refused())) {
    const series::Document& document = found.documents.front();
    printed = command.json ? print_json(http::json_for(document)) : print(document.text + "\n");
  }
  if (found.is_refused()) return fail(found.message);
  if (!found.documents.empty()) return printed;
  const std::string& reference = std::get<series::Find>(command.request).references.front();
  return fail(http::without_number(reference, found.series.front()));
}

/// Handles the other actions that are a single request.
int ask_series(const SeriesCommand& command, SeriesClient& client) {
  const series::Request& request = command.request;
  const auto* show = std::get_if<series::Show>(&request);
  const Result<series::Outcome> outcome = show ? client.show(show->series) : client.ask(request);
  if (!outcome) return fail(outcome.error());
  if (show != nullptr) {
    return command.json ? print_json(http::shown_json(*outcome))
                        : print(http::shown_text(*outcome));
  }
  if (const auto* removal = std::get_if<series::Delete>(&request)) {
    return print("deleted " + escaped(removal->series) + "\n");
  }
  if (!outcome->documents.empty()) {
    const series::Document& document = outcome->documents.front();
    if (command.json) return print_json(http::json_for(document));
    const bool is_void = document.state == series::State::kVoid;
    return print((is_void ? void_text(document) : document.text) + "\n");
  }
  const series::Summary& summary = outcome->series.front();
  if (command.json) return print_json(http::json_for(summary));
  const bool declares = std::holds_alternative<series::Declare>(request);
  return print(declares ? http::definition_line(summary) : http::line_for(summary));
}

}  // namespace

int run_series(const SeriesCommand& command, RpcClient& rpc) {
  Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  SeriesClient client(rpc, *std::move(contacts), command.target.timeout);
  const series::Request& request = command.request;
  if (std::holds_alternative<series::List>(request)) return list_series(command, client);
  if (std::holds_alternative<series::Find>(request)) return get_document(command, client);
  if (std::holds_alternative<series::Resume>(request)) return resume_series(command, client);
  if (std::holds_alternative<series::ResumeAll>(request)) return resume_all_series(command, client);
  if (!std::holds_alternative<series::Numbers>(request)) return ask_series(command, client);
  return command.file.empty() ? list_register(command, client) : check_series(command, client);
}

}  // namespace ticketd::cli
