#include "base/check.h"

#include <cstdio>
#include <cstdlib>
#include <stacktrace>

#include "base/text/format.h"

namespace ticketd::check_detail {

namespace {

constexpr std::size_t kPrintedBytesMax = 256;

/// Uses a single write, so that texts are not mixed if several threads fail at the same time.
void write_at_once(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stderr);
  std::fflush(stderr);
}

}  // namespace

void fail(const char* file, int line, std::string_view headline, std::string_view expression,
          std::string_view detail) {
  std::string text = formatted("{}:{}: ", file, line);
  text.append(headline).append(": ").append(expression);
  if (!detail.empty()) {
    text.append(" (").append(detail).append(")");
  }
  text.push_back('\n');
  write_at_once(text);  // first, because the trace needs memory and the program's file
  write_at_once(std::to_string(std::stacktrace::current(1)));
  std::abort();
}

std::string quoted(std::string_view bytes) {
  static constexpr char kHex[] = "0123456789abcdef";
  std::string text = "\"";
  for (const char c : bytes.substr(0, kPrintedBytesMax)) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      text.push_back('\\');
      text.push_back(c);
    } else if (byte >= 0x20 && byte < 0x7f) {
      text.push_back(c);
    } else {
      text.append("\\x");
      text.push_back(kHex[byte >> 4]);
      text.push_back(kHex[byte & 0xf]);
    }
  }
  text.push_back('"');
  if (bytes.size() > kPrintedBytesMax) {
    text.append("... of ").append(std::to_string(bytes.size())).append(" bytes");
  }
  return text;
}

}  // namespace ticketd::check_detail
