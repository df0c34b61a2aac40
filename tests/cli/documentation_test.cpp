// Checks that docs/cli.md is complete and correct.
#include <doctest/doctest.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/commands/bench_view.h"
#include "cli/options/option_table.h"
#include "cli/options/options.h"
#include "server/status/view.h"
#include "tests/cli/temporary_directory.h"

namespace ticketd::cli {
namespace {

const std::string& page() {
  static const std::string text = read_file(TICKETD_CLI_PAGE);
  REQUIRE_FALSE(text.empty());
  return text;
}

/// Returns the line of the page that starts with `start`, or an empty string.
std::string line_with(const std::string& start) {
  const std::size_t at = page().find("\n" + start);
  return at == std::string::npos ? "" : page().substr(at + 1, page().find('\n', at + 1) - at - 1);
}

std::string as_written(const OptionRow& row) {
  std::string name = row.name;
  std::replace(name.begin(), name.end(), '_', '-');
  return (row.letter != 0 ? std::string("`-") + row.letter + "`, " : "") + "`--" + name +
         (row.value != nullptr ? std::string(" ") + row.value : "") + "`";
}

/// Returns the text between `heading` and the next heading.
std::string section(const std::string& heading) {
  const std::size_t begin = page().find("\n" + heading + "\n");
  if (begin == std::string::npos) return "";
  return page().substr(begin, page().find("\n#", begin + 1) - begin);
}

TEST_CASE("the documentation lists every option with its default") {
  for (const OptionRow& row : kOptions) {
    const std::string begin = "| " + as_written(row) + " | ";
    CAPTURE(begin);
    std::string rest = line_with(begin);
    REQUIRE_FALSE(rest.empty());
    rest.erase(0, begin.size());
    CHECK(
        rest.starts_with(row.fallback != nullptr ? "`" + std::string(row.fallback) + "` |" : "| "));
  }
}

TEST_CASE("the documentation of every command lists the command's options") {
  const std::string shared = section("### Connecting to a cluster");
  for (const CommandRow& command : command_rows()) {
    const std::string word = command.word;
    if (word.empty()) continue;
    const std::string own = section("### " + word);
    CAPTURE(word);
    REQUIRE_FALSE(own.empty());
    for (const OptionRow& row : kOptions) {
      if (row.commands == kEveryCommand || (row.commands & only(command.name)) == 0) continue;
      std::string name = as_written(row);
      name.erase(0, name.find("`--"));
      CAPTURE(name);
      const bool is_shared = shared.find("| " + name) != std::string::npos &&
                             shared.find("`" + word + "`") != std::string::npos;
      CHECK((is_shared || own.find(name + " |") != std::string::npos));
    }
  }
}

TEST_CASE("the documentation lists exactly the options that a running node reloads") {
  const std::size_t at = page().find("**Reloading.**");
  REQUIRE(at != std::string::npos);
  const std::string paragraph = page().substr(at, page().find("\n\n", at) - at);
  for (const OptionRow& row : kOptions) {
    const std::string name = row.name;
    CAPTURE(name);
    const bool named = paragraph.find("`" + name + "`") != std::string::npos;
    CHECK(named == (row.scope == Scope::kReloaded));
  }
}

TEST_CASE("the documentation lists every command") {
  for (const CommandRow& command : command_rows()) {
    std::string typed = "ticketd";
    for (const std::string word : {command.word, command.argument}) {
      typed += (word.empty() ? "" : " ") + word;
    }
    CAPTURE(typed);
    CHECK_FALSE(line_with("| `" + typed).empty());
  }
}

TEST_CASE("the documentation contains the accepted range of every option that has limits") {
  for (const OptionRow& row : kOptions) {
    const Accepted& accepts = row.accepts;
    if (accepts.most == Accepted{}.most) continue;
    const std::uint64_t unit = std::string_view(row.value) == "S" ? load::kSecond : 1;
    const std::string most = std::to_string(accepts.most / unit);
    const std::string least =
        accepts.least < unit && accepts.least > 0 ? "0.001" : std::to_string(accepts.least / unit);
    const std::string line = line_with("| " + as_written(row));
    CAPTURE(line);
    CHECK(line.find(least + " to " + most) != std::string::npos);
  }
}

TEST_CASE("the documentation lists exactly the fields that the status command prints") {
  status::StatusView view;
  view.node.members.emplace_back();
  const auto json = nlohmann::json::parse(status::status_json(view));
  std::vector<std::string> fields;
  for (const auto& object : {json, json["space"], json["disk"], json["members"][0]}) {
    for (const auto& [name, value] : object.items()) {
      fields.push_back(name);
      CAPTURE(name);
      CHECK(page().find("`" + name + "`") != std::string::npos);
    }
  }
  // Every name in the first column of the two tables must be a field of the JSON status.
  std::size_t at = page().find("## Status as JSON");
  const std::size_t section_end = page().find("\n## ", at);
  while ((at = page().find("\n| `", at)) < section_end) {
    const std::string cell = page().substr(at + 3, page().find(" | ", at) - at - 3);
    at += cell.size();
    for (std::size_t tick = cell.find('`'); tick != std::string::npos;) {
      const std::size_t end = cell.find('`', tick + 1);
      const std::string name = cell.substr(tick + 1, end - tick - 1);
      CAPTURE(name);
      CHECK(std::find(fields.begin(), fields.end(), name) != fields.end());
      tick = cell.find('`', end + 1);
    }
  }
}

TEST_CASE("the documentation lists every field of the bench command's JSON output") {
  const auto json = nlohmann::json::parse(bench_json({}, {}));
  const std::string section = page().substr(page().find("## Measurements as JSON"));
  for (const auto& object : {json, json["failures"], json["latency_us"]}) {
    for (const auto& [name, value] : object.items()) {
      CAPTURE(name);
      CHECK(section.find("`" + name + "`") != std::string::npos);
    }
  }
}

}  // namespace
}  // namespace ticketd::cli
