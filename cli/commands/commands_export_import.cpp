// export, import: copy all sequences with their last numbers from one cluster to another.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/text/format.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/lists/number_list.h"
#include "cli/progress.h"
#include "cli/rpc/attempts.h"
#include "cli/rpc/local_node.h"
#include "cli/rpc/member_snapshot.h"
#include "replica/services.h"
#include "server/run.h"
#include "services/series/records.h"
#include "services/ticket/command.h"
#include "services/ticket/import.h"
#include "services/ticket/records.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::cli {
namespace {

/// Maximum number of sequences that an import names as already higher.
constexpr std::size_t kHigherShown = 20;

/// Prints one line per sequence. The unnamed sequence always comes first, even if it is unused.
Status print_sequences(const MemberSnapshot& member) {
  Result<store::SnapshotReader> snapshot = store::SnapshotReader::open(member, replica::machines());
  if (!snapshot) return snapshot.error();
  bool began = false;
  bool has_series = false;
  while (true) {
    const Result<store::Records> block = snapshot->next();
    if (!block) return block.error();
    if (block->empty()) break;
    std::string text;
    for (const services::Record& record : *block) {
      has_series = has_series || record.key.front() == series::kSeriesTag;
      const auto name = ticket::sequence_name(record.key);
      if (!name) continue;
      if (!began && !name->empty()) text += number_line("", 0);
      began = true;
      text += number_line(*name, ticket::decode_last(record.value).value());
    }
    if (Status printed = print_result(text); !printed) return printed;
  }
  if (has_series) print_note("an export has no series: to save them, use `ticketd backup FILE`");
  return print_result(began ? "" : number_line("", 0));
}

/// Imports one batch of sequences. Retries until the deadline, because imports are idempotent.
Result<ticket::Imported> move_some(const std::vector<ticket::Move>& moves,
                                   const ImportCommand& command, const Addresses& contacts,
                                   RpcClient& rpc) {
  const auto timeout_us = static_cast<std::uint64_t>(command.target.timeout.count()) * 1000;
  const ticket::Kind kind = command.never_used ? ticket::Kind::kCreate : ticket::Kind::kAdvance;
  const net::ServiceCall call{ticket::kCommandType, ticket::encode_import(moves, kind), timeout_us};
  const auto attempt = [&]() -> services::Answer<ticket::Imported> {
    const Result<net::Reply> answer = rpc.call_leader(contacts, call);
    const auto reply = expect<net::ServiceReply>(answer);
    if (is_forbidden(answer)) return std::get<services::Refusal>(service_answer(answer));
    Result<ticket::Imported> done = reply ? ticket::decode_imported(reply->reply) : reply.error();
    if (done && done->fault.empty()) return *done;
    return services::Unknown{done ? done->fault : done.error().message};
  };
  return repeat<ticket::Imported>(rpc, services::Effect::kIdempotent, attempt).outcome;
}

/// Returns the next sequences of a list, as many as fit into one import request and one lookup.
std::vector<ticket::Move> next_batch(Numbers::const_iterator& next, Numbers::const_iterator end) {
  std::vector<ticket::Move> moves;
  for (std::size_t bytes = 0; next != end && moves.size() < ticket::kMaxMoves; ++next) {
    bytes += next->first.size();
    if (bytes > ticket::kMaxLookupBytes) break;
    moves.push_back({next->first, next->second});
  }
  return moves;
}

/// A line of the list, next to the state of its sequence in the cluster.
struct Compared {
  ticket::Move listed;
  /// Unset if the sequence does not exist.
  std::optional<std::uint64_t> last;
  /// The first number of the sequence if it does not exist. Above 0 only after a recovery.
  std::uint64_t beginning = 0;

  bool is_higher() const {
    return last ? *last > listed.last : beginning > 0 && beginning - 1 > listed.last;
  }
  /// Returns a line that says what an import does to the sequence.
  std::string text() const {
    const std::string key = shown_key(listed.sequence) + "  ";
    const std::string number = std::to_string(listed.last);
    if (is_higher() && !last) {
      return formatted(
          "{}starts at {} since a recovery or a restore, higher than {}. If the name was never "
          "used, add --never-used",
          key, beginning, number);
    }
    if (is_higher()) return formatted("{}stays at {}, higher than {}", key, *last, number);
    if (last == listed.last) return formatted("{}stays at {}", key, number);
    return key + (last ? std::to_string(*last) : "(new)") + " -> " + number;
  }
};

/// Compares batches of a list with the cluster. One is used for a whole list.
class Comparison {
 public:
  Comparison(const ImportCommand& command, const Addresses& contacts, RpcClient& rpc)
      : timeout_us_(static_cast<std::uint64_t>(command.target.timeout.count()) * 1000),
        contacts_(contacts),
        rpc_(rpc) {
    if (command.never_used) beginning_ = 0;
  }

