// Compares the result of a DigestScan with the SHA-256 of the whole CSV.
#include "services/series/reads/digests.h"

#include <doctest/doctest.h>

#include "base/digest.h"
#include "services/series/text/register_csv.h"
#include "tests/seed.h"
#include "tests/services/series/scanned.h"

namespace ticketd::series {
namespace {

TEST_CASE(
    "scans that are late, abandoned or simultaneous add up to the digest of a closed period") {
  std::mt19937_64 random(test_seed());
  Scanned series;
  fill_at_random(series, random);
  const auto cache = std::make_shared<DigestScan::Cache>();
  const auto stays = [] { return false; };
  DigestScan open("s", "26", cache, stays);
  series.run(open);
  CHECK((open.digest().empty() && cache->empty()));

  REQUIRE(series.verdict(Close{"s"}) == Verdict::kDone);
  const RegisterCsv csv(series.ask(Numbers{"s", "26"}).periods);
  std::string file = csv.header();
  for (const Document& line : series.all_lines("26")) file += csv.row(line);

  DigestScan late("s", "26", cache, stays), abandoned("s", "26", cache, [] { return true; });
  series.run(late, true);
  const std::uint64_t hashed = late.lines_hashed();
  series.run(abandoned);
  CHECK((hashed > 0 && abandoned.lines_hashed() == hashed && abandoned.digest().empty()));

  DigestScan first("s", "26", cache, stays), second("s", "26", cache, stays);
  series.between_steps = [&] {
    for (auto steps = random() % 3; steps > 0; --steps) second.step(series.state, false);
  };
  series.run(first);
  series.between_steps = nullptr;
  CHECK(first.digest() == hexadecimal(sha256(file)));

  DigestScan again("s", "26", cache, stays), neighbor("s", "260", cache, stays);
  series.run(again, true);
  series.run(neighbor);
  CHECK(again.digest() == first.digest());
  CHECK((neighbor.digest().size() == 64 && neighbor.digest() != first.digest()));
}

}  // namespace
}  // namespace ticketd::series
