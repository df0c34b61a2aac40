#include "services/series/encoding.h"

#include <algorithm>
#include <set>
#include <utility>

#include "services/request_queue.h"
#include "services/series/checks.h"
#include "services/series/numbering/numbering.h"
#include "services/series/shared_fields.h"

namespace ticketd::series {

namespace {

/// Ample for a message with several escaped texts.
constexpr std::size_t kMessageBytesMax = 8 << 10;
constexpr std::size_t kDetailsMax = 16;
static_assert(kTextBytesMax == services::kFieldBytesMax && kNumberMax == services::kFieldNumberMax);

/// Returns true if the numbers ascend, and no two have the same reference.
bool are_distinct(const auto& lines) {
  std::set<std::string_view> references;
  std::optional<std::uint64_t> previous;
  return std::ranges::all_of(lines, [&](const auto& line) {
    return std::exchange(previous, line.number) < line.number &&
           (line.reference.empty() || references.insert(line.reference).second);
  });
}

/// Returns true if the state machine can apply the request. Unlike check(), this must never become
/// stricter, because it judges old log entries.
bool is_applicable(const Request& request) {
  if (const auto* declare = std::get_if<Declare>(&request)) {
    return Format::parse(declare->definition.format).ok();
  }
  if (const auto* begin = std::get_if<BeginReplacement>(&request)) {
    const Result<Format> format = Format::parse(begin->definition.format);
    return format && check_restart(*format, begin->definition.restart);
  }
  if (const auto* reformat = std::get_if<Reformat>(&request)) {
    return Format::parse(reformat->format).ok();
  }
  if (const auto* add = std::get_if<LegacyInsert>(&request)) return are_distinct(add->numbers);
  const auto* insert = std::get_if<Insert>(&request);
  if (insert == nullptr) return true;
  const auto fits_state = [insert](const Document& line) {
    return line.reference.empty() == (line.state > State::kVoid) &&
           (line.state != State::kBefore ||
            (insert->source == Source::kRegister && insert->documents.size() == 1));
  };
  return are_distinct(insert->documents) && std::ranges::all_of(insert->documents, fits_state);
}

}  // namespace

// --- Requests ------------------------------------------------------------------------------------

void fields(auto& io, Is<Declare> auto& declare) {
  io.name(declare.series);
  io.nested(declare.definition);
  auto& [format, start, max] = declare.omitted;
  io.flags(
      {&declare.is_explicit, &format, &start, &max, &declare.names_restart, &declare.names_dates});
  io.flag(declare.may_take);
  io.flag(declare.may_advance);
}

void fields(auto& io, Is<Reformat> auto& reformat) {
  io.name(reformat.series);
  io.name(reformat.format);
  optional_number(io, reformat.max);
  if (io.present(reformat.restart)) io.nested(*reformat.restart);
}

void fields(auto& io, Is<Delete> auto& request) { io.name(request.series); }

void fields(auto& io, Is<Take> auto& take) {
  io.name(take.series);
  io.name(take.reference);
  io.text(take.period);
  io.text(take.user);
  io.added(take.date, take.fingerprint, take.highest);
}

static void fields(services::FieldWriter& io, const TakeList& takes) {
  io.out.string(takes.bytes());
}

static void fields(services::FieldReader& io, TakeList& takes) {
  std::optional<TakeList> read = TakeList::decode(io.in.string(TakeList::kBytesMax));
  io.require(read.has_value());
  if (read) takes = *std::move(read);
}

void fields(auto& io, Is<TakeMany> auto& request) {
  io.name(request.series);
  fields(io, request.takes);
  io.text(request.user);
  io.text(request.highest);
}

void fields(auto& io, Is<Void> auto& request) {
  io.name(request.series);
  io.name(request.reference);
  io.name(request.reason);
  io.text(request.user);
  io.added(request.fingerprint, request.generation);
}

void fields(auto& io, Is<VoidNumber> auto& request) {
  io.name(request.series);
  io.name(request.text);
  io.name(request.reason);
  io.text(request.user);
}

void fields(auto& io, Is<Continue> auto& request) {
  io.name(request.series);
  io.text(request.period);
  io.number(request.last);
  io.text(request.user);
  io.added(request.generation);
}

void fields(auto& io, Is<Correct> auto& request) {
  io.name(request.series);
  io.text(request.period);
  io.number(request.last);
  io.number(request.instead_of);
  io.text(request.user);
}

void fields(auto& io, Is<Used> auto& used) {
  io.number(used.number);
  io.text(used.reference);
}

void fields(auto& io, Is<LegacyInsert> auto& add) {
  io.name(add.series);
  io.text(add.period);
  io.list(add.numbers, kPageMax);
  io.text(add.user);
}

void fields(auto& io, Is<Insert> auto& insert) {
  io.name(insert.series);
  io.text(insert.period);
  io.choice(insert.source, Source::kRegister);
  io.list(insert.documents, kPageMax);
  io.text(insert.user);
  io.added(insert.generation);
}

void fields(auto& io, Is<Close> auto& close) {
  io.name(close.series);
  io.text(close.period);
  optional_number(io, close.last);
  io.text(close.user);
  io.flag(close.is_restored);
}

void fields(auto& io, Is<CloseUntil> auto& close) {
  io.name(close.series);
  io.nested(close.date);
  io.text(close.user);
  io.added(close.may_wait);
}

void fields(auto& io, Is<BeginReplacement> auto& request) {
  io.name(request.series);
  io.nested(request.definition);
  io.number(request.generation);
}

void fields(auto& io, Is<EndReplacement> auto& request) {
  io.name(request.series);
  io.number(request.generation, 1);
}

void fields(auto& io, Is<SetOperatorPause> auto& request) {
  io.name(request.series);
  io.flag(request.is_paused);
}

void fields(auto& io, Is<AwaitNumbers> auto& request) {
  io.name(request.series);
  io.nested(request.awaited);
}

void fields(auto& io, Is<EndRecoveryPause> auto& resume) {
  io.name(resume.series);
  io.added(resume.awaited);
}

void fields(auto& /*io*/, Is<EndAllRecoveryPauses> auto& /*resume*/) {}
void fields(auto& /*io*/, Is<BeginRecoveryPause> auto& /*pause*/) {}

void fields(auto& io, Is<Find> auto& find) {
  io.name(find.series);
  io.list(find.references, kPageMax);
}

void fields(auto& io, Is<FindNumber> auto& find) {
  io.name(find.series);
  io.name(find.text);
}

void fields(auto& io, Is<Numbers> auto& numbers) {
  io.name(numbers.series);
  io.text(numbers.period);
  io.number(numbers.from, 0, kNumberMax + 1);
  io.number(numbers.limit, 1, kPageMax);
}

void fields(auto& io, Is<Show> auto& show) {
  io.name(show.series);
  io.text(show.after);
  io.number(show.limit, 1, kPageMax);
}

void fields(auto& io, Is<List> auto& list) {
  io.text(list.prefix);
  io.text(list.after);
  io.number(list.limit, 1, kPageMax);
}

void fields(auto& io, Is<ShowPause> auto& show) { io.name(show.series); }

void fields(auto& io, Is<LogEntry> auto& entry) {
  io.number(entry.time_us);
  io.number(entry.wall_clock_s);
  io.list(entry.requests, services::RequestQueue<Request, Answer>::kMaxGroup);
  if (entry.version > 2) {
    io.list(entry.uncomposed_periods, entry.requests.size() * TakeList::kTakesMax);
  }
}

// --- Outcomes ------------------------------------------------------------------------------------

void fields(auto& io, Is<Document> auto& document) {
  io.choice(document.state, State::kGap);
  io.text(document.reference);
  io.text(document.period);
  optional_number(io, document.number);
  io.text(document.text);
  io.nested(document.recorded);
  io.flag(document.is_recovered);
  if (document.state == State::kVoid) {
    io.name(document.reason);
    io.nested(document.voided);
  }
  io.added(document.date, document.fingerprint, document.is_imported);
}

void fields(auto& io, Is<Period> auto& period) {
  io.text(period.label);
  io.number(period.last);
  io.text(period.last_text);
  io.nested(period.counts);
  io.added(period.contents, period.closed);
}

void fields(auto& io, Is<Summary> auto& summary) {
  io.name(summary.name);
  io.nested(summary.definition);
  io.nested(summary.counts);
  io.text(summary.last_period);
  io.text(summary.last_text);
  io.flag(summary.is_paused);
  io.added(summary.is_paused_by_operator, summary.earlier, summary.closed, summary.closed_until,
           summary.awaited);
}

void fields(auto& io, Is<Detail> auto& detail) {
  io.name(detail.name);
  io.text(detail.value);
}

void fields(auto& io, Is<std::vector<Detail>> auto& details) { io.list(details, kDetailsMax); }

void fields(auto& io, Is<NumberRun> auto& run) {
  io.text(run.period, kPeriodBytesMax);
  io.number(run.first);
  io.number(run.count, 1, TakeList::kTakesMax);
  io.nested(run.date);
  io.number(run.format, 0, kReformatsMax);
  io.flag(run.is_new);
}

void fields(auto& io, Is<std::vector<NumberRun>> auto& runs) { io.list(runs, TakeList::kTakesMax); }

/// A reader that does not know the exact verdict keeps the general one.
template <Is<Outcome> Typed>
void fields(auto& io, Typed& outcome) {
  Verdict verdict = general(outcome.verdict);
  std::uint64_t exact =
      verdict == outcome.verdict ? 0 : static_cast<std::uint64_t>(outcome.verdict);
  io.choice(verdict, Verdict::kNoNumber);
  io.text(outcome.message, kMessageBytesMax);
  io.list(outcome.series, kPageMax);
  io.list(outcome.periods, kPageMax);
  io.list(outcome.documents, kPageMax);
  io.flag(outcome.more);
  io.number(outcome.now_s);
  io.added(outcome.paused_s, exact, outcome.details, outcome.runs);
  if constexpr (!std::is_const_v<Typed>) {
    const bool is_known =
        exact <= static_cast<std::uint64_t>(services::refusal_rows().back().verdict) &&
        general(static_cast<Verdict>(exact)) == verdict;
    outcome.verdict = is_known ? static_cast<Verdict>(exact) : verdict;
  }
}

std::string encode(const LogEntry& entry) {
  return services::encoded_entry(kServiceNumber, entry.version, entry);
}

std::string encode(const Request& request) { return encoded(request); }
std::string encode(const Outcome& outcome) { return encoded(outcome); }

Result<LogEntry> decode_entry(std::string_view bytes) {
  const auto version = static_cast<std::uint8_t>(bytes.size() > 1 ? bytes[1] : 0);
  if (version > kEntryVersion) {
    return Error{"a series command that a newer ticketd has written: upgrade this node"};
  }
  auto entry =
      version > 0 ? decoded<LogEntry>(bytes.substr(2), LogEntry{.requests = {}, .version = version})
                  : std::nullopt;
  const auto fits = [](const Request& each) { return is_change(each) && is_applicable(each); };
  if (!entry || !std::ranges::all_of(entry->requests, fits)) {
    return Error{"a malformed series command"};
  }
  return *std::move(entry);
}

std::optional<Request> decode_request(std::string_view bytes) {
  auto request = decoded<Request>(bytes);
  return request && check(*request) && is_applicable(*request) ? std::move(request) : std::nullopt;
}

std::optional<Outcome> decode_outcome(std::string_view bytes) { return decoded<Outcome>(bytes); }

}  // namespace ticketd::series
