// Checks that the pages about commands and options are complete and correct.
#include <doctest/doctest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/commands/bench_view.h"
#include "cli/options/option_table.h"
#include "cli/options/options.h"
#include "server/status/view.h"
#include "tests/markdown.h"

namespace ticketd::cli {
namespace {

std::string read_page(const std::string& path) {
  return markdown::read(TICKETD_SOURCE_DIR "/" + path);
}

/// Returns all pages that describe commands. The first row of an option must have its range.
std::string cli_page() {
  return read_page("docs/ids/rules.md") + read_page("docs/ids/moving-in.md") +
         read_page("docs/locks/command.md") + read_page("docs/reference/commands.md") +
         read_page("docs/reference/zookeeper.md");
}

std::string options_page() { return read_page("docs/reference/options.md"); }
std::string json_page() { return read_page("docs/reference/json.md"); }

std::string as_written(const OptionRow& row) {
  std::string name = row.name;
  std::replace(name.begin(), name.end(), '_', '-');
  return (row.letter != 0 ? std::string("`-") + row.letter + "`, " : "") + "`--" + name +
         (row.value != nullptr ? std::string(" ") + row.value : "") + "`";
}

/// Returns the first row that describes an option: its name, its default and its meaning.
markdown::Row documented(const OptionRow& row) {
  return markdown::row(row.commands == kEveryCommand ? options_page() : cli_page(),
                       as_written(row));
}

/// Returns the row of an option in `section`, with or without its letter, or an empty row.
markdown::Row documented_in(const std::string& section, const OptionRow& row) {
  std::string name = as_written(row);
  name.erase(0, name.find("`--"));
  for (const markdown::Row& cells : markdown::rows(section)) {
    if (cells.at(0).ends_with(name)) return cells;
  }
  return {};
}

std::string default_of(const OptionRow& row) {
  return row.fallback == nullptr ? "" : "`" + std::string(row.fallback) + "`";
}

TEST_CASE("the documentation lists every option, and the defaults of the node options") {
  for (const OptionRow& row : kOptions) {
    CAPTURE(as_written(row));
    const markdown::Row cells = documented(row);
    if ((row.commands & only(CommandName::kRejoin)) == 0) continue;
    CHECK(cells.at(1) == default_of(row));
  }
}

TEST_CASE("the documentation of every command lists the command's options with their defaults") {
  const std::string page = cli_page();
  const std::string shared = markdown::section(page, "### Connecting to a cluster");
  for (const CommandRow& command : command_rows()) {
    const std::string word = command.word;
    if (word.empty()) continue;
    CAPTURE(word);
    std::string text = markdown::section(page, "### " + word);
    if (shared.find("`" + word + "`") != std::string::npos) text += shared;
    for (const OptionRow& row : kOptions) {
      if (row.commands == kEveryCommand || (row.commands & only(command.name)) == 0) continue;
      CAPTURE(as_written(row));
      const markdown::Row cells = documented_in(text, row);
      REQUIRE_FALSE(cells.empty());
      CHECK(cells.at(1) == default_of(row));
    }
  }
}

TEST_CASE("the documentation lists exactly the options that a running node reloads") {
  const std::string section = markdown::section(cli_page(), "### Reloading");
  for (const OptionRow& row : kOptions) {
    const std::string name = row.name;
    CAPTURE(name);
    const bool named = section.find("`" + name + "`") != std::string::npos;
    CHECK(named == (row.scope == Scope::kReloaded));
  }
}

TEST_CASE("the ten options to know are options of a node") {
  const std::vector<std::string> names =
      markdown::names(markdown::section(cli_page(), "### Ten options to know"));
  CHECK(names.size() == 10);
  for (const std::string& name : names) {
    CAPTURE(name);
    CHECK(std::ranges::any_of(kOptions, [&name](const OptionRow& row) {
      return row.commands == kEveryCommand && spelled(row) == name;
    }));
  }
}

TEST_CASE("the documentation lists every command") {
  const std::vector<std::string> names =
      markdown::names(markdown::section(cli_page(), "## Commands"));
  for (const CommandRow& command : command_rows()) {
    std::string typed = "ticketd";
    for (const std::string word : {command.word, command.argument}) {
      typed += (word.empty() ? "" : " ") + word;
    }
    CAPTURE(typed);
    CHECK(std::any_of(names.begin(), names.end(),
                      [&typed](const std::string& name) { return name.starts_with(typed); }));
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
    const std::string meaning = documented(row).at(2);
    CAPTURE(meaning);
    CHECK(meaning.find(least + " to " + most) != std::string::npos);
  }
}

TEST_CASE("the documentation lists exactly the fields that the status command prints") {
  status::StatusView view;
  view.node.members.emplace_back();
  const auto json = nlohmann::json::parse(status::status_json(view));
  const std::string section = markdown::section(json_page(), "## Status as JSON");
  std::vector<std::string> fields;
  for (const auto& object : {json, json["space"], json["disk"], json["members"][0]}) {
    for (const auto& [name, value] : object.items()) {
      fields.push_back(name);
      CAPTURE(name);
      CHECK(section.find("`" + name + "`") != std::string::npos);
    }
  }
  // Every name in the first column of the two tables must be a field of the JSON status.
  for (const std::string& name : markdown::names(section)) {
    CAPTURE(name);
    CHECK(std::find(fields.begin(), fields.end(), name) != fields.end());
  }
}

TEST_CASE("the documentation lists every field of the bench command's JSON output") {
  const auto json = nlohmann::json::parse(bench_json({}, {}));
  const std::string section = markdown::section(json_page(), "## Measurements as JSON");
  for (const auto& object : {json, json["failures"], json["latency_us"]}) {
    for (const auto& [name, value] : object.items()) {
      CAPTURE(name);
      CHECK(section.find("`" + name + "`") != std::string::npos);
    }
  }
}

}  // namespace
}  // namespace ticketd::cli