  Result<std::vector<Compared>> compare(const std::vector<ticket::Move>& moves) {
    ticket::Lookup lookup;
    for (const ticket::Move& move : moves) lookup.sequences.push_back(move.sequence);
    rpc_.renew();
    const auto reply = expect<net::QueryReply>(
        rpc_.call_leader(contacts_, net::QueryCall{lookup, false, timeout_us_}));
    if (!reply) return reply.error();
    if (reply->found.size() != moves.size()) {
      return Error{"the leader's reply is incomplete: check that all members run the same version"};
    }
    std::vector<Compared> compared;
    for (std::size_t i = 0; i < moves.size(); ++i) {
      std::optional<std::uint64_t> last = reply->found[i].last;
      if (moves[i].sequence.empty()) last = last.value_or(0);
      compared.push_back({moves[i], last, last ? 0 : beginning()});
    }
    return compared;
  }

 private:
  /// Returns the first number of unknown sequences, or 0 if the user may not read the status.
  std::uint64_t beginning() {
    if (beginning_) return *beginning_;
    const auto status = first_answer<net::StatusReply>(rpc_, contacts_, net::StatusCall{});
    if (!status) {
      print_note("cannot check whether a recovery has raised the start of new sequences: " +
                 status.error().message);
    }
    return beginning_.emplace(status ? status->beginning : 0);
  }

  const std::uint64_t timeout_us_;
  const Addresses& contacts_;
  RpcClient& rpc_;
  std::optional<std::uint64_t> beginning_;
};

/// The sequences of a list that were already higher.
struct LeftAlone {
  std::uint64_t count = 0;
  /// Lines that name the first of them.
  std::vector<std::string> notes;

  /// A failed lookup does not fail the import, because a user may have the permission to advance
  /// sequences, but not to read them.
  void name(const Result<std::vector<Compared>>& batch) {
    if (!batch) {
      return notes.push_back("cannot name the sequences that are higher: " + batch.error().message);
    }
    for (const Compared& each : *batch) {
      if (each.is_higher() && notes.size() < kHigherShown) notes.push_back(each.text());
    }
  }
};

/// Moves each sequence forward to its listed number.
Result<LeftAlone> move_all(const Numbers& numbers, const ImportCommand& command,
                           const Addresses& contacts, RpcClient& rpc) {
  Progress progress;
  Comparison comparison(command, contacts, rpc);
  std::uint64_t done = 0;
  LeftAlone left_alone;
  for (auto next = numbers.begin(); next != numbers.end();) {
    const std::vector<ticket::Move> moves = next_batch(next, numbers.end());
    const Result<ticket::Imported> moved = move_some(moves, command, contacts, rpc);
    if (!moved) {
      return Error{formatted(
          "the import stopped after {} of {} sequences: {}. Run the same command again to continue",
          done, numbers.size(), moved.error().message)};
    }
    if (moved->left_alone > 0 && left_alone.count < kHigherShown) {
      left_alone.name(comparison.compare(moves));
    }
    done += moves.size();
    left_alone.count += moved->left_alone;
    progress.show("imported", done, numbers.size(), "sequences");
  }
  if (left_alone.count > kHigherShown) {
    left_alone.notes.emplace_back("more sequences are higher: --dry-run lists them all");
  }
  return left_alone;
}

/// Prints what move_all() would do to each sequence.
int dry_run(const Numbers& numbers, const ImportCommand& command, const Addresses& contacts,
            RpcClient& rpc) {
  Comparison comparison(command, contacts, rpc);
  std::uint64_t higher = 0;
  for (auto next = numbers.begin(); next != numbers.end();) {
    const auto compared = comparison.compare(next_batch(next, numbers.end()));
    if (!compared) return fail(compared.error());
    std::string text;
    for (const Compared& each : *compared) {
      text += each.text() + "\n";
      higher += each.is_higher() ? 1U : 0U;
    }
    if (Status printed = print_result(text); !printed) return fail(printed.error());
  }
  return print(
      formatted("dry run, nothing was changed\n"
                "sequences that would be at the listed number: {}\n"
                "sequences that are already higher: {}\n",
                numbers.size() - higher, higher));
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
  const Result<Numbers> numbers = read_numbers(command.file, command.encoding);
  if (!numbers) return fail(Error{"nothing was changed: " + numbers.error().message});
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  if (command.dry_run) return dry_run(*numbers, command, *contacts, rpc);
  const Result<LeftAlone> left_alone = move_all(*numbers, command, *contacts, rpc);
  if (!left_alone) return fail(left_alone.error());
  for (const std::string& note : left_alone->notes) print_note(note);
  return print(
      formatted("sequences now at the listed number: {}\n"
                "sequences that were already higher: {}\n",
                numbers->size() - left_alone->count, left_alone->count));
}

}  // namespace ticketd::cli
