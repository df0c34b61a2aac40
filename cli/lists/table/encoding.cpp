#include "cli/lists/table/encoding.h"

#include <algorithm>

#include "base/text/escaped.h"

namespace ticketd::cli {
namespace {

constexpr const char* kAdviceWithoutMark =
    ": save the file as UTF-8, or name its encoding with --encoding. Windows uses windows-1252 in "
    "Western Europe and the Americas, windows-1250 in Central Europe, and utf-16le for Unicode";
constexpr const char* kAdviceWithMark =
    ", which the file's byte order mark names: correct the line, or export the list again. "
    "--encoding applies only to a file without a mark";

}  // namespace

Result<std::string> ListDecoder::decode(std::string_view saved, bool is_last) {
  if (!decoder_) {
    if (Status opened = open(saved); !opened) return opened.error();
  }
  Result<std::string> text = decoder_->decode(saved, is_last);
  if (!text)
    return Error{text.error().message + (has_mark_ ? kAdviceWithMark : kAdviceWithoutMark)};
  if (Status meant = check_option(saved, *text, is_last); !meant) return meant.error();
  return text;
}

Status ListDecoder::open(std::string_view beginning) {
  if (beginning.starts_with("PK\x03\x04") || beginning.starts_with("\xd0\xcf\x11\xe0"))
    return Error{"this is a workbook or an archive, not text: save the list as CSV"};
  std::string_view encoding = marked_encoding(beginning);
  has_mark_ = !encoding.empty();
  if (!has_mark_) encoding = option_.empty() ? "UTF-8" : std::string_view(option_);
  Result<TextDecoder> opened = TextDecoder::open(encoding);
  if (!opened) {
    return Error{opened.error().message +
                 ": save the file as UTF-8, or give --encoding a name from `iconv --list`"};
  }
  decoder_ = *std::move(opened);
  // The C library has UTF-8 built in.
  if (!has_mark_ && !option_.empty()) utf8_ = TextDecoder::open("UTF-8").value();
  return {};
}

Status ListDecoder::check_option(std::string_view saved, const std::string& text, bool is_last) {
  if (!utf8_) return {};
  const Result<std::string> other = utf8_->decode(saved, is_last);
  if (!other) {
    utf8_.reset();
    return {};
  }
  // Some encodings, such as ISO-2022-JP, write all their letters with the bytes of ASCII.
  differs_from_utf8_ |= *other != text && std::ranges::any_of(*other, [](unsigned char byte) {
    return byte >= 0x80;
  });
  if (!is_last || !differs_from_utf8_) return {};
  return Error{
      "the file is valid UTF-8, and --encoding would change its letters: omit --encoding. "
      "If the file really is in that encoding, first convert it with `iconv -f " +
      shell_quoted(option_) + " -t UTF-8`"};
}

Result<std::string> table_text(std::string_view saved, const std::string& encoding) {
  return ListDecoder(encoding).decode(saved, true);
}

}  // namespace ticketd::cli
