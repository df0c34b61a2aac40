#include "base/metrics/page.h"

#include <doctest/doctest.h>

namespace ticketd::metrics {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a metric family has a help line and a type line, followed by its values") {
  Page page;
  page.family("tickets_total", Kind::kCounter, "Numbers.");
  page.value({{"protocol", "http"}, {"outcome", "done"}}, std::uint64_t{18446744073709551615U});
  page.value({{"protocol", "redis"}, {"outcome", "done"}}, std::uint64_t{0});
  page.family("without_values", Kind::kGauge, "Not shown.");
  page.only("term", Kind::kGauge, "Terms.", std::uint64_t{7});
  CHECK(page.take() == R"(# HELP tickets_total Numbers.
# TYPE tickets_total counter
tickets_total{protocol="http",outcome="done"} 18446744073709551615
tickets_total{protocol="redis",outcome="done"} 0
# HELP term Terms.
# TYPE term gauge
term 7
)");
}

TEST_CASE("label values are escaped") {
  Page page;
  page.family("info", Kind::kGauge, "Always 1.");
  page.value({{"version", "a\"} 2\nb\\"}}, std::uint64_t{1});
  CHECK(page.take().ends_with("\ninfo{version=\"a\\\"} 2\\nb\\\\\"} 1\n"));
}

TEST_CASE("durations are printed in seconds, with nanosecond precision") {
  Page page;
  page.family("t", Kind::kGauge, "Time.");
  for (const std::chrono::nanoseconds time :
       {std::chrono::nanoseconds(0), std::chrono::nanoseconds(1), std::chrono::nanoseconds(1500ms),
        std::chrono::nanoseconds(1'000'000'010s)}) {
    page.value(time);
  }
  CHECK(page.take().ends_with("\nt 0\nt 0.000000001\nt 1.5\nt 1000000010\n"));
}

TEST_CASE("the buckets of a histogram are cumulative") {
  Histogram histogram(kRequestBuckets);
  histogram.add(500us);
  histogram.add(501us, 2);
  histogram.add(3ms);
  histogram.add(5s + 1ns);
  Page page;
  page.family("d", Kind::kHistogram, "Durations.");
  page.value({{"operation", "take"}}, histogram);
  const std::string text = page.take();
  const auto has = [&text](const std::string& line) { return text.contains("\n" + line + "\n"); };
  CHECK(has(R"(d_bucket{operation="take",le="0.0005"} 1)"));
  CHECK(has(R"(d_bucket{operation="take",le="0.001"} 3)"));
  CHECK(has(R"(d_bucket{operation="take",le="0.0025"} 3)"));
  CHECK(has(R"(d_bucket{operation="take",le="0.005"} 4)"));
  CHECK(has(R"(d_bucket{operation="take",le="5"} 4)"));
  CHECK(has(R"(d_bucket{operation="take",le="+Inf"} 5)"));
  CHECK(has(R"(d_sum{operation="take"} 5.004502001)"));
  CHECK(has(R"(d_count{operation="take"} 5)"));
}

}  // namespace
}  // namespace ticketd::metrics
