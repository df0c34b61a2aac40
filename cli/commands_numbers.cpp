// export, import: copy all sequences with their last numbers from one cluster to another.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands.h"
#include "cli/console.h"
#include "cli/local_node.h"
#include "cli/member_snapshot.h"
#include "cli/number_list.h"
#include "cli/progress.h"
#include "replica/services.h"
#include "server/run.h"
#include "services/ticket/command.h"
#include "services/ticket/import.h"
#include "services/ticket/records.h"
#include "store/snapshot_format.h"

namespace ticketd::cli {
namespace {

/// Pause before a failed request is repeated.
constexpr std::chrono::milliseconds kPause{100};

/// Prints one line per sequence. The unnamed sequence always comes first, even if it is unused.
class Lines {
 public:
  void add(const services::Record& record) {
    const auto name = ticket::sequence_name(record.key);
    if (!name) return;
    if (!began_ && !name->empty()) text_ += number_line("", 0);
    began_ = true;
    text_ += number_line(*name, ticket::decode_last(record.value).value());
  }
  std::string take() { return std::exchange(text_, {}); }
  std::string end() { return began_ ? "" : number_line("", 0); }

 private:
  std::string text_;
  bool began_ = false;
};

Status print_sequences(const MemberSnapshot& member) {
  Result<store::SnapshotReader> snapshot = store::SnapshotReader::open(member, replica::machines());
  if (!snapshot) return snapshot.error();
  Lines lines;
  while (true) {
    const Result<store::Records> block = snapshot->next();
    if (!block) return block.error();
    if (block->empty()) return print_result(lines.end());
    for (const services::Record& record : *block) lines.add(record);
    if (Status printed = print_result(lines.take()); !printed) return printed;
  }
}

/// Imports one batch of sequences. Retries until the deadline, because imports are idempotent.
Result<ticket::Imported> move_some(const std::vector<ticket::Move>& moves, const Target& target,
                                   const Addresses& contacts, RpcClient& rpc) {
  const auto timeout_us = static_cast<std::uint64_t>(target.timeout.count()) * 1000;
  const net::ServiceCall call{ticket::kCommandType, ticket::encode_import(moves), timeout_us};
  rpc.renew();
  while (true) {
    const Result<net::Reply> answer = rpc.call_leader(contacts, call);
    const auto reply = expect<net::ServiceReply>(answer);
    if (is_forbidden(answer)) return reply.error();
    Result<ticket::Imported> done = reply ? ticket::decode_imported(reply->reply) : reply.error();
    if (done && done->fault.empty()) return done;
    rpc.pause(kPause);
    if (rpc.is_over()) return done ? Error{done->fault} : done.error();
  }
}

/// Moves each sequence forward to its listed number. Returns how many sequences were already
/// higher.
Result<std::uint64_t> move_all(const Numbers& numbers, const Target& target,
                               const Addresses& contacts, RpcClient& rpc) {
  Progress progress;
  std::uint64_t done = 0, left_alone = 0;
  for (auto next = numbers.begin(); next != numbers.end();) {
    std::vector<ticket::Move> moves;
    for (; next != numbers.end() && moves.size() < ticket::kMaxMoves; ++next) {
      moves.push_back({next->first, next->second});
    }
    const Result<ticket::Imported> moved = move_some(moves, target, contacts, rpc);
    if (!moved) {
      return Error{"the import stopped after " + std::to_string(done) + " of " +
                   std::to_string(numbers.size()) + " sequences: " + moved.error().message +
                   ". Run the same command again to continue"};
    }
    done += moves.size();
    left_alone += moved->left_alone;
    progress.show("imported", done, numbers.size(), "sequences");
  }
  return left_alone;
}

/// Exports with ordinary reads, for users without the permission to read a snapshot.
int export_pages(const ExportCommand& command, const Addresses& contacts, RpcClient& rpc) {
  const auto timeout_us = static_cast<std::uint64_t>(command.target.timeout.count()) * 1000;
  const auto unnamed = expect<net::QueryReply>(
      rpc.call_leader(contacts, net::QueryCall{ticket::Lookup{{""}}, false, timeout_us}));
  if (!unnamed) return fail(unnamed.error());
  print_note(
      "reading page by page, so the export may not reflect a single point in time. "
      "A consistent snapshot requires the admin permission");
  const std::uint64_t last = unnamed->found.empty() ? 0 : unnamed->found.front().last.value_or(0);
  if (Status printed = print_result(number_line("", last)); !printed) return fail(printed.error());
  ListCommand all;
  all.target = command.target;
  return list(all, rpc);
}

}  // namespace

int export_numbers(const ExportCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const auto member = MemberSnapshot::take(rpc, *contacts);
  if (!member && rpc.has_token()) {
    rpc.renew();
    // The token may lack the permission to read a snapshot. Test this by asking for the member
    // list, which such a token may not read either.
    if (is_forbidden(rpc.call_leader(*contacts, net::MembersCall{}))) {
      return export_pages(command, *contacts, rpc);
    }
  }
  if (!member) return fail(member.error());
  const Status printed = print_sequences(**member);
  return printed ? server::kExitOk
                 : fail(Error{"the list is incomplete: " + printed.error().message});
}

int import_numbers(const ImportCommand& command, RpcClient& rpc) {
  const Result<Numbers> numbers = read_numbers(command.file);
  if (!numbers) return fail(Error{"nothing was changed: " + numbers.error().message});
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const Result<std::uint64_t> left_alone = move_all(*numbers, command.target, *contacts, rpc);
  if (!left_alone) return fail(left_alone.error());
  return print(
      "sequences now at the listed number: " + std::to_string(numbers->size() - *left_alone) +
      "\nsequences that were already higher: " + std::to_string(*left_alone) + "\n");
}

}  // namespace ticketd::cli
