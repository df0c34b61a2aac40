#include "redis/requests.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/address.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "redis/commands.h"

namespace ticketd::redis {

namespace {

Error refusal(std::string why) { return Error{"ERR " + std::move(why)}; }
Error syntax_error() { return refusal("syntax error"); }

Result<std::string> sequence_of(std::string_view argument) {
  if (auto checked = ticket::check_name(argument); !checked) {
    return refusal(checked.error().message);
  }
  return std::string(argument);
}

bool are_reads(const Requests& requests) {
  return std::ranges::all_of(requests, [](auto& each) { return each.kind == ticket::Kind::kRead; });
}

/// Returns the answer that a group of requests of ticket::Kind::kRead would have got.
ticket::GroupAnswer as_group(const ticket::QueryAnswer& answer) {
  if (const auto* refused = std::get_if<services::Refusal>(&answer)) return *refused;
  const auto& result = std::get<ticket::QueryResult>(answer);
  std::vector<ticket::Answer> answers;
  answers.reserve(result.found.size());
  for (const ticket::Found& each : result.found) {
    answers.emplace_back(ticket::Done{each.last.value_or(0), each.last ? 1U : 0U});
  }
  return answers;
}

/// Parses the arguments of TICKET into `asked`, which must be new.
Status read_ticket(Arguments arguments, ParsedCommand& asked) {
  if (arguments.size() == 1) return {};
  auto& request = std::get<ticket::Request>(asked.what);
  if (auto checked = ticket::check_name(arguments[1]); !checked) {
    return refusal(checked.error().message);
  }
  request.sequence.append(arguments[1]);
  asked.shape = Shape::kNumber;
  return read_take_options(arguments.subspan(2), ticket::kMaxCount, request, asked.shape);
}

}  // namespace

Status read_take_options(Arguments options, std::uint64_t count_max, ticket::Request& request,
                         Shape& shape) {
  bool has_highest = false;
  for (; !options.empty(); options = options.subspan(2)) {
    const bool counts = equals_ignoring_case(options[0], "COUNT");
    const bool once = equals_ignoring_case(options[0], "IDEMPOTENT");
    if (!counts && !once && equals_ignoring_case(options[0], "HIGHEST")) {
      if (options.size() < 2 || std::exchange(has_highest, true)) return syntax_error();
      request.highest = whole_number(options[1]);
      if (request.highest || options[1].empty()) continue;
      return refusal("HIGHEST must be a whole number from 0 to 18446744073709551615");
    }
    const bool repeated = counts ? shape == Shape::kRange : !request.key.empty();
    if (options.size() < 2 || (!counts && !once) || repeated) return syntax_error();
    if (once) {
      if (!ticket::is_key(options[1])) {
        return refusal(formatted("the token of IDEMPOTENT must be 1 to {} visible ASCII characters",
                                 ticket::kMaxKeyBytes));
      }
      request.key.append(options[1]);
      continue;
    }
    const auto count = whole_number(options[1]);
    if (!count || *count < 1 || *count > count_max) {
      return refusal(formatted("COUNT must be a whole number from 1 to {}", count_max));
    }
    request.value = *count;
    shape = Shape::kRange;
  }
  return {};
}

Result<ParsedCommand> take_ticket(Arguments arguments) {
  // Build the result in place, because moving its strings would cost more than parsing them.
  Result<ParsedCommand> parsed = ParsedCommand();
  if (auto valid = read_ticket(arguments, *parsed); !valid) parsed = std::move(valid).error();
  return parsed;
}

Result<ParsedCommand> read_sequences(Arguments keys, Shape shape) {
  Requests reads;
  for (const std::string_view key : keys) {
    auto sequence = sequence_of(key);
    if (!sequence) return sequence.error();
    reads.push_back({ticket::Kind::kRead, std::move(*sequence), 0});
  }
  if (reads.size() == 1) return ParsedCommand{std::move(reads.front()), shape};
  return ParsedCommand{std::move(reads), shape};
}

Result<ParsedCommand> read_last(Arguments arguments) {
  return read_sequences(arguments.subspan(1), Shape::kLast);
}

Result<ParsedCommand> read_each(Arguments arguments) {
  return read_sequences(arguments.subspan(1), Shape::kLastOfEach);
}

Result<MemberChange> parse_member_change(Arguments arguments) {
  MemberChange change;
  const auto node = whole_number(arguments[1]);
  if (!node) return refusal("the id must be a whole number from 0 to 18446744073709551615");
  change.node = *node;
  if (arguments.size() > 2) {
    const std::string_view text = arguments[2];
    if (const auto port = text.starts_with(':') ? parse_port(text.substr(1)) : std::nullopt) {
      change.address = ":" + std::to_string(*port);
    } else if (const auto address = parse_address(text)) {
      change.address = to_string(*address);
    } else {
      return refusal(address.error().message);
    }
  }
  if (arguments.size() > 3) {
    const auto index = whole_number(arguments[3]);
    if (!index) return refusal("prevIndex must be a whole number (0 accepts any index)");
    change.previous_index = *index;
  }
  return change;
}

Requests requests_of(ParsedCommand asked) {
  if (auto* several = std::get_if<Requests>(&asked.what)) return std::move(*several);
  return {std::get<ticket::Request>(std::move(asked.what))};
}

void ask_together(ticket::Api& service, Requests requests, ticket::IfFollower if_follower,
                  std::function<void(ticket::GroupAnswer)> done) {
  if (!are_reads(requests)) return service.ask(std::move(requests), if_follower, std::move(done));
  ticket::Lookup lookup;
  for (ticket::Request& request : requests) lookup.sequences.push_back(std::move(request.sequence));
  service.ask(
      ticket::Read{std::move(lookup)}, if_follower,
      [done = std::move(done)](const ticket::QueryAnswer& answer) { done(as_group(answer)); });
}

access::Permission permission_of(const ticket::Request& request) {
  // Creating a counter at 0 does no more than the first INCR would.
  const bool starts_at_zero = request.kind == ticket::Kind::kInitialize && request.value == 0;
  if (takes_numbers(request.kind) || starts_at_zero) return access::Permission::kTake;
  if (request.kind == ticket::Kind::kRead) return access::Permission::kRead;
  if (request.kind == ticket::Kind::kRemove) return access::Permission::kDelete;
  return access::Permission::kAdvance;
}

bool only_reads(const ParsedCommand& asked) {
  if (const auto* several = std::get_if<Requests>(&asked.what)) return are_reads(*several);
  return std::get<ticket::Request>(asked.what).kind == ticket::Kind::kRead;
}

services::Refusal refusal_of_read(const services::Unknown& unknown) {
  return {services::Reason::kBusy, unknown.message + "; try again"};
}

std::size_t bytes_at_most(const ticket::Request& request) {
  return request.times * kReplyBytes + request.sequence.size() + request.key.size();
}

std::size_t bytes_at_most(const ParsedCommand& asked) {
  if (const auto* one = std::get_if<ticket::Request>(&asked.what)) return bytes_at_most(*one);
  std::size_t bytes = 0;
  for (const ticket::Request& each : std::get<Requests>(asked.what)) bytes += bytes_at_most(each);
  return bytes;
}

}  // namespace ticketd::redis
