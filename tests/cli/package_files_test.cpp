// The content of files that ticketd generates for packages. package_files_test.py tests the files
// with the programs that read them.
#include "cli/options/package_files.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <sstream>

#include "cli/options/config_file.h"
#include "cli/options/help.h"
#include "tests/cli/captured.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("the --print option outputs manual pages, a sample configuration and completions") {
  for (const std::string name : {"man", "man5", "conf", "bash", "zsh", "fish"}) {
    CHECK(parsed<HelpCommand>("--print " + name).text == *package_file(name));
  }
  CHECK(fault("--print pdf") ==
        "--print: must be one of man, man5, conf, bash, zsh, fish, not 'pdf'");
  CHECK_FALSE(contains(help_all(), "--print"));
}

TEST_CASE("the sample configuration sets only the path, and lists all other options as comments") {
  const std::string sample = sample_config();
  const auto lines = parse_config(sample, "sample");
  REQUIRE(lines.ok());
  REQUIRE(lines->size() == 1);
  CHECK(lines->front().value == "/var/lib/ticketd");
  // Collect the commented-out options that have a default.
  std::istringstream in(sample);
  std::string defaults;
  std::size_t options = 1;
  for (std::string line; std::getline(in, line);) {
    CHECK(line.size() <= 100);
    if (line.size() < 2 || line[0] != '#' || line[1] == ' ') continue;
    ++options;
    const auto row = find_option(line.substr(1, line.find(' ') - 1));
    REQUIRE(row != nullptr);
    if (row->fallback != nullptr || row->value == nullptr) defaults += line.substr(1) + "\n";
  }
  CHECK(options == static_cast<std::size_t>(
                       std::count_if(std::begin(kOptions), std::end(kOptions), is_setting)));
  const auto run = parse_arguments({"--config", "f"},
                                   {{}, [&](const std::string&) { return Result(defaults); }});
  REQUIRE_MESSAGE(run.ok(), (run.ok() ? "" : run.error().message));
  CHECK(std::get<RunCommand>(run->command).node == parsed<RunCommand>("").node);
}

TEST_CASE("an option accepts exactly the choices that the option table lists for it") {
  for (const OptionRow& row : kOptions) {
    if (row.accepts.choices == nullptr) continue;
    const std::string command = row == Option("output") ? "status "
                                : row == Option("delete")
                                    ? "copy-tree --from a:1 --to b:2 --record f "
                                : row == Option("peer_tls")   ? "--cluster-key k "
                                : row == Option("client_tls") ? "--tls-cert c "
                                : row == Option("date_order") ? "series import s f "
                                : row == Option("separator")  ? "series list s --csv "
                                : row.commands == only(CommandName::kSeries) ? "series create s "
                                                                             : "";
    const std::string option = command + spelled(row) + " ";
    for (const std::string& choice : split(row.accepts.choices)) {
      CHECK(parse(option + choice).ok());
    }
    CHECK_FALSE(parse(option + "other").ok());
  }
}

}  // namespace
}  // namespace ticketd::cli
