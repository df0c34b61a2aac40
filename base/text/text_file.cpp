#include "base/text/text_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>

#include "base/text/escaped.h"
#include "base/text/format.h"

namespace ticketd {

Result<TextFile> TextFile::open(const std::string& path, std::size_t bytes_max) {
  return adopt(std::fopen(path.c_str(), "re"), path, bytes_max);
}

Result<TextFile> TextFile::open_input(const std::string& path, std::size_t bytes_max) {
  if (path != "-") return open(path, bytes_max);
  // Opening /dev/stdin fails for a socket, and for another user's pipe or file.
  return adopt(::fdopen(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0), "r"), path, bytes_max);
}

Result<TextFile> TextFile::adopt(std::FILE* opened, const std::string& path,
                                 std::size_t bytes_max) {
  if (opened == nullptr)
    return Error{formatted("cannot open '{}': {}", path, std::strerror(errno))};
  TextFile file;
  file.path_ = path;
  file.file_.reset(opened, [](std::FILE* each) { std::fclose(each); });
  file.bytes_max_ = bytes_max;
  if (struct stat status{}; ::fstat(::fileno(opened), &status) == 0 && S_ISREG(status.st_mode)) {
    file.size_ = static_cast<std::size_t>(status.st_size);
    if (status.st_mtime >= 0) file.written_s_ = static_cast<std::uint64_t>(status.st_mtime);
  }
  if (Status fits = file.check_size(); !fits) return fits.error();
  return file;
}

Status TextFile::check_size() const {
  if (size() <= bytes_max_) return {};
  return Error{formatted("'{}' is larger than {} MiB: check that it is the right file", path_,
                         bytes_max_ >> 20)};
}

Result<std::string> TextFile::read(std::size_t bytes) {
  std::string text;
  std::array<char, 4096> part{};
  while (text.size() < bytes && std::feof(file_.get()) == 0) {
    const std::size_t count =
        std::fread(part.data(), 1, std::min(part.size(), bytes - text.size()), file_.get());
    if (std::ferror(file_.get()) != 0) {
      if (errno != EAGAIN)
        return Error{formatted("cannot read '{}': {}", path_, std::strerror(errno))};
      // An inherited descriptor may be nonblocking.
      pollfd readable{::fileno(file_.get()), POLLIN, 0};
      ::poll(&readable, 1, -1);
      std::clearerr(file_.get());
    }
    text.append(part.data(), count);
    bytes_read_ += count;
    if (Status fits = check_size(); !fits) return fits.error();
  }
  return text;
}

Result<std::string> read_text_file(const std::string& path, std::size_t bytes_max) {
  Result<TextFile> file = TextFile::open(path, bytes_max);
  return file ? file->read(std::string::npos) : file.error();
}

Result<std::string> read_input(const std::string& path, std::size_t bytes_max) {
  Result<TextFile> file = TextFile::open_input(path, bytes_max);
  return file ? file->read(std::string::npos) : file.error();
}

std::string_view hidden_blank_in(std::string_view text) {
  // Ranges of characters in UTF-8, which sorts like the code points. The joiners U+200C and U+200D
  // are missing because some scripts need them.
  constexpr std::string_view kRanges[][2] = {
      {"\xc2\xa0", "\xc2\xa0"},           // no-break space
      {"\xc2\xad", "\xc2\xad"},           // soft hyphen
      {"\xe2\x80\x80", "\xe2\x80\x8b"},   // spaces of various widths
      {"\xe2\x80\x8e", "\xe2\x80\x8f"},   // direction marks
      {"\xe2\x80\xa8", "\xe2\x80\xaf"},   // line separators, more marks, narrow no-break space
      {"\xe2\x81\x9f", "\xe2\x81\xa0"},   // mathematical space, word joiner
      {"\xef\xbb\xbf", "\xef\xbb\xbf"}};  // byte order mark
  // The ideographic space is common between Japanese words, so it counts only at the ends.
  constexpr std::string_view kIdeographic = "\u3000";
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (static_cast<unsigned char>(text[at]) < 0xc2) continue;
    const std::string_view rest = text.substr(at);
    if (rest == kIdeographic || (at == 0 && rest.starts_with(kIdeographic))) {
      return rest.substr(0, kIdeographic.size());
    }
    for (const auto& [first, last] : kRanges) {
      const std::string_view character = rest.substr(0, first.size());
      if (character >= first && character <= last) return character;
    }
  }
  return {};
}

std::string escaped_with_blanks(std::string_view text) {
  std::string shown;
  for (std::string_view blank; !(blank = hidden_blank_in(text)).empty();) {
    const auto at = static_cast<std::size_t>(blank.data() - text.data());
    shown += escaped(text.substr(0, at));
    // A single byte of a longer character is not UTF-8, so escaped() prints it as \xHH.
    for (const char& byte : blank) shown += escaped({&byte, 1});
    text.remove_prefix(at + blank.size());
  }
  return shown + escaped(text);
}

bool has_typographic_quote(std::string_view text) {
  constexpr std::string_view kQuotes[] = {"\u2018", "\u2019", "\u201a", "\u201c",
                                          "\u201d", "\u201e", "\u00ab", "\u00bb"};
  return std::any_of(std::begin(kQuotes), std::end(kQuotes),
                     [&](std::string_view quote) { return text.starts_with(quote); });
}

}  // namespace ticketd
