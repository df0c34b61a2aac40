// Times and sizes with units.
#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <type_traits>

#include "cli/options/option_values.h"
#include "tests/cli/captured.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

TEST_CASE("sizes accept the usual spellings, and all units are powers of 1024") {
  for (const char* text :
       {"10240", "10G", "10g", "10GB", "10gb", "10GiB", "10Gi", "10 GB", "10240m", "10240MiB",
        "10485760k", "10737418240B", "10.0G", "0.009765625T"}) {
    CAPTURE(text);
    CHECK(parse_megabytes(text, 10, 1 << 20).value() == 10'240);
  }
  CHECK(parsed<RunCommand>("--db-size 10G").node.map_bytes == 10ull << 30);
  CHECK(parsed<RunCommand>("-s1.5G").node.map_bytes == 1'536ull << 20);
}

TEST_CASE("times accept the usual spellings") {
  for (const char* text : {"5400000", "5400000ms", "5400s", "5400 seconds", "90m", "90min", "1.5h",
                           "1h30m", "1h 29m 59s 1000ms", "0.0625d"}) {
    CAPTURE(text);
    CHECK(parse_milliseconds(text, 0, UINT64_MAX).value() == 5'400'000);
  }
  CHECK(parsed<RunCommand>("--request-timeout 5s").node.request_timeout == 5'000'000);
  CHECK(parsed<BenchCommand>("bench --time 1.5ms").load.time == 1'500'000);
  CHECK(parsed<LockCommand>("lock a --wait 1.5m -- b").wait == std::chrono::seconds(90));
  const auto copy = parsed<CopyTreeCommand>("copy-tree --from a:1 --to b:2 --ttl /a=1m30s").copy;
  CHECK(copy.kinds.at(0).kind.ttl_ms == 90'000);
}

TEST_CASE("a time or a size is refused if it is malformed, inexact or too large") {
  for (const char* text : {"",
                           " ",
                           "s",
                           "-1s",
                           "+1s",
                           " 1s",
                           "1.s",
                           ".5s",
                           "1.2.3s",
                           "1,5s",
                           "1e3s",
                           "0x1s",
                           "1 0s",
                           "1ss",
                           "1S",
                           "1M",
                           "1G",
                           "1w",
                           "1m30",
                           "1s1m",
                           "1s1s",
                           "30.000",
                           "0.5ms",
                           "1.0001s",
                           "0.0000000001d",
                           "18446744074s",
                           "18446744073709551616",
                           "106750d2562000h153720000m"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_milliseconds(text, 0, UINT64_MAX).ok());
  }
  for (const char* text : {"G", "10s", "10ms", "10GG", "10Gbit", "10iB", "10P", "1.5", "0.1G",
                           "1000k", "1B", "16777216T", "16777217T"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_megabytes(text, 0, UINT64_MAX).ok());
  }
  CHECK(contains(fault("--db-size 2T"), "from 10 to 1048576 megabytes"));
  CHECK(contains(fault("--request-timeout 2h"), "from 10 to 3600000 milliseconds"));
  CHECK(contains(fault("--shutdown-delay 1500ms"), "must be whole seconds"));
}

bool has_numeric_field(const OptionRow& row) {
  if (row.accepts.field == nullptr) return false;
  Fields fields;
  return std::visit(
      []<class T>(T*) {
        return !std::is_same_v<T, bool> && !std::is_same_v<T, std::optional<bool>> &&
               !std::is_enum_v<T> && !std::is_same_v<T, std::vector<std::string>> &&
               std::is_constructible_v<T, std::uint64_t>;
      },
      row.accepts.field(fields));
}

TEST_CASE("every numeric option accepts units, unless it is listed here as a plain number") {
  const std::set<std::string> plain{"id",      "socket_mode", "zookeeper_client_connections",
                                    "count",   "limit",       "idempotency_keys",
                                    "clients", "pipeline",    "requests",
                                    "rate",    "keys",        "locks",
                                    "forward", "number",      "start",
                                    "max",     "instead_of",  "last",
                                    "batch"};
  struct Same {
    const char* form;
    const char* bare;
    const char* with_unit;
  };
  constexpr Same kSame[] = {
      {"TIME", "90", "1.5m"}, {"S", "90", "1.5m"}, {"MS", "1500", "1.5s"}, {"MB", "1536", "1.5G"}};
  for (const OptionRow& row : kOptions) {
    const std::string name = row.name;
    const std::string form = row.value == nullptr ? "" : row.value;
    const auto* same = std::find_if(std::begin(kSame), std::end(kSame),
                                    [&](const Same& each) { return form == each.form; });
    CAPTURE(name);
    if (same == std::end(kSame)) {
      const bool is_number = has_numeric_field(row) || form == "N";
      CHECK(is_number == (form == "PORT" || plain.contains(name)));
      continue;
    }
    const auto number = [&](const char* text) {
      Given given;
      given.set(row, {text}, {});
      Values values(given);
      const std::uint64_t value = values.number(row);
      CHECK_FALSE(values.fault());
      return value;
    };
    CHECK(number(same->with_unit) == number(same->bare));
  }
}

TEST_CASE("units work in the environment and in a file, and 'ticketd config' prints numbers") {
  const auto read = [](const std::string&) {
    return Result<std::string>("db_size = 10 GB\nidempotency_age = 1.5h\nshutdown_delay = 2m");
  };
  const auto shown =
      parse_arguments({"config", "--config", "f"}, {{"TICKETD_REQUEST_TIMEOUT=7s"}, read});
  const std::string& text = std::get<ConfigCommand>(shown->command).text;
  CHECK(contains(text, "\ndb_size = 10240 "));
  CHECK(contains(text, "\nrequest_timeout = 7000 "));
  CHECK(contains(text, "\nidempotency_age = 5400 "));
  CHECK(contains(text, "\nshutdown_delay = 2m "));
}

}  // namespace
}  // namespace ticketd::cli
