#include "http/parser/line_scanner.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ticketd::http {
namespace {

using Found = LineScanner::Found;

/// Scans the bytes in pieces of `piece` bytes, up to the end or the first refusal.
std::vector<Found> scan(std::string_view bytes, std::size_t piece) {
  LineScanner scanner;
  std::vector<Found> result;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    const std::string_view part = bytes.substr(at, piece);
    std::size_t offset = 0;
    Found found = scanner.next(part, offset);
    for (; found != Found::kNothing; found = scanner.next(part, offset)) {
      result.push_back(found);
      if (found == Found::kRefused) {
        CHECK_FALSE(scanner.error().empty());
        return result;
      }
    }
  }
  return result;
}

void check_all_pieces(std::string_view bytes, const std::vector<Found>& expected) {
  CAPTURE(bytes);
  for (std::size_t piece = 1; piece <= bytes.size(); ++piece) {
    CAPTURE(piece);
    CHECK(scan(bytes, piece) == expected);
  }
}

TEST_CASE("lines end with CR LF, however the bytes are split") {
  check_all_pieces("a: b\r\n\r\nnext", {Found::kLine, Found::kEmptyLine});
  check_all_pieces("\r\n\r\na\tb \xff\r\n", {Found::kEmptyLine, Found::kEmptyLine, Found::kLine});
}

TEST_CASE("control characters are refused, because other parsers may treat them as line ends") {
  check_all_pieces("a\nb\r\n", {Found::kRefused});
  check_all_pieces("a\rb\r\n", {Found::kRefused});
  check_all_pieces("a\r\r\n", {Found::kRefused});
  check_all_pieces("a\r\n\nb", {Found::kLine, Found::kRefused});
  check_all_pieces("a\fb\r\n", {Found::kRefused});
  check_all_pieces("a\vb\r\n", {Found::kRefused});
  check_all_pieces(std::string_view("a\0b\r\n", 5), {Found::kRefused});
  check_all_pieces("a\x7f\r\n", {Found::kRefused});
}

TEST_CASE("every byte is judged correctly at every position of a long line") {
  for (int byte = 0; byte < 256; ++byte) {
    const bool is_text = byte == '\t' || (byte >= ' ' && byte != 0x7f);
    for (const char filler : {'a', '~', '\xff', '\t'}) {
      for (std::size_t at = 1; at < 20; ++at) {
        std::string line = "a" + std::string(20, filler) + "\r\n";
        line[at] = static_cast<char>(byte);
        CAPTURE(line);
        CHECK(scan(line, line.size()) == std::vector{is_text ? Found::kLine : Found::kRefused});
      }
    }
  }
}

TEST_CASE("a folded line and a header without a name are refused") {
  check_all_pieces("a: b\r\n c\r\n", {Found::kLine, Found::kRefused});
  check_all_pieces("a: b\r\n\tc\r\n", {Found::kLine, Found::kRefused});
  check_all_pieces("a: b\r\n: c\r\n", {Found::kLine, Found::kRefused});
}

}  // namespace
}  // namespace ticketd::http
