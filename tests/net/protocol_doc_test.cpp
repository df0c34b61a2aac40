// Checks docs/internals/protocol.md: the list of messages, the example, and the version.
#include <doctest/doctest.h>

#include <string>

#include "net/wire/codec.h"
#include "tests/markdown.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

std::string page() { return markdown::read(TICKETD_SOURCE_DIR "/docs/internals/protocol.md"); }

/// Returns the text between `begin` and the next `end`, or an empty string.
std::string between(const std::string& text, const std::string& begin, const std::string& end) {
  const std::size_t at = text.find(begin);
  if (at == std::string::npos) return "";
  const std::size_t from = at + begin.size();
  return text.substr(from, text.find(end, from) - from);
}

std::string hex(std::string_view bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += {kDigits[byte >> 4], kDigits[byte & 15], ' '};
  }
  return text;
}

TEST_CASE("docs/internals/protocol.md lists every message") {
  const std::string text = page();
  for (const Sample& each : samples()) {
    const std::string bytes = encoded(each.frame);
    const std::string type = to_string(type_of(each.frame));
    const std::string listed = "0x" + hex(bytes.substr(kTypeOffset, 1)) + type;
    CHECK_MESSAGE(text.find(listed) != std::string::npos, "docs/internals/protocol.md lacks ",
                  listed);
    if (each.name != type) {  // requests and responses also have a kind, after the id
      const std::string kind =
          " " + std::to_string(int{bytes[kHeaderBytes + 1]}) + each.name.substr(type.size());
      CHECK_MESSAGE(between(text, listed, "\n").find(kind) != std::string::npos,
                    "docs/internals/protocol.md lacks", kind, " after ", listed);
    }
  }
}

TEST_CASE("the example in docs/internals/protocol.md matches the encoded message") {
  std::string bytes;
  std::string rows = between(page(), "```hex Hello\n", "```");
  for (std::size_t end; (end = rows.find('\n')) != std::string::npos; rows.erase(0, end + 1)) {
    // Each row has up to eight bytes in hexadecimal, followed by an explanation.
    const std::string row = rows.substr(0, std::min<std::size_t>(end, 24));
    bytes += row.substr(0, row.find_last_not_of(' ') + 1) + " ";
  }
  CHECK(bytes == hex(encoded(sample("Hello"))));
}

TEST_CASE("docs/internals/protocol.md names the protocol version") {
  const std::string said = "Version " + std::to_string(kProtocolVersion) + ".";
  CHECK_MESSAGE(page().find("\n" + said) != std::string::npos,
                "docs/internals/protocol.md has no line that begins with: ", said);
}

}  // namespace
}  // namespace ticketd::net
