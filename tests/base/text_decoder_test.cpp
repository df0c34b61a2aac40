// The conversion of files to text.
#include "base/text/text_decoder.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ticketd {
namespace {

using namespace std::string_literals;

/// Returns the text, or the error.
std::string decoded_in_parts(std::string_view saved, std::string_view encoding, std::size_t bytes) {
  TextDecoder decoder = TextDecoder::open(encoding).value();
  std::string text;
  for (bool is_last = false; !is_last;) {
    const std::string_view part = saved.substr(0, bytes);
    saved.remove_prefix(part.size());
    is_last = part.size() < bytes;
    const Result<std::string> more = decoder.decode(part, is_last);
    if (!more) return more.error().message;
    text += *more;
  }
  return text;
}

struct SavedText {
  std::string encoding, saved, expected;
};

TEST_CASE("a file gives the same text or the same error, wherever its parts end") {
  for (const SavedText& each : std::vector<SavedText>{
           {"UTF-8", "", ""},
           {"UTF-8", "\ufeffé\r\n\r\r\n\n\ufeff\U0010ffff\r", "é\n\n\n\n\ufeff\U0010ffff\n"},
           {"UTF-16LE", "\xff\xfe\x42\x01\r\0\n\0\x3c\xd8\xab\xdf"s, "ł\n\U0001f3ab"},
           {"UTF-16BE", "\x01\x42\0\r\0\n\xd8\x3c\xdf\xab"s, "ł\n\U0001f3ab"},
           {"windows-1250", "\xb3\x9c\r\n", "łś\n"},
           {"windows-1252", "\x80\xb3", "€³"},
           // This converter holds each letter back, because an accent may follow.
           {"windows-1258", "a\xecx", "áx"},
           {"cp932", "\x95\x5c\x83\x7c", "表ポ"},
           {"ISO-2022-JP", "\x1b$BI=\x1b(Bx", "表x"},
           {"UTF-8", "a\r\nb\rc\n\xfc\n", "line 4 is not UTF-8"},
           {"UTF-8", "a\n\xe2\x82", "line 2 is not UTF-8"},
           {"UTF-8", "\xc0\x80", "line 1 is not UTF-8"},
           {"UTF-8", "\xed\xa0\x80", "line 1 is not UTF-8"},
           {"UTF-8", "\n\xf4\x90\x80\x80\n", "line 2 is not UTF-8"},
           {"UTF-8", "\xf8\x88\x80\x80\x80", "line 1 is not UTF-8"},
           {"UTF-8", "\n\0a\0"s, "line 2 has a zero byte, so it is not text in UTF-8"},
           {"UTF-16LE", "\n\0a"s, "line 2 is not UTF-16LE"},
           {"UTF-16LE", "\x3c\xd8x\0"s, "line 1 is not UTF-16LE"},
           {"windows-1250", "a\n\x81", "line 2 is not windows-1250"}}) {
    for (std::size_t bytes = 1; bytes <= each.saved.size() + 1; ++bytes) {
      INFO(each.encoding, " in parts of ", bytes);
      CHECK(decoded_in_parts(each.saved, each.encoding, bytes) == each.expected);
    }
  }
}

TEST_CASE("one part may have any length") {
  std::string saved, text;
  for (int line = 0; line < 50'000; ++line) {
    saved += "\x80x\r\n";
    text += "€x\n";
  }
  CHECK(decoded_in_parts(saved, "windows-1252", SIZE_MAX) == text);
  CHECK(decoded_in_parts(saved + "\x81", "windows-1252", SIZE_MAX) ==
        "line 50001 is not windows-1252");
}

TEST_CASE("an unknown encoding is refused, and so is a suffix that would drop bytes") {
  for (const char* encoding : {"polish", "UTF-8//IGNORE", "ASCII//TRANSLIT"})
    CHECK_FALSE(TextDecoder::open(encoding).ok());
}

TEST_CASE("a file of settings is converted only if it has a byte order mark") {
  for (const std::string& saved :
       {"é\r\n"s, "\ufeffé\r"s, "\xff\xfe\xe9\0\r\0\n\0"s, "\xfe\xff\0\xe9\0\n"s,
        "\xff\xfe\0\0\xe9\0\0\0\n\0\0\0"s, "\0\0\xfe\xff\0\0\0\xe9\0\0\0\n"s}) {
    CHECK(plain_text(saved).value() == "é\n");
  }
  CHECK(plain_text("# Schl\xfcssel\r\n").value() == "# Schl\xfcssel\n");
  for (const std::string& saved : {"a\0\n\0"s, "\0a\0\n"s, "\xff\xfex"s, "\ufeff\xfc"s})
    CHECK(plain_text(saved).error().message.ends_with("save the file as UTF-8"));
}

}  // namespace
}  // namespace ticketd
