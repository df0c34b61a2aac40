// Times as text. The digest of a closed period covers them, so they must be the same everywhere.
#include "base/text/times.h"

#include <doctest/doctest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <ctime>

#include "base/random.h"

namespace ticketd {
namespace {

/// Sets the time zone of the process while it lives.
class TimeZone {
 public:
  explicit TimeZone(const std::string& name) {
    if (const char* before = std::getenv("TZ")) before_ = before;
    ::setenv("TZ", name.c_str(), 1);
    ::tzset();
  }
  TimeZone(const TimeZone&) = delete;
  TimeZone& operator=(const TimeZone&) = delete;
  ~TimeZone() {
    before_ ? ::setenv("TZ", before_->c_str(), 1) : ::unsetenv("TZ");
    ::tzset();
  }

 private:
  std::optional<std::string> before_;
};

std::string text_of_c_library(std::uint64_t unix_s) {
  const auto time = static_cast<std::time_t>(unix_s);
  std::tm parts{};
  std::array<char, 64> text{};
  REQUIRE(::gmtime_r(&time, &parts) != nullptr);
  return {text.data(), std::strftime(text.data(), text.size(), "%FT%TZ", &parts)};
}

TEST_CASE("a time is written as the C library writes it, and can be read again") {
  constexpr std::uint64_t kYear10000 = 253'402'300'800;
  const TimeZone zone("UTC0");
  Random random(1);
  for (int round = 0; round < 10'000; ++round) {
    const std::uint64_t usual = random.below(kYear10000);
    REQUIRE(utc(usual) == text_of_c_library(usual));
    REQUIRE(from_utc(utc(usual)) == usual);
    const std::uint64_t of_broken_clock = random.below(UINT64_MAX / 1'000);
    REQUIRE(utc(of_broken_clock) == text_of_c_library(of_broken_clock));
  }
  CHECK(utc(0) == "1970-01-01T00:00:00Z");
  CHECK(utc(kYear10000 - 1) == "9999-12-31T23:59:59Z");
}

/// Returns a zone file (RFC 8536) with one leap second. Not every system has right/UTC.
std::string zone_with_a_leap_second() {
  std::string file = "TZif" + std::string(16, '\0');
  const auto append = [&file](std::initializer_list<std::uint32_t> numbers) {
    for (const std::uint32_t number : numbers) {
      for (const int shift : {24, 16, 8, 0}) file += static_cast<char>(number >> shift);
    }
  };
  constexpr std::uint32_t kLeapSeconds = 1, kTypes = 1, kNameBytes = 4, kJuly1972 = 78'796'800;
  append({0, 0, kLeapSeconds, 0, kTypes, kNameBytes});
  file += std::string(6, '\0') + "UTC" + '\0';
  append({kJuly1972, kLeapSeconds});
  return file;
}

TEST_CASE("a time stays the same in a time zone that counts leap seconds") {
  const std::string file = zone_with_a_leap_second();
  const int descriptor = ::memfd_create("zone", 0);
  REQUIRE(::write(descriptor, file.data(), file.size()) == std::ssize(file));
  const TimeZone zone("/proc/self/fd/" + std::to_string(descriptor));
  CHECK(text_of_c_library(1'798'630'000) == "2026-12-30T11:26:39Z");
  CHECK(utc(1'798'630'000) == "2026-12-30T11:26:40Z");
  CHECK(from_utc("2026-12-30T11:26:40Z") == 1'798'630'000U);
  ::close(descriptor);
}

TEST_CASE("text that is not exactly a time is refused") {
  for (const std::string text :
       {"", "2026-12-30", "2026-02-29T00:00:00Z", "2016-12-31T23:59:60Z", "1969-12-31T23:59:59Z",
        "2026-1-3T1:2:3Z", "2026-12-30T11:26:40Z "}) {
    CAPTURE(text);
    CHECK_FALSE(from_utc(text).has_value());
  }
}

TEST_CASE("milliseconds always have three digits") {
  CHECK(utc_with_ms(1'797'750'723'250) == "2026-12-20T07:12:03.250Z");
  CHECK(utc_with_ms(7) == "1970-01-01T00:00:00.007Z");
}

TEST_CASE("a pattern gives English names and UTC in any time zone") {
  const TimeZone zone("EST5");
  const std::chrono::sys_seconds time{std::chrono::seconds(1'797'750'723)};
  CHECK(utc_as("%a, %d %b %Y %T GMT", time) == "Sun, 20 Dec 2026 07:12:03 GMT");
  CHECK(utc_as("%F %R", std::chrono::sys_seconds(std::chrono::seconds(-60))) == "1969-12-31 23:59");
}

}  // namespace
}  // namespace ticketd
