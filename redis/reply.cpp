#include "redis/reply.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>

namespace ticketd::redis {

namespace {

constexpr std::string_view kLineEnd = "\r\n";
/// Buffer size for an encoded number: the type byte, a 64-bit number with its sign, and CRLF.
constexpr std::size_t kNumberBytes = 24;

template <class Number>
[[gnu::flatten]] void append_number(std::string& out, char type, Number number) {
  std::array<char, kNumberBytes> line;
  line[0] = type;
  char* end = std::to_chars(line.data() + 1, line.data() + line.size(), number).ptr;
  *end++ = '\r';
  *end++ = '\n';
  out.append(line.data(), static_cast<std::size_t>(end - line.data()));
}

}  // namespace

void ReplyWriter::head(char type, std::uint64_t number) { append_number(out_, type, number); }

void ReplyWriter::line(char type, std::string_view text) {
  out_.push_back(type);
  const std::size_t begin = out_.size();
  out_.append(text);
  std::replace_if(
      out_.begin() + static_cast<std::ptrdiff_t>(begin), out_.end(),
      [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  out_.append(kLineEnd);
}

void ReplyWriter::simple(std::string_view text) { line('+', text); }
void ReplyWriter::error(std::string_view text) { line('-', text); }
void ReplyWriter::simple_number(std::uint64_t number) { append_number(out_, '+', number); }
void ReplyWriter::integer(std::int64_t number) { append_number(out_, ':', number); }

void ReplyWriter::number(std::uint64_t number) {
  if (number <= static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) {
    append_number(out_, ':', number);
  } else {
    bulk(std::to_string(number));
  }
}

void ReplyWriter::bulk(std::string_view bytes) {
  head('$', bytes.size());
  out_.append(bytes).append(kLineEnd);
}

void ReplyWriter::text(std::string_view text) {
  if (protocol_ == Protocol::kResp2) {
    return bulk(text);
  }
  head('=', text.size() + 4);
  out_.append("txt:").append(text).append(kLineEnd);
}

void ReplyWriter::null() { out_.append(protocol_ == Protocol::kResp3 ? "_\r\n" : "$-1\r\n"); }

void ReplyWriter::value(const Value& value) {
  if (const auto* whole = std::get_if<std::int64_t>(&value)) {
    integer(*whole);
  } else if (const auto* bytes = std::get_if<std::string>(&value)) {
    bulk(*bytes);
  } else if (const auto* strings = std::get_if<Strings>(&value)) {
    array(strings->size());
    for (const std::optional<std::string>& each : *strings) {
      each ? bulk(*each) : null();
    }
  } else {
    std::holds_alternative<Okay>(value) ? ok() : null();
  }
}

void ReplyWriter::map(std::size_t pairs) {
  protocol_ == Protocol::kResp3 ? head('%', pairs) : head('*', 2 * pairs);
}

}  // namespace ticketd::redis
