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

[[gnu::noinline]] Result<std::string> key_of(std::string_view text, Plus plus) {
  auto key = percent_decoded(text, plus);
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
  if (key.find('%') == std::string_view::npos) return ticket::check_name(name.append(key));
  auto decoded = key_of(key, Plus::kPlus);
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
  return Error{"Idempotency-Key must be 1 to " + std::to_string(ticket::kMaxKeyBytes) +
               " visible ASCII characters"};
}

/// Reads a parameter with two valid values. Returns false if it is missing or `usual`, and true if
/// it is `other`.
Result<bool> chooses(std::string_view query, std::string_view name, std::string_view usual,
                     std::string_view other, const char* fault) {
  const auto value = single(query, name);
  if (!value) return value.error();
  if (*value && *value != usual && *value != other) return Error{fault};
  return *value == other;
}

Result<bool> is_stale(std::string_view query) {
  return chooses(query, "consistency", "linearizable", "stale",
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
  return Error{std::string("the body is ") + (digits ? "too large" : "not a number") +
               ": it must be a whole number from 0 to 18446744073709551615"};
}

/// Returns the number `field` if the body has nothing else, as a form, a multipart form or JSON.
/// Other bodies are the client's own data, even if they have a field with that name.
std::optional<std::uint64_t> only_field(std::string_view body, const std::string& field) {
  constexpr std::size_t kBytesMax = 512;
  if (body.size() > kBytesMax) return std::nullopt;
  if (body.starts_with("--")) {
    constexpr std::string_view kName = " name=";
    const std::size_t name = body.find(kName);
    const std::size_t blank_line = body.find("\r\n\r\n");
    if (name >= blank_line || blank_line == std::string_view::npos || name != body.rfind(kName) ||
        !body.substr(name + kName.size()).starts_with('"' + field + '"')) {
      return std::nullopt;
    }
    body.remove_prefix(blank_line + 4);
    return whole_number(body.substr(0, body.find('\r')));
  }
  // Shells on Windows add and remove quotes, so ignore all of them.
  std::string bare(body);
  std::erase_if(bare, [](char c) {
    return std::string_view("{}\"' \t\r\n").find(c) != std::string_view::npos;
  });
  if (!bare.starts_with(field + "=") && !bare.starts_with(field + ":")) return std::nullopt;
  return whole_number(std::string_view(bare).substr(field.size() + 1));
}

/// Fails if the body has only `field`, and the query does not give it the same value. The client
/// would use numbers that others have too.
[[gnu::noinline]] ticketd::Status check_misplaced(const Request& request, const std::string& field,
                                                  std::optional<std::uint64_t> in_query) {
  const std::optional<std::uint64_t> meant = only_field(request.body, field);
  if (!meant || meant == in_query) return {};
  const std::string fault = field + " belongs in the query, not in the body: ";
  const std::string parameter = field + "=" + std::to_string(*meant);
  if (has_parameter(request.query(), field)) {
    return Error{fault + "change the query to have " + parameter};
  }
  return Error{fault + (request.target == request.path() ? "add ?" : "add &") + parameter +
               " to the URL"};
}

[[gnu::noinline]] ticketd::Status read_highest(std::string_view query, ticket::Request& take) {
  const auto text = single(query, "highest");
  if (!text) return text.error();
  if (!*text || (*text)->empty()) return {};
  take.highest = whole_number(**text);
  if (take.highest) return {};
  return Error{"highest must be a whole number from 0 to 18446744073709551615"};
}

ticketd::Status read_take(const Request& request, std::string_view key, ParsedRequest& asked) {
  auto& take = std::get<ticket::Request>(asked.what);
  if (auto valid = read_name(key, take.sequence); !valid) return valid;
  if (const std::string_view query = request.query(); !query.empty()) {
    const auto count = single_number(query, "count", 1, ticket::kMaxCount);
    if (!count) return count.error();
    take.value = count->value_or(1);
    if (count->has_value()) asked.shape = Shape::kRange;
    const bool has_others = !count->has_value() || query.find('&') != std::string_view::npos;
    if (has_others) {
      if (auto valid = read_highest(query, take); !valid) return valid;
    }
  }
  if (request.prefers_json()) asked.shape = Shape::kTicketJson;
  if (!request.body.empty()) {
    if (auto valid = check_misplaced(request, "count", take.value); !valid) return valid;
    if (auto valid = check_misplaced(request, "highest", take.highest); !valid) return valid;
  }
  return read_idempotency_key(request, take.key);
}

}  // namespace

[[gnu::flatten]] std::variant<ParsedRequest, Response> take_numbers(const Request& request,
                                                                    std::string_view key) {
  // Build the result in place, because moving its strings would cost more than parsing them.
  std::variant<ParsedRequest, Response> parsed;
  if (const auto valid = read_take(request, key, std::get<ParsedRequest>(parsed)); !valid) {
    parsed = bad_request(valid.error());
  }
  return parsed;
}

std::variant<ParsedRequest, Response> advance_sequence(const Request& request,
                                                       std::string_view key) {
  ticket::Request advance{.kind = ticket::Kind::kAdvance};
  if (auto valid = read_name(key, advance.sequence); !valid) return bad_request(valid.error());
  if (auto valid = read_idempotency_key(request, advance.key); !valid) {
    return bad_request(valid.error());
  }
  const auto last = number_in(request.body);
  if (!last) return bad_request(last.error());
  advance.value = *last;
  return ParsedRequest{.what = std::move(advance)};
}

std::variant<ParsedRequest, Response> remove_sequence(const Request& /*request*/,
                                                      std::string_view key) {
  ticket::Request removal{.kind = ticket::Kind::kRemove, .value = 0};
  if (auto valid = read_name(key, removal.sequence); !valid) return bad_request(valid.error());
  return ParsedRequest{.what = std::move(removal), .shape = Shape::kRemoved};
}

std::variant<ParsedRequest, Response> read_sequence(const Request& request, std::string_view key) {
  ticket::Lookup lookup;
  if (auto valid = read_name(key, lookup.sequences.emplace_back()); !valid) {
    return bad_request(valid.error());
  }
  const auto stale = is_stale(request.query());
  if (!stale) return bad_request(stale.error());
  const auto at_least = single_number(request.query(), "at_least", 0, UINT64_MAX);
  if (!at_least) return bad_request(at_least.error());
  return ParsedRequest{.what = ticket::Read{std::move(lookup), *stale, *at_least},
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
  const auto strings = chooses(fields, "numbers", "number", "string",
                               "use numbers=number (the default) or numbers=string");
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
