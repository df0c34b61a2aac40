#include "net/access/file.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/digest.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "base/text/percent.h"
#include "base/text/text_decoder.h"
#include "base/text/text_file.h"
#include "net/access/token.h"

namespace ticketd::access {

namespace {

constexpr std::size_t kNameBytesMax = 64;
constexpr std::string_view kDigest = "sha256:";
constexpr std::string_view kCertificate = "cert:";
/// Maximum length of a name in a certificate.
constexpr std::size_t kHostBytesMax = 253;
constexpr std::size_t kDigestDigits = 64;
/// In an access file, this name stands for clients without a token.
constexpr std::string_view kEverybody = "*";
constexpr std::string_view kHowToComment = "a comment must begin with #";

/// A part of a line, with its position for error messages.
struct Word {
  std::string_view text;
  /// Column of the word's first byte, counted from 1.
  std::size_t column = 0;
};

/// Returns the text before the next `separator`. Removes the text and the separator from the front
/// of `rest`.
Word take(Word& rest, char separator) {
  const std::size_t size = std::min(rest.text.find(separator), rest.text.size());
  const Word part{rest.text.substr(0, size), rest.column};
  const std::size_t taken = std::min(size + 1, rest.text.size());
  rest.text.remove_prefix(taken);
  rest.column += taken;
  return part;
}

/// Splits a line into words. Ignores comments.
std::vector<Word> words_of(std::string_view line) {
  constexpr std::string_view kBlank = " \t";
  std::vector<Word> words;
  std::size_t at = 0;
  while ((at = line.find_first_not_of(kBlank, at)) != std::string_view::npos && line[at] != '#') {
    const std::size_t end = std::min(line.find_first_of(kBlank, at), line.size());
    words.push_back({line.substr(at, end - at), at + 1});
    at = end;
  }
  return words;
}

bool is_letter_or_digit(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// Returns true if `name` is a plain host name or address. Wildcards are refused, because a
/// certificate name must identify a single user.
bool is_certified_name(std::string_view name) {
  return !name.empty() && name.size() <= kHostBytesMax &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return is_letter_or_digit(c) || std::string_view("-._:").contains(c);
         });
}

bool is_foreign_comment(const Word& word) {
  return word.text.starts_with(';') || word.text.starts_with("//");
}

/// Returns why the name of a sequence or lock is not what its author meant, or null.
const char* mistake_in_pattern(std::string_view name) {
  if (name.starts_with('"') || name.starts_with('\'') || has_typographic_quote(name)) {
    return "write names without quotes, and as in a URL: %20 is a space, %22 a quote";
  }
  if (name.contains(';')) {
    return "separate names with commas; write %3B if the semicolon is part of the name";
  }
  return nullptr;
}

class File {
 public:
  explicit File(const std::string& name) : name_(name) {}

  Result<Rules> parse(std::string_view content) {
    rules_.has_file = true;
    rules_.fingerprint = hexadecimal(sha256(content).substr(0, 4));
    const Result<std::string> plain = plain_text(content);
    if (!plain) return Error{name_ + ": " + plain.error().message};
    Word rest{*plain};
    while (!rest.text.empty()) {
      ++line_;
      const std::vector<Word> words = words_of(take(rest, '\n').text);
      if (words.empty()) continue;
      if (Status read = read_line(words); !read) return read.error();
    }
    // Refuse an empty file, because it may be in the middle of being overwritten.
    if (lines_.empty())
      return Error{name_ + ": the file has no entries, so nobody would have access"};
    return std::move(rules_);
  }

 private:
  Error wrong(const Word& at, const std::string& why) const {
    return Error{formatted("{}:{}:{}: {}", name_, line_, at.column, why)};
  }

  Status read_line(const std::vector<Word>& words) {
    for (const Word& word : words) {
      const std::string_view blank = hidden_blank_in(word.text);
      if (blank.empty()) continue;
      return wrong({blank, word.column + static_cast<std::size_t>(blank.data() - word.text.data())},
                   "found a no-break space or another invisible character: type the line again");
    }
    const Word& name = words[0];
    if (is_foreign_comment(name)) return wrong(name, std::string(kHowToComment));
    const bool is_everybody = name.text == kEverybody;
    const std::string fault = is_everybody ? "" : user_name_error(name.text);
    if (!fault.empty()) return wrong(name, fault);
    const auto [known, added] = lines_.emplace(name.text, line_);
    if (!added) {
      return wrong(name, formatted("{} is already on line {}: merge the two lines", name.text,
                                   known->second));
    }
    if (words.size() < 3) {
      return wrong(name,
                   "expected NAME HASH PERMISSIONS; `ticketd token NAME` prints a valid line");
    }
    if (is_everybody) {
      if (words[1].text != "-")
        return wrong(words[1], "* stands for clients without a token: write - instead of a hash");
      return read_grants(words, rules_.everybody);
    }
    rules_.users.push_back({std::string(name.text), {}});
    if (Status read = read_tokens(words[1]); !read) return read;
    return read_grants(words, rules_.users.back().may);
  }

