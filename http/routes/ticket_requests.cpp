#include "http/routes/ticket_requests.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "http/answers.h"
#include "http/parser/text.h"
#include "http/routes/ticket_answers.h"
#include "http/target.h"

namespace ticketd::http {

namespace {

/// Maximum length of one byte after JSON escaping, as in \u0000.
constexpr std::size_t kEscapedBytes = 6;
/// Number of bytes that each sequence adds to a response besides its name: punctuation, field names
/// and the number.
constexpr std::size_t kFoundBytes = 48;

Result<std::string> key_of(std::string_view text, Plus plus) {
  auto key = percent_decoded(text, plus);
  if (!key) {
    return Error{"the key " + key.error().message};
  }
  if (auto checked = ticket::check_name(*key); !checked) {
    return checked.error();
  }
  return key;
}

/// Decodes the name of the sequence from the route. Empty for the unnamed sequence.
Result<std::string> sequence_of(std::string_view key) {
  return key.empty() ? Result<std::string>(std::string()) : key_of(key, Plus::kPlus);
}

/// Returns the idempotency key. The standard requires quotes around it, but many clients omit them.
/// An unquoted key may itself contain quotes.
Result<std::string> idempotency_key_of(const Request& request) {
  if (request.idempotency_keys > 1) {
    return Error{"Idempotency-Key is given more than once"};
  }
  std::string key =
      unquoted(request.idempotency_key).value_or(std::string(request.idempotency_key));
  if (request.idempotency_keys == 1 && !ticket::is_key(key)) {
    return Error{"Idempotency-Key must be 1 to " + std::to_string(ticket::kMaxKeyBytes) +
                 " visible ASCII characters"};
  }
  return key;
}

Result<bool> is_stale(std::string_view query) {
  const auto consistency = single(query, "consistency");
  if (!consistency) {
    return consistency.error();
  }
  if (!*consistency || **consistency == "linearizable") {
    return false;
  }
  if (**consistency == "stale") {
    return true;
  }
  return Error{"consistency must be linearizable (the default) or stale"};
}

/// Returns true if the client wants to receive the numbers of a lookup as strings.
Result<bool> wants_strings(std::string_view query) {
  const auto numbers = single(query, "numbers");
  if (!numbers) {
    return numbers.error();
  }
  if (!*numbers || **numbers == "number") {
    return false;
  }
  if (**numbers == "string") {
    return true;
  }
  return Error{"use numbers=number (the default) or numbers=string"};
}

/// Parses a body that contains a number, possibly surrounded by white space.
Result<std::uint64_t> number_in(std::string_view body) {
  static constexpr std::string_view kSpace = " \t\r\n\v\f";
  const std::size_t begin = std::min(body.find_first_not_of(kSpace), body.size());
  body = body.substr(begin, body.find_last_not_of(kSpace) + 1 - begin);
  if (body.empty()) {
    return Error{"the body is empty: send the last number that was used"};
  }
  if (const auto given = number(body)) {
    return *given;
  }
  const bool digits = body.find_first_not_of("0123456789") == std::string_view::npos;
  return Error{std::string("the body is ") + (digits ? "too large" : "not a number") +
               ": it must be a whole number from 0 to 18446744073709551615"};
}

/// Returns the count if the body has nothing else, as a form, a multipart form or JSON. Other
/// bodies are the client's own data, even if they have a field with that name.
std::optional<std::uint64_t> count_in(std::string_view body) {
  constexpr std::size_t kBytesMax = 512;
  if (body.empty() || body.size() > kBytesMax) return std::nullopt;
  if (body.starts_with("--")) {
    constexpr std::string_view kName = " name=";
    const std::size_t name = body.find(kName);
    const std::size_t blank_line = body.find("\r\n\r\n");
    if (name >= blank_line || blank_line == std::string_view::npos || name != body.rfind(kName) ||
        !body.substr(name + kName.size()).starts_with("\"count\"")) {
      return std::nullopt;
    }
    body.remove_prefix(blank_line + 4);
    return number(body.substr(0, body.find('\r')));
  }
  // Shells on Windows add and remove quotes, so ignore all of them.
  std::string bare(body);
  std::erase_if(bare, [](char c) {
    return std::string_view("{}\"' \t\r\n").find(c) != std::string_view::npos;
  });
  if (!bare.starts_with("count=") && !bare.starts_with("count:")) return std::nullopt;
  return number(std::string_view(bare).substr(std::string_view("count=").size()));
}

}  // namespace

std::variant<ParsedRequest, Response> take_numbers(const Request& request, std::string_view key) {
  auto sequence = sequence_of(key);
  if (!sequence) return bad_request(sequence.error());
  const auto count = single_number(request.query(), "count", 1, ticket::kMaxCount);
  if (!count) return bad_request(count.error());
  // The client would use numbers that it did not get, and that others get too.
  if (const auto meant = count_in(request.body); meant && *meant != count->value_or(1)) {
    return bad_request(Error{"count belongs in the query, not in the body: add ?count=" +
                             std::to_string(*meant) + " to the URL"});
  }
  auto once = idempotency_key_of(request);
  if (!once) return bad_request(once.error());
  const Shape shape = request.prefers_json ? Shape::kTicketJson
                      : count->has_value() ? Shape::kRange
                                           : Shape::kNumber;
  return ParsedRequest{.what = ticket::Request{.kind = ticket::Kind::kTake,
                                               .sequence = std::move(*sequence),
                                               .value = count->value_or(1),
                                               .key = std::move(*once)},
                       .shape = shape};
}

std::variant<ParsedRequest, Response> advance_sequence(const Request& request,
                                                       std::string_view key) {
  auto sequence = sequence_of(key);
  if (!sequence) return bad_request(sequence.error());
  auto once = idempotency_key_of(request);
  if (!once) return bad_request(once.error());
  const auto last = number_in(request.body);
  if (!last) return bad_request(last.error());
  return ParsedRequest{.what = ticket::Request{.kind = ticket::Kind::kAdvance,
                                               .sequence = std::move(*sequence),
                                               .value = *last,
                                               .key = std::move(*once)}};
}

std::variant<ParsedRequest, Response> remove_sequence(const Request& /*request*/,
                                                      std::string_view key) {
  auto sequence = sequence_of(key);
  if (!sequence) return bad_request(sequence.error());
  return ParsedRequest{.what = ticket::Request{.kind = ticket::Kind::kRemove,
                                               .sequence = std::move(*sequence),
                                               .value = 0,
                                               .key = {}},
                       .shape = Shape::kRemoved};
}

std::variant<ParsedRequest, Response> read_sequence(const Request& request, std::string_view key) {
  auto sequence = sequence_of(key);
  if (!sequence) return bad_request(sequence.error());
  const auto stale = is_stale(request.query());
  if (!stale) return bad_request(stale.error());
  const auto at_least = single(request.query(), "at_least");
  if (!at_least) return bad_request(at_least.error());
  const std::optional<std::uint64_t> wanted = *at_least ? number(**at_least) : std::nullopt;
  if (*at_least && !wanted) {
    return bad_request(Error{"at_least must be a whole number from 0 to 18446744073709551615"});
  }
  return ParsedRequest{.what = ticket::Read{ticket::Lookup{{std::move(*sequence)}}, *stale, wanted},
                       .shape = Shape::kLast};
}

namespace {

/// Returns the keys of a form in order, without duplicates.
Result<std::vector<std::string>> keys_in(std::string_view fields) {
  std::vector<std::string> keys;
  std::set<std::string> seen;
  std::size_t bytes = 0;
  while (const auto field = take_parameter(fields)) {
    if (!field->is("key")) {
      continue;
    }
    auto key = key_of(field->value, Plus::kSpace);
    if (!key) {
      return key.error();
    }
    if (seen.insert(*key).second) {
      bytes += key->size();
      keys.push_back(std::move(*key));
    }
  }
  if (keys.size() > ticket::kMaxLookupNames) {
    return Error{"too many keys: " + std::to_string(keys.size()) +
                 " (limit: " + std::to_string(ticket::kMaxLookupNames) + ")"};
  }
  if (bytes > ticket::kMaxLookupBytes) {
    return Error{"the keys are too long: " + std::to_string(bytes) +
                 " bytes in total (limit: " + std::to_string(ticket::kMaxLookupBytes) + ")"};
  }
  return keys;
}

}  // namespace

std::variant<ParsedRequest, Response> look_up_sequences(const Request& request,
                                                        std::string_view /*key*/) {
  if (!request.body.empty() && !request.form) {
    return not_a_form();
  }
  std::string fields(request.query());
  fields.append("&").append(request.body);
  auto keys = keys_in(fields);
  if (!keys) return bad_request(keys.error());
  if (keys->empty()) return empty_lookup();
  const auto stale = is_stale(fields);
  if (!stale) return bad_request(stale.error());
  const auto strings = wants_strings(fields);
  if (!strings) return bad_request(strings.error());
  return ParsedRequest{.what = ticket::Read{ticket::Lookup{std::move(*keys)}, *stale},
                       .shape = *strings ? Shape::kLookupOfStrings : Shape::kLookup};
}

namespace {

/// Parses the `prefix` or `after` parameter of a list request. The result may be empty.
Result<std::string> name_part(std::string_view query, std::string_view parameter) {
  auto value = single(query, parameter);
  if (!value) {
    return value.error();
  }
  std::string part = std::move(*value).value_or(std::string());
  if (part.size() > ticket::kMaxNameBytes) {
    return Error{std::string(parameter) + " is too long: " + std::to_string(part.size()) +
                 " bytes (limit: " + std::to_string(ticket::kMaxNameBytes) + ")"};
  }
  return part;
}

}  // namespace

std::variant<ticket::Listing, Response> read_listing(std::string_view query) {
  auto prefix = name_part(query, "prefix");
  if (!prefix) return bad_request(prefix.error());
  auto after = name_part(query, "after");
  if (!after) return bad_request(after.error());
  const auto limit = single_number(query, "limit", 1, ticket::kMaxListed);
  if (!limit) return bad_request(limit.error());
  return ticket::Listing{.prefix = std::move(*prefix),
                         .after = std::move(*after),
                         .limit = limit->value_or(ticket::Listing().limit)};
}

std::variant<ParsedRequest, Response> list_sequences(const Request& request,
                                                     std::string_view /*key*/) {
  auto listing = read_listing(request.query());
  if (auto* refused = std::get_if<Response>(&listing)) return std::move(*refused);
  const auto stale = is_stale(request.query());
  if (!stale) return bad_request(stale.error());
  return ParsedRequest{.what = ticket::Read{std::get<ticket::Listing>(std::move(listing)), *stale},
                       .shape = Shape::kPage};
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
