// next, get, list: commands for sequences.
#include <algorithm>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/json.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/lists/number_list.h"
#include "cli/rpc/local_node.h"
#include "server/run.h"

namespace ticketd::cli {
namespace {

std::uint64_t timeout_us(const Target& target) {
  return static_cast<std::uint64_t>(target.timeout.count()) * 1000;
}

bool is_unknown(const Result<net::Reply>& reply) {
  const auto* error = reply ? std::get_if<net::ErrorReply>(&*reply) : nullptr;
  return error != nullptr && error->code == services::Reason::kUnknown;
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
  if (!taken) return fail(taken.error());
  std::string text = std::to_string(taken->first);
  if (command.count > 1) {
    text += "-" + std::to_string(taken->first + taken->count - 1);
  }
  return print(text + "\n");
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