  Status read_tokens(Word rest) {
    for (bool more = true; more;) {
      more = rest.text.contains(',');
      const Word token = take(rest, ',');
      if (token.text.starts_with(kCertificate)) {
        if (Status read = read_certified(token); !read) return read;
        continue;
      }
      const std::string_view digits =
          token.text.substr(std::min(kDigest.size(), token.text.size()));
      const auto digest = from_hexadecimal(digits);
      if (!token.text.starts_with(kDigest) || digits.size() != kDigestDigits || !digest) {
        return wrong(token,
                     "expected sha256: followed by 64 hexadecimal digits; "
                     "`ticketd token NAME` prints a valid line");
      }
      const auto [known, added] = rules_.tokens.emplace(*digest, rules_.users.size() - 1);
      if (!added) {
        return wrong(token,
                     formatted("this token already belongs to {}: give each user a different one",
                               rules_.users[known->second].name));
      }
    }
    return {};
  }

  Status read_certified(Word name) {
    name.text.remove_prefix(kCertificate.size());
    name.column += kCertificate.size();
    if (!is_certified_name(name.text)) {
      return wrong(name, formatted("expected a host name or address that identifies a client "
                                   "certificate, as in {}ops.example",
                                   kCertificate));
    }
    const auto [known, added] =
        rules_.certificates.emplace(in_lower_case(name.text), rules_.users.size() - 1);
    if (added) return {};
    return wrong(name,
                 formatted("this certificate already belongs to {}: give each user a different one",
                           rules_.users[known->second].name));
  }

  Status read_grants(const std::vector<Word>& words, Grants& may) const {
    for (std::size_t i = 2; i < words.size(); ++i) {
      if (is_foreign_comment(words[i])) return wrong(words[i], std::string(kHowToComment));
      Word patterns = words[i];
      const Word name = take(patterns, ':');
      const std::optional<Permission> permission = permission_named(name.text);
      if (!permission) {
        return wrong(name,
                     "unknown permission: expected take, read, advance, delete, lock, observe, "
                     "tree or admin, separated by spaces");
      }
      if (name.text.size() == words[i].text.size()) {
        may.add(*permission);
      } else if (!takes_names(*permission)) {
        return wrong(patterns,
                     std::string(name.text) +
                         " cannot be limited to particular names: remove the list of names");
      } else if (Status read = read_patterns(patterns, may.of(*permission)); !read) {
        return read;
      }
    }
    return {};
  }

  Status read_patterns(Word rest, Patterns& patterns) const {
    for (bool more = true; more;) {
      more = rest.text.contains(',');
      Word pattern = take(rest, ',');
      if (pattern.text.empty()) {
        return wrong(pattern,
                     "a name is missing; put no space after ':' or ',', and write \"\" for the "
                     "unnamed sequence");
      }
      if (pattern.text == "\"\"") {
        patterns.add_name("");
        continue;
      }
      if (const char* mistake = mistake_in_pattern(pattern.text)) return wrong(pattern, mistake);
      const bool is_prefix = pattern.text.ends_with('*');
      if (is_prefix) pattern.text.remove_suffix(1);
      if (const std::size_t star = pattern.text.find('*'); star != std::string_view::npos) {
        pattern.column += star;
        return wrong(pattern, "* is only allowed at the end; write %2A if it is part of the name");
      }
      auto name = percent_decoded(pattern.text, Plus::kPlus);
      if (!name) return wrong(pattern, "the name " + name.error().message);
      is_prefix ? patterns.add_prefix(*std::move(name)) : patterns.add_name(*std::move(name));
    }
    return {};
  }

  const std::string& name_;
  std::size_t line_ = 0;
  Rules rules_;
  /// The line number of each user name, to report duplicates.
  std::map<std::string, std::size_t, std::less<>> lines_;
};

}  // namespace

Result<Rules> parse_rules(std::string_view content, const std::string& file) {
  return File(file).parse(content);
}

std::string line_for(const std::string& name, std::string_view token) {
  const std::optional<std::string> digest = digest_of(token);
  ENSURE(digest.has_value());
  return formatted("{}  {}{}  take read", name, kDigest, hexadecimal(*digest));
}

std::string user_name_error(std::string_view name) {
  if (digest_of(name)) return "this is a token, not a name";
  const bool fits = std::all_of(name.begin(), name.end(), [](char c) {
    return is_letter_or_digit(c) || std::string_view("-._@").contains(c);
  });
  if (fits && !name.empty() && name.size() <= kNameBytesMax) return "";
  return formatted("a name must be 1 to {} characters long, with only letters, digits, and -._@",
                   kNameBytesMax);
}

}  // namespace ticketd::access
