// next, timestamp, get, list: commands for ids.
#include <algorithm>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/lists/number_list.h"
#include "cli/rpc/attempts.h"
#include "cli/rpc/local_node.h"
#include "server/run.h"
#include "services/timestamp/timestamps.h"
#include "services/verdict.h"

namespace ticketd::cli {
namespace {

std::uint64_t timeout_us(const Target& target) {
  return static_cast<std::uint64_t>(target.timeout.count()) * 1000;
}

bool is_unknown(const Result<net::Reply>& reply) {
  const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
  return error != nullptr && error->code == services::Reason::kUnknown;
}

int print_range(std::uint64_t first, std::uint64_t count) {
  return print(count > 1 ? formatted("{}-{}\n", first, first + count - 1)
                         : formatted("{}\n", first));
}

/// Returns true if a member must be upgraded first. A leader of 2.0.0 does not know the service,
/// and lets only administrators call an unknown one.
bool lacks_timestamps(const services::Refusal& refusal) {
  return refusal.message == services::kNeedsNewerFormat ||
         refusal.message.contains("has no service") ||
         refusal.message.contains("may not administer the cluster");
}

std::string text_page(const net::QueryReply& page) {
  std::string text;
  for (const ticket::Found& found : page.found) {
    text += number_line(found.sequence, found.last.value_or(0));
  }
  return text;
}

/// Only the last page may be empty.
std::string json_page(const net::QueryReply& page, bool first, bool last) {
  std::string text = first ? "{\"sequences\": [" : "";
  for (const ticket::Found& found : page.found) {
    const Json json{{"key", found.sequence}, {"last", found.last.value_or(0)}};
    text += first ? "\n  " : ",\n  ";
    text += json.text();
    first = false;
  }
  if (!last) return text;
  return text + (first ? "" : "\n") + "], \"more\": " + (page.more ? "true" : "false") + "}\n";
}

}  // namespace

int next(const NextCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const net::ChangeCall call{ticket::Kind::kTake,     command.sequence,           command.count,
                             command.idempotency_key, timeout_us(command.target), command.highest};
  const Result<net::Reply> reply = rpc.call_leader(*contacts, call);
  const Result<net::ChangeReply> taken = expect<net::ChangeReply>(reply);
  if (!taken && is_unknown(reply) && !command.idempotency_key.empty()) {
    return fail(Error{taken.error().message +
                      "; run the command again with the same --idempotency-key, so that the "
                      "tickets are not taken twice"});
  }
  return taken ? print_range(taken->first, taken->count) : fail(taken.error());
}

int take_timestamps(const TimestampCommand& command, RpcClient& rpc) {
  using Answer = services::Answer<timestamp::Taken>;
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const net::ServiceCall call{timestamp::kServiceNumber, timestamp::encode_number(command.count),
                              timeout_us(command.target)};
  const auto attempt = [&]() -> Answer {
    const timestamp::Answer answer =
        timestamp::answer_in(service_answer(rpc.call_leader(*contacts, call)), command.count);
    const auto* refusal = std::get_if<services::Refusal>(&answer);
    if (refusal == nullptr) return std::get<timestamp::Taken>(answer);
    if (!lacks_timestamps(*refusal)) return *refusal;
    return services::Refusal{services::Reason::kRefused, std::string(services::kNeedsNewerFormat)};
  };
  const auto taken = repeat<timestamp::Taken>(rpc, services::Effect::kIdempotent, attempt).outcome;
  return taken ? print_range(taken->first, taken->count) : fail(taken.error());
}

int get(const GetCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const net::QueryCall call{ticket::Lookup{{command.sequence}}, command.stale,
                            timeout_us(command.target)};
  const Result<net::QueryReply> reply =
      command.stale ? first_answer<net::QueryReply>(rpc, *contacts, call)
                    : expect<net::QueryReply>(rpc.call_leader(*contacts, call));
  if (!reply) return fail(reply.error());
  if (reply->found.size() != 1) {
    return fail(
        Error{formatted("the member answered for {} sequences instead of one; check that all "
                        "members run the same version",
                        reply->found.size())});
  }
  const std::optional<std::uint64_t>& last = reply->found.front().last;
  const char* none = command.sequence.empty() ? "0" : "-1";
  return print((last ? std::to_string(*last) : none) + "\n");
}

int list(const ListCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  ticket::Listing listing{command.prefix, command.after, 0};
  std::uint64_t left = command.limit.value_or(~std::uint64_t{0});
  for (bool first = true;; first = false) {
    listing.limit = static_cast<std::size_t>(std::min<std::uint64_t>(left, ticket::kMaxListed));
    rpc.renew();
    const Result<net::QueryReply> page = expect<net::QueryReply>(
        rpc.call_leader(*contacts, net::QueryCall{listing, false, timeout_us(command.target)}));
    if (!page) return fail(page.error());
    left -= std::min<std::uint64_t>(left, page->found.size());
    const bool last = !page->more || page->found.empty() || left == 0;
    const int code = print(command.json ? json_page(*page, first, last) : text_page(*page));
    if (code != server::kExitOk || last) return code;
    listing.after = page->found.back().sequence;
  }
}

}  // namespace ticketd::cli
