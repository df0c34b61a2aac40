#include "http/routes/ticket_requests.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/text/format.h"
#include "base/text/percent.h"
#include "http/answers.h"
#include "http/parser/text.h"
#include "http/routes/ticket_answers.h"

namespace ticketd::http {

namespace {

/// Maximum length of one byte after JSON escaping, as in \u0000.
constexpr std::size_t kEscapedBytes = 6;
/// Number of bytes that each sequence adds to a response besides its name: punctuation, field names
/// and the number.
constexpr std::size_t kFoundBytes = 48;

[[gnu::noinline]] Result<std::string> key_of(std::string_view text) {
  auto key = percent_decoded(text, Plus::kPlus);
  if (!key) {
    return Error{"the key " + key.error().message};
  }
  if (auto checked = ticket::check_name(*key); !checked) {
    return checked.error();
  }
  return key;
}

/// Decodes the name of the sequence from the route into `name`, which must be empty. It stays empty
/// for the unnamed sequence.
ticketd::Status read_name(std::string_view key, std::string& name) {
  if (key.empty()) return {};
  if (!key.contains('%')) return ticket::check_name(name.append(key));
  auto decoded = key_of(key);
  if (!decoded) return std::move(decoded).error();
  name = *std::move(decoded);
  return {};
}

/// Copies the idempotency key, if there is one, into `key`, which must be empty. The standard
/// requires quotes around it, but many clients omit them. An unquoted key may itself contain
/// quotes.
ticketd::Status read_idempotency_key(const Request& request, std::string& key) {
  if (request.idempotency_keys == 0) return {};
  if (request.idempotency_keys > 1) {
    return Error{"Idempotency-Key is given more than once"};
  }
  if (auto contents = unquoted(request.idempotency_key)) {
    key = std::move(*contents);
  } else {
    key.append(request.idempotency_key);
  }
  if (ticket::is_key(key)) return {};
  return Error{
      formatted("Idempotency-Key must be 1 to {} visible ASCII characters", ticket::kMaxKeyBytes)};
}

/// Reads a parameter with two valid values. Returns false if it is missing or `usual`, and true if
/// it is `other`.
bool chooses(Parameters& given, std::string_view name, std::string_view usual,
             std::string_view other, const char* fault) {
  const std::optional<std::string> value = given.text(name);
  if (value && value != usual && value != other) given.fail(fault);
  return value == other;
}

bool is_stale(Parameters& given) {
  return chooses(given, "consistency", "linearizable", "stale",
                 "consistency must be linearizable (the default) or stale");
}

/// Parses a body that contains a number, possibly surrounded by white space.
Result<std::uint64_t> number_in(std::string_view body) {
  static constexpr std::string_view kSpace = " \t\r\n\v\f";
  const std::size_t begin = std::min(body.find_first_not_of(kSpace), body.size());
  body = body.substr(begin, body.find_last_not_of(kSpace) + 1 - begin);
  if (body.empty()) {
    return Error{"the body is empty: send the last number that was used"};
  }
  if (const auto given = whole_number(body)) {
    return *given;
  }
  const bool digits = body.find_first_not_of("0123456789") == std::string_view::npos;
  return Error{formatted("the body is {}: it must be a whole number from 0 to 18446744073709551615",
                         digits ? "too large" : "not a number")};
}

/// Returns true if the query has a count.
[[gnu::noinline]] bool read_query_of_take(Parameters& given, std::uint64_t count_max,
                                          std::uint64_t& count,
                                          std::optional<std::uint64_t>& highest) {
  const std::optional<std::uint64_t> given_count = given.number("count", 1, count_max);
  count = given_count.value_or(count);
  if (given.text("highest") != "") highest = given.number("highest", 0, UINT64_MAX);
  return given_count.has_value();
}

/// Returns the keys of a lookup in order, without duplicates.
std::vector<std::string> keys_in(Parameters& given) {
  std::vector<std::string> keys;
  std::set<std::string_view> seen;
  std::size_t bytes = 0;
  for (const std::string& key : given.repeated()) {
    given.require(ticket::check_name(key));
    if (seen.insert(key).second) {
      bytes += key.size();
      keys.push_back(key);
    }
  }
  if (keys.size() > ticket::kMaxLookupNames) {
    given.fail(formatted("too many keys: {} (limit: {})", keys.size(), ticket::kMaxLookupNames));
  }
  if (bytes > ticket::kMaxLookupBytes) {
    given.fail(formatted("the keys are too long: {} bytes in total (limit: {})", bytes,
                         ticket::kMaxLookupBytes));
  }
  return keys;
}

std::variant<ParsedRequest, Response> unless_refused(const Parameters& given, ParsedRequest asked) {
  if (given.refusal()) return *given.refusal();
  return asked;
}

}  // namespace

Shape read_take(const Request& request, Parameters& given, std::uint64_t count_max,
                std::uint64_t& count, std::optional<std::uint64_t>& highest) {
  const bool has_count =
      !request.query().empty() && read_query_of_take(given, count_max, count, highest);
  if (request.prefers_json()) return Shape::kTicketJson;
  return has_count ? Shape::kRange : Shape::kNumber;
}

[[gnu::flatten]] std::variant<ParsedRequest, Response> take_numbers(const Request& request,
                                                                    std::string_view key,
                                                                    Parameters& given) {
  // Build the result in place, because moving its strings would cost more than parsing them.
  std::variant<ParsedRequest, Response> parsed;
  auto& asked = std::get<ParsedRequest>(parsed);
  auto& take = std::get<ticket::Request>(asked.what);
  given.require(read_name(key, take.sequence));
  asked.shape = read_take(request, given, ticket::kMaxCount, take.value, take.highest);
  given.require(read_idempotency_key(request, take.key));
  if (given.refusal()) parsed = *given.refusal();
  return parsed;
}

std::variant<ParsedRequest, Response> advance_sequence(const Request& request, std::string_view key,
                                                       Parameters& given) {
  ticket::Request advance{.kind = ticket::Kind::kAdvance};
  given.require(read_name(key, advance.sequence));
  given.require(read_idempotency_key(request, advance.key));
  if (const auto last = number_in(request.body)) {
    advance.value = *last;
  } else {
    given.fail(last.error().message);
  }
  return unless_refused(given, {.what = std::move(advance)});
}

std::variant<ParsedRequest, Response> remove_sequence(const Request& request, std::string_view key,
                                                      Parameters& given) {
  ticket::Request removal{.kind = ticket::Kind::kRemove, .value = 0};
  given.require(read_name(key, removal.sequence));
  if (request.idempotency_keys != 0) {
    given.fail("remove the header Idempotency-Key: a repeated DELETE deletes the sequence again");
  }
  return unless_refused(given, {.what = std::move(removal), .shape = Shape::kRemoved});
}

std::variant<ParsedRequest, Response> read_sequence(const Request& /*request*/,
                                                    std::string_view key, Parameters& given) {
  ticket::Lookup lookup;
  given.require(read_name(key, lookup.sequences.emplace_back()));
  ticket::Read read{std::move(lookup), is_stale(given), given.number("at_least", 0, UINT64_MAX)};
  return unless_refused(given, {.what = std::move(read), .shape = Shape::kLast});
}

std::variant<ParsedRequest, Response> look_up_sequences(const Request& request,
                                                        std::string_view /*key*/,
                                                        Parameters& given) {
  if (!request.body.empty() && !request.form) return not_a_form();
  std::vector<std::string> keys = keys_in(given);
  if (keys.empty() && !given.refusal()) return empty_lookup();
  ticket::Read read{ticket::Lookup{std::move(keys)}, is_stale(given)};
  const bool strings = chooses(given, "numbers", "number", "string",
                               "use numbers=number (the default) or numbers=string");
  return unless_refused(given, {.what = std::move(read),
                                .shape = strings ? Shape::kLookupOfStrings : Shape::kLookup});
}

ticket::Listing read_listing(Parameters& given) {
  return {.prefix = given.short_text("prefix", ticket::kMaxNameBytes),
          .after = given.short_text("after", ticket::kMaxNameBytes),
          .limit = given.number("limit", 1, ticket::kMaxListed).value_or(ticket::Listing().limit)};
}

std::variant<ParsedRequest, Response> list_sequences(const Request& /*request*/,
                                                     std::string_view /*key*/, Parameters& given) {
  ticket::Read read{read_listing(given), is_stale(given)};
  return unless_refused(given, {.what = std::move(read), .shape = Shape::kPage});
}

std::size_t bytes_at_most(const ParsedRequest& asked) {
  if (const auto* request = std::get_if<ticket::Request>(&asked.what)) {
    return request->sequence.size() + request->key.size();
  }
  const ticket::Query& query = std::get<ticket::Read>(asked.what).query;
  if (const auto* listing = std::get_if<ticket::Listing>(&query)) {
    return listing->limit * (kEscapedBytes * ticket::kMaxNameBytes + kFoundBytes);
  }
  std::size_t bytes = 0;
  for (const std::string& name : std::get<ticket::Lookup>(query).sequences) {
    bytes += kEscapedBytes * name.size() + kFoundBytes;
  }
  return bytes;
}

}  // namespace ticketd::http
