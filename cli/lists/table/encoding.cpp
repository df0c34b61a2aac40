#include "cli/lists/table/encoding.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

constexpr const char* kAdviceWithoutMark =
    "save the file as UTF-8, or name its encoding with --encoding. Windows uses windows-1252 in "
    "Western Europe and the Americas, windows-1250 in Central Europe, and utf-16le for Unicode";
constexpr const char* kAdviceWithMark =
    ", which the file's byte order mark names: correct the line, or export the list again. "
    "--encoding applies only to a file without a mark";

bool is_beyond_ascii(char byte) { return static_cast<unsigned char>(byte) >= 0x80; }

std::string ascii_part_of(std::string_view title) {
  std::string part(title);
  std::erase_if(part, is_beyond_ascii);
  return in_lower_case(trimmed(part));
}

}  // namespace

Result<std::string> ListDecoder::decode(std::string_view saved, bool is_last) {
  if (!decoder_) {
    if (Status opened = open(saved); !opened) return opened.error();
  }
  const bool is_named = has_mark_ || !option_.empty();
  Result<std::string> text =
      is_named ? decoder_->decode(saved, is_last) : keep_bytes(saved, is_last);
  if (!text && has_mark_) return Error{text.error().message + kAdviceWithMark};
  if (!text) return Error{text.error().message + ": " + kAdviceWithoutMark};
  check_option(saved, *text, is_last);
  return text;
}

Result<std::string> ListDecoder::keep_bytes(std::string_view saved, bool is_last) {
  if (!doubt_) {
    const Result<std::string> utf8 = decoder_->decode(saved, is_last);
    if (!utf8) doubt_ = {utf8.error().message, kAdviceWithoutMark};
  }
  // In UTF-16, not even the separators are ASCII.
  if (saved.contains('\0')) return Error{std::exchange(doubt_, std::nullopt).value().cause};
  if (!follows_carriage_return_ && !saved.contains('\r')) return std::string(saved);
  std::string text;
  text.reserve(saved.size());
  for (const char byte : saved) {
    if (!follows_carriage_return_ || byte != '\n') text += byte == '\r' ? '\n' : byte;
    follows_carriage_return_ = byte == '\r';
  }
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

void ListDecoder::check_option(std::string_view saved, const std::string& text, bool is_last) {
  if (!utf8_) return;
  const Result<std::string> other = utf8_->decode(saved, is_last);
  if (!other) return utf8_.reset();
  // Some encodings, such as ISO-2022-JP, write all their letters with the bytes of ASCII.
  differs_from_utf8_ |= *other != text && !is_ascii(*other);
  if (!is_last || !differs_from_utf8_) return;
  doubt_ = {"the file is valid UTF-8, and --encoding would change its letters",
            formatted("omit --encoding. If the file really is in that encoding, first convert it "
                      "with `iconv -f {} -t UTF-8`",
                      shell_quoted(option_))};
}

void ListDecoder::use(std::string_view cell, std::size_t line) {
  if (!used_.empty() || is_ascii(cell)) return;
  used_ = in_quotes(cell) + (line == 0 ? "" : formatted(" on line {}", line));
}

void ListDecoder::use_titles(const std::vector<std::string>& titles, const ListOptions& options,
                             std::size_t line) {
  std::vector<std::string> wanted(kColumnRoles.begin(), kColumnRoles.end());
  for (const auto& [role, title] : options.titles) wanted.push_back(ascii_part_of(title));
  for (const LineCondition& each : options.where) wanted.push_back(ascii_part_of(each.title));
  for (const std::string& title : titles) {
    if (std::ranges::contains(wanted, ascii_part_of(title))) use(title, line);
  }
}

Status ListDecoder::check_used() const {
  if (!doubt_ || used_.empty()) return {};
  return Error{formatted("{}. The command needs the exact letters of {}: {}", doubt_->cause, used_,
                         doubt_->advice)};
}

std::string ListDecoder::hint() const {
  return doubt_ ? formatted("\nAlso, {}. If that matters here, {}.", doubt_->cause, doubt_->advice)
                : "";
}

bool is_ascii(std::string_view text) { return std::ranges::none_of(text, is_beyond_ascii); }

}  // namespace ticketd::cli
