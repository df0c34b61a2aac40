// Checks that the pages about commands and options are complete and correct.
#include <doctest/doctest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/commands/bench_view.h"
#include "cli/options/help.h"
#include "cli/options/option_table.h"
#include "cli/options/options.h"
#include "server/status/view.h"
#include "tests/markdown.h"

namespace ticketd::cli {
namespace {

std::string read_page(const std::string& path) {
  return markdown::read(TICKETD_SOURCE_DIR "/" + path);
}

std::string commands_page() { return read_page("docs/reference/commands.md"); }
std::string options_page() { return read_page("docs/reference/options.md"); }
std::string json_page() { return read_page("docs/reference/json.md"); }

TEST_CASE("--help-all explains every option, since the manual does not") {
  // The help wraps its lines.
  const auto without_blanks = [](std::string text) {
    std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
    return text;
  };
  const std::string text = without_blanks(help_all());
  for (const OptionRow& row : kOptions) {
    CAPTURE(spelled(row));
    const std::string value = row.value == nullptr ? "" : row.value;
    CHECK_FALSE(without_blanks(row.text).empty());
    CHECK(text.contains(without_blanks(spelled(row) + value + row.text)));
  }
}

TEST_CASE("the documentation lists exactly the options that a running node reloads") {
  const std::string section = markdown::section(commands_page(), "### Reloading");
  for (const OptionRow& row : kOptions) {
    const std::string name = row.name;
    CAPTURE(name);
    const bool named = section.find("`" + name + "`") != std::string::npos;
    CHECK(named == (row.scope == Scope::kReloaded));
  }
}

TEST_CASE("the ten options to know are options of a node") {
  const std::vector<std::string> names =
      markdown::names(markdown::section(options_page(), "## Ten options to know"));
  CHECK(names.size() == 10);
  for (const std::string& name : names) {
    CAPTURE(name);
    CHECK(std::ranges::any_of(kOptions, [&name](const OptionRow& row) {
      return row.commands == kEveryCommand && spelled(row) == name;
    }));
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
