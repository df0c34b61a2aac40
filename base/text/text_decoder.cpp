#include "base/text/text_decoder.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/utf8.h"

namespace ticketd {
namespace {

/// Replaces CR LF and CR with "\n".
void append_with_line_feeds(std::string_view saved, std::string& text) {
  while (!saved.empty()) {
    const std::size_t end = std::min(saved.find('\r'), saved.size());
    text += saved.substr(0, end);
    if (end < saved.size()) text += '\n';
    saved.remove_prefix(
        std::min(end + (saved.substr(end).starts_with("\r\n") ? 2 : 1), saved.size()));
  }
}

/// Returns the position of the first character that iconv accepts, but that no text has: NUL, or a
/// code above U+10FFFF. Returns the size if there is none.
std::size_t end_of_text(std::string_view converted) {
  for (std::size_t at = 0; at < converted.size(); ++at) {
    const auto byte = static_cast<unsigned char>(converted[at]);
    if (byte == 0 || (byte >= 0xf4 && !first_character(converted.substr(at)))) return at;
  }
  return converted.size();
}

}  // namespace

std::string_view marked_encoding(std::string_view beginning) {
  // UTF-32LE goes before UTF-16LE, because both marks begin with the same bytes.
  constexpr std::string_view kMarks[][2] = {{"\xef\xbb\xbf", "UTF-8"},
                                            {{"\xff\xfe\0\0", 4}, "UTF-32LE"},
                                            {{"\0\0\xfe\xff", 4}, "UTF-32BE"},
                                            {"\xff\xfe", "UTF-16LE"},
                                            {"\xfe\xff", "UTF-16BE"}};
  for (const auto& [mark, encoding] : kMarks) {
    if (beginning.starts_with(mark)) return encoding;
  }
  return {};
}

Result<TextDecoder> TextDecoder::open(std::string_view encoding) {
  // A suffix such as //IGNORE could drop characters.
  if (!encoding.contains('/')) {
    iconv_t opened = ::iconv_open("UTF-8", std::string(encoding).c_str());
    if (reinterpret_cast<std::intptr_t>(opened) != -1)
      return TextDecoder({opened, ::iconv_close}, encoding);
  }
  return Error{formatted("this system does not know the encoding '{}'", escaped(encoding))};
}

Result<std::string> TextDecoder::decode(std::string_view saved, bool is_last) {
  std::string joined = std::exchange(incomplete_, {});
  if (!joined.empty()) saved = joined.append(saved);
  std::string text;
  text.reserve(saved.size());
  char* next = const_cast<char*>(saved.data());  // iconv() only reads it
  std::size_t left = saved.size();
  std::array<char, 32 << 10> converted{};
  // A final call without input returns a letter that was waiting for an accent.
  for (bool is_final = false; left > 0 || (is_last && !is_final);) {
    is_final = left == 0;
    char* end = converted.data();
    std::size_t room = converted.size();
    const bool has_stopped =
        ::iconv(converter_.get(), is_final ? nullptr : &next, &left, &end, &room) == SIZE_MAX;
    const int error = has_stopped ? errno : 0;
    if (Status fits = append({converted.data(), end}, text); !fits) return fits.error();
    if (error == EINVAL && !is_last) {
      incomplete_.assign(next, std::exchange(left, 0));
    } else if (has_stopped && error != E2BIG) {
      return misfit();
    }
  }
  return text;
}

Status TextDecoder::append(std::string_view converted, std::string& text) {
  if (converted.empty()) return {};
  if (!std::exchange(has_begun_, true) && converted.starts_with("\ufeff"))
    converted.remove_prefix(3);
  if (std::exchange(follows_carriage_return_, converted.ends_with('\r')) &&
      converted.starts_with('\n'))
    converted.remove_prefix(1);
  const std::size_t end = end_of_text(converted), before = text.size();
  append_with_line_feeds(converted.substr(0, end), text);
  line_ +=
      static_cast<std::size_t>(std::ranges::count(std::string_view(text).substr(before), '\n'));
  if (end == converted.size()) return {};
  if (converted[end] != '\0') return misfit();
  return Error{
      formatted("line {} has a zero byte, so it is not text in {}", line_, escaped(encoding_))};
}

Error TextDecoder::misfit() const {
  return Error{formatted("line {} is not {}", line_, escaped(encoding_))};
}

Result<std::string> plain_text(std::string_view saved) {
  const auto with_advice = [](const Error& error) {
    return Error{error.message + ": save the file as UTF-8"};
  };
  if (const std::string_view marked = marked_encoding(saved); !marked.empty()) {
    Result<TextDecoder> decoder = TextDecoder::open(marked);
    Result<std::string> text = decoder ? decoder->decode(saved, true) : decoder.error();
    return text ? std::move(text) : with_advice(text.error());
  }
  if (saved.contains('\0'))
    return with_advice(Error{"there is a zero byte, as in UTF-16 without a byte order mark"});
  std::string text;
  append_with_line_feeds(saved, text);
  return text;
}

}  // namespace ticketd
