// Base64, hexadecimal and percent encoding, and escapes.
#include <doctest/doctest.h>

#include "base/digest.h"
#include "base/random.h"
#include "base/text/escaped.h"
#include "base/text/percent.h"

namespace ticketd {
namespace {

std::string any_bytes(Random& random) {
  std::string bytes(random.below(9), '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.below(256));
  return bytes;
}

TEST_CASE("the first and last control characters are escaped, but not their neighbors") {
  for (const std::string control : {"\x1f", "\x7f", "\xc2\x80", "\xc2\x9f"}) {
    CHECK(escaped(control).starts_with("\\x"));
    CHECK(has_raw_bytes(control));
  }
  for (const std::string neighbor : {" ", "~", "\xc2\xa0"}) {
    CHECK(escaped(neighbor) == neighbor);
    CHECK_FALSE(has_raw_bytes(neighbor));
  }
}

TEST_CASE("a truncated character is not completed by the bytes behind the text") {
  for (const std::string_view whole : {"\xc3\xa9", "\xe2\x82\xac", "\xf0\x9f\x8e\xab"}) {
    for (std::size_t size = 1; size <= whole.size(); ++size) {
      CHECK(has_raw_bytes(whole.substr(0, size)) == (size < whole.size()));
    }
  }
}

TEST_CASE("bytes survive encoding and decoding") {
  Random random(1);
  for (int i = 0; i < 1'000; ++i) {
    const std::string bytes = any_bytes(random);
    CHECK(from_base64(base64(bytes)) == bytes);
    CHECK(from_hexadecimal(hexadecimal(bytes)) == bytes);
  }
  CHECK(from_hexadecimal("0aFF") == "\x0a\xff");
  CHECK(base64url("\xfb\xff") == "-_8");
}

TEST_CASE("malformed base64 and hexadecimal text is refused") {
  for (const char* text : {"a", "ab", "abc", "YQ", "YQ=", "YR==", "=", "====", "YQ==\n",
                           " YQ==", "YQ==YQ==", "Y-==", "a:b="}) {
    CAPTURE(text);
    CHECK_FALSE(from_base64(text).has_value());
  }
  for (const char* text : {"0", "000", "0x", "-1", "+1", " 1", "g0"}) {
    CAPTURE(text);
    CHECK_FALSE(from_hexadecimal(text).has_value());
  }
}

TEST_CASE("a component of a URL keeps only unreserved characters") {
  CHECK(component_encoded("a b&c=d/\u00fc\"") == "a%20b%26c%3Dd%2F%C3%BC%22");
  CHECK(component_encoded("A-z_0.~9") == "A-z_0.~9");
}

TEST_CASE("a name survives percent-encoding and decoding") {
  const std::string name = "a/b c%*,+&=#\"\n\x7f\xc3\xa4";
  CHECK(percent_encoded(name) == "a/b%20c%25%2A%2C%2B%26%3D%23%22%0A%7F\xc3\xa4");
  CHECK(*percent_decoded(percent_encoded(name), Plus::kSpace) == name);
}

}  // namespace
}  // namespace ticketd
