// The CSV of a period: its bytes never change, and `series close NAME FILE` reads all of it back.
#include "cli/lists/register_file.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "services/series/text/register_csv.h"
#include "tests/cli/parsed.h"

namespace ticketd::cli {
namespace {

/// Makes up registers with awkward texts. Do not change it: the SHA-256 below depends on each draw.
class AwkwardRegisters {
 public:
  /// Returns the lines of a period. Bits 0 to 2 of `kind` allow dates, fingerprints and imports.
  std::vector<series::Document> next(unsigned kind) {
    using enum series::State;
    const std::string period = kind % 3 == 0 ? "" : text();
    std::uint64_t number = kind % 5 == 0 ? 999'999'999'999'990 : below(1'000);
    std::vector<series::Document> lines(40);
    for (series::Document& line : lines) {
      const std::vector<series::State> states{kIssued, kIssued, kVoid, kVoid, kLost, kGap};
      line.state = &line == lines.data() ? kBefore : states[below(states.size())];
      line.period = period;
      line.number = number++;
      line.text = text();
      line.recorded = stamp();
      line.is_recovered = line.state == kLost;
      if (line.state != kIssued && line.state != kVoid) continue;
      line.reference = text();
      if (line.state == kVoid) line.reason = text();
      if (line.state == kVoid) line.voided = stamp();
      if ((kind & 1) != 0 && below(2) == 0) line.date = series::Date::at(stamp().time_s);
      if ((kind & 2) != 0 && below(2) == 0) line.fingerprint = text();
      line.is_imported = (kind & 4) != 0 && below(2) == 0;
      line.is_recovered = line.state == kIssued && !line.is_imported && below(2) == 0;
    }
    return lines;
  }

 private:
  /// Knuth's linear congruential generator.
  std::uint64_t below(std::uint64_t limit) {
    state_ = state_ * 6'364'136'223'846'793'005U + 1'442'695'040'888'963'407U;
    return (state_ >> 32) % limit;
  }
  series::Stamp stamp() { return {below(4'000'000'000), below(2) == 0 ? "" : text()}; }
  std::string text() {
    std::string joined;
    for (std::uint64_t left = 1 + below(4); left > 0; --left) {
      const std::vector<std::string>& pieces = pieces_[below(pieces_.size())];
      joined += pieces[below(pieces.size())];
    }
    return joined;
  }

  const std::vector<std::vector<std::string>> pieces_{
      split("0 5 26 007 2026-03 1.5 10:30 1-2-3-4 123456789012345 1234567890123456 "
            "123e4567-e89b-12d3-a456-426614174000"),
      split("= + - @ ' \" , ; . : / % $ ( ) \\ | # _ * ,= ;@ € £ ¥ ä \u00a0 \u202f \u200b \u202e "
            "\ufeff \u0085 \u2028 \U0001f600 \x01 \x1b \x7f"),
      {" ", " ", "\t", "\r\n", std::string(1, '\0'), "5", "12"},
      split("jan Feb MAR apr may jun jul aug sep sept oct nov dec January february march april "
            "june july august september october november december Mrz mai okt dez januar Jänner "
            "februar MÄRZ juni juli oktober dezember Mon tue wed thu fri sat sun Monday tuesday "
            "wednesday thursday friday saturday sunday mo di mi do fr sa SO Montag dienstag "
            "mittwoch donnerstag freitag samstag sonntag TRUE false Wahr falsch e T am PM vorm "
            "nachm INV- NULL EUR Q Z yes vrai janv enero")};
  std::uint64_t state_ = 1;
};

std::string csv_of(const std::vector<series::Document>& lines, char separator = ',') {
  series::Period period;
  for (const series::Document& line : lines) {
    period.contents.latest_date = std::max(period.contents.latest_date, line.date);
    if (!line.fingerprint.empty()) period.contents.has_fingerprints = true;
    if (line.is_imported) ++period.contents.imported;
  }
  const series::RegisterCsv csv({&period, 1}, separator);
  std::string file = csv.header();
  for (const series::Document& line : lines) file += csv.row(line);
  return file;
}

// NO RELEASE MAY CHANGE THIS DIGEST. Auditors keep the SHA-256 of each closed period's CSV, so
// another byte there looks like a forged register. If this test fails, undo the change to
// RegisterCsv, escaped() or utc(), even if it was an improvement.
TEST_CASE("the CSV of a register keeps its bytes in every release") {
  AwkwardRegisters registers;
  Sha256 digest;
  for (unsigned kind = 0; kind < 200; ++kind) {
    const std::vector<series::Document> lines = registers.next(kind);
    digest.add(csv_of(lines) + csv_of(lines, ';'));
  }
  CHECK(hexadecimal(digest.finish()) ==
        "498a7ade4c62317a5c56b2564f35987a868ba4f99bec7434685b71b7aca99445");
}

TEST_CASE("the CSV of a period gives back each of its documents") {
  AwkwardRegisters registers;
  for (unsigned kind = 0; kind < 200; ++kind) {
    std::vector<series::Document> lines = registers.next(kind);
    std::set<std::string> references;
    for (series::Document& line : lines) {
      std::string& reference = line.reference;
      while (!reference.empty() && !references.insert(reference).second) reference += '1';
    }
    const std::string file = csv_of(lines);
    CAPTURE(file);
    const Result<std::vector<series::Document>> read = parse_register(file);
    REQUIRE_MESSAGE(read.ok(), (read ? "" : read.error().message));
    REQUIRE(*read == lines);
  }
}

TEST_CASE("a file that is not the unchanged CSV of one period is refused, with its line") {
  const auto refused_line = [](const std::string& file) {
    const Result<std::vector<series::Document>> read = parse_register(file);
    return read ? "none" : read.error().message.substr(0, 6);
  };
  const series::Document first{.reference = "007", .period = "26", .number = 1};
  const std::string file = csv_of({first, {.reference = "b", .period = "26", .number = 2}});
  CHECK(refused_line(file) == "none");
  CHECK(refused_line("") == "line 1");
  CHECK(refused_line(file.substr(3)) == "line 1");
  CHECK(refused_line(csv_of({first}, ';')) == "line 1");
  CHECK(refused_line(std::string(file).erase(file.find('\''), 1)) == "line 2");
  CHECK(refused_line(file.substr(0, file.size() - 1)) == "line 3");
  CHECK(refused_line(file + "\r\n") == "line 4");
  CHECK(refused_line(csv_of({first, {.reference = "b", .period = "26", .number = 3}})) == "line 3");
  CHECK(refused_line(csv_of({first, {.reference = "b", .period = "27", .number = 2}})) == "line 3");
}

}  // namespace
}  // namespace ticketd::cli
