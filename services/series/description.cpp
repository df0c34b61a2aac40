#include "services/series/description.h"

#include "services/series/numbering/format.h"

#pragma GCC diagnostic error "-Wmissing-field-initializers"

namespace ticketd::series {
namespace {

/// Has a function for each request, and no default. Numbers, voids and closings are final, so they
/// are idempotent. Only a recovery pauses a series again, and it makes a new cluster, which no copy
/// of a request reaches. A delayed copy of any other change could undo a later one.
struct Descriptions {
  using enum access::Permission;
  using enum IfFull;
  using enum Returns;
  static constexpr raft::LogFormat kAlways = raft::kSeriesSince, kDates = raft::kSeriesDatesSince,
                                   kMoving = raft::kMovingInSince,
                                   kReplacing = raft::kOpenPeriodsSince;
  static constexpr services::Effect kRepeatable = services::Effect::kIdempotent,
                                    kOnce = services::Effect::kNotIdempotent,
                                    kLookup = services::Effect::kRead,
                                    kPage = services::Effect::kLongRead;

  static Description of(const Declare& declare) {
    const Definition& wanted = declare.definition;
    const Result<Format> format = Format::parse(wanted.format);
    const bool is_newer = declare.omitted != Omitted{} || declare.names_restart ||
                          declare.names_dates || (format && format->has_date()) ||
                          wanted != Definition{wanted.format, wanted.start, wanted.max};
    return {declare.may_advance && !declare.may_take ? kAdvance : kTake,
            is_newer ? kDates : kAlways, kOnce, kServedIfRepeated, kSeries};
  }
  static Description of(const Take& take) {
    const bool is_newer = take.date.is_set() || !take.fingerprint.empty();
    const raft::LogFormat format = !take.highest.empty() ? kMoving : is_newer ? kDates : kAlways;
    return {kTake, format, kRepeatable, kServedIfRepeated, kDocument};
  }
  static Description of(const TakeMany&) {
    return {kTake, raft::kTakeManySince, kRepeatable, kServedIfRepeated, kSeries};
  }
  static Description of(const Void& request) {
    const bool is_newer = !request.fingerprint.empty();
    return {kTake, is_newer ? kDates : kAlways, kRepeatable, kServedIfRepeated, kDocument};
  }
  static Description of(const VoidNumber&) {
    return {kTake, kDates, kRepeatable, kServedIfRepeated, kDocument};
  }
  static Description of(const Reformat&) { return {kAdvance, kDates, kOnce, kRefused, kSeries}; }
  static Description of(const Delete&) { return {kDelete, kAlways, kOnce, kServed, kNothing}; }
  static Description of(const Continue&) { return {kAdvance, kAlways, kOnce, kRefused, kSeries}; }
  static Description of(const Correct&) { return {kAdvance, kDates, kOnce, kRefused, kSeries}; }
  static Description of(const CloseUntil& close) {
    return {kAdvance, close.may_wait ? kReplacing : kMoving, kRepeatable, kRefused, kSeries};
  }
  static Description of(const SetOperatorPause&) {
    return {kAdvance, kDates, kOnce, kServed, kSeries};
  }

  // The generation makes a delayed copy harmless.
  static Description of(const BeginReplacement&) {
    return {kDelete, kReplacing, kRepeatable, kRefused, kSeries};
  }
  static Description of(const EndReplacement&) {
    return {kAdvance, kReplacing, kRepeatable, kServed, kSeries};
  }

  // Only an administrator may bring back what a recovery has lost.
  static Description of(const Insert& insert) {
    const bool is_import = insert.source == Source::kImport;
    return {is_import ? kAdvance : kAdmin, kDates, kRepeatable, kRefused, kNothing};
  }
  static Description of(const Close& close) {
    return {close.is_restored ? kAdmin : kAdvance, kDates, kRepeatable, kRefused, kSeries};
  }
  static Description of(const LegacyInsert&) {
    return {kAdmin, kAlways, kRepeatable, kRefused, kNothing};
  }
  static Description of(const BeginRecoveryPause&) {
    return {kAdmin, kAlways, kOnce, kRefused, kNothing};
  }
  static Description of(const EndRecoveryPause&) {
    return {kAdmin, kAlways, kRepeatable, kServed, kNothing};
  }
  static Description of(const EndAllRecoveryPauses&) { return of(EndRecoveryPause{}); }

  static Description of(const Find& find) {
    return {kRead, kAlways, find.references.size() <= 1 ? kLookup : kPage, kServed, kSeries};
  }
  static Description of(const FindNumber&) { return {kRead, kDates, kLookup, kServed, kSeries}; }
  static Description of(const Numbers&) { return {kRead, kAlways, kPage, kServed, kSeries}; }
  static Description of(const Show&) { return {kRead, kAlways, kPage, kServed, kSeries}; }
  static Description of(const ShowPause&) { return {kRead, kDates, kPage, kServed, kSeries}; }
  static Description of(const List&) { return {kRead, kAlways, kPage, kServed, kListOfSeries}; }
};

}  // namespace

Description describe(const Request& request) {
  const auto describe_typed = [](const auto& typed) {
    Description rules = Descriptions::of(typed);
    if constexpr (requires { typed.generation; }) {
      if (typed.generation != 0) rules.first_log_format = Descriptions::kReplacing;
    }
    return rules;
  };
  return std::visit(describe_typed, request);
}

std::string_view advice_after_unknown(services::Effect effect) {
  if (effect != services::Effect::kNotIdempotent) return "Repeat it at any node.";
  return "Look at the series before you repeat it, because a second copy could undo a later "
         "change.";
}

}  // namespace ticketd::series
