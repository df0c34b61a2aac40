#include "cli/lists/table/encoding.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>

#include "base/text/text_file.h"
#include "base/utf8.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

using Converter = std::shared_ptr<void>;

/// Returns null for an unknown encoding. The C library loads its tables from the system.
Converter converter_from(const std::string& encoding) {
  // A suffix such as //IGNORE could drop characters.
  if (encoding.find('/') != std::string::npos) return nullptr;
  iconv_t opened = ::iconv_open("UTF-8", encoding.c_str());
  return reinterpret_cast<std::intptr_t>(opened) == -1 ? nullptr : Converter(opened, ::iconv_close);
}

}  // namespace

Result<std::string> decoded(std::string_view saved, const std::string& encoding) {
  const Converter converter = converter_from(encoding);
  if (!converter) {
    return Error{"this system does not know the encoding " + in_quotes(encoding) +
                 ": choose one from `iconv --list`, or save the file as UTF-8"};
  }
  if (is_utf16(saved) || is_utf8(saved)) return std::string(saved);
  std::string text;
  char* next = const_cast<char*>(saved.data());  // iconv() only reads it
  std::size_t left = saved.size();
  // A last call without input returns a letter that was waiting for an accent.
  for (bool is_last = false; !is_last;) {
    is_last = left == 0;
    std::array<char, 4096> part{};
    char* end = part.data();
    std::size_t room = part.size();
    const bool is_invalid =
        ::iconv(converter.get(), is_last ? nullptr : &next, &left, &end, &room) == SIZE_MAX &&
        errno != E2BIG;
    text.append(part.data(), end);
    if (is_invalid) {
      return Error{"line " + std::to_string(std::ranges::count(text, '\n') + 1) +
                   " is not in the encoding " + in_quotes(encoding) + ": correct --encoding"};
    }
  }
  return text;
}

}  // namespace ticketd::cli
