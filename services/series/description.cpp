#include "services/series/description.h"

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
  static constexpr services::Effect kRepeatable = services::Effect::kIdempotent,
                                    kOnce = services::Effect::kNotIdempotent,
                                    kLookup = services::Effect::kRead,
                                    kPage = services::Effect::kLongRead;

  static Description of(const Declare& declare) {
    const bool only_advances = declare.may_advance && !declare.may_take;
    return {only_advances ? kAdvance : kTake, kOnce, kServedIfRepeated, kSeries};
  }
  static Description of(const Take&) { return {kTake, kRepeatable, kServedIfRepeated, kDocument}; }
  static Description of(const TakeMany&) {
    return {kTake, kRepeatable, kServedIfRepeated, kSeries};
  }
  static Description of(const Void&) { return {kTake, kRepeatable, kServedIfRepeated, kDocument}; }
  static Description of(const VoidNumber&) {
    return {kTake, kRepeatable, kServedIfRepeated, kDocument};
  }
  static Description of(const Reformat&) { return {kAdvance, kOnce, kRefused, kSeries}; }
  static Description of(const Delete&) { return {kDelete, kOnce, kServed, kNothing}; }
  static Description of(const Continue&) { return {kAdvance, kOnce, kRefused, kSeries}; }
  static Description of(const Correct&) { return {kAdvance, kOnce, kRefused, kSeries}; }
  static Description of(const CloseUntil&) { return {kAdvance, kRepeatable, kRefused, kSeries}; }
  static Description of(const SetOperatorPause&) { return {kAdvance, kOnce, kServed, kSeries}; }

  // The generation makes a delayed copy harmless.
  static Description of(const BeginReplacement&) {
    return {kDelete, kRepeatable, kRefused, kSeries};
  }
  static Description of(const EndReplacement&) { return {kAdvance, kRepeatable, kServed, kSeries}; }

  // Only an administrator may bring back what a recovery has lost.
  static Description of(const Insert& insert) {
    const bool is_import = insert.source == Source::kImport;
    return {is_import ? kAdvance : kAdmin, kRepeatable, kRefused, kNothing};
  }
  static Description of(const Close& close) {
    return {close.is_restored ? kAdmin : kAdvance, kRepeatable, kRefused, kSeries};
  }
  static Description of(const LegacyInsert&) { return {kAdmin, kRepeatable, kRefused, kNothing}; }
  static Description of(const BeginRecoveryPause&) { return {kAdmin, kOnce, kRefused, kNothing}; }
  static Description of(const AwaitNumbers&) { return {kAdmin, kOnce, kRefused, kNothing}; }
  static Description of(const EndRecoveryPause&) {
    return {kAdmin, kRepeatable, kServed, kNothing};
  }
  static Description of(const EndAllRecoveryPauses&) { return of(EndRecoveryPause{}); }

  static Description of(const Find& find) {
    return {kRead, find.references.size() <= 1 ? kLookup : kPage, kServed, kSeries};
  }
  static Description of(const FindNumber&) { return {kRead, kLookup, kServed, kSeries}; }
  static Description of(const Numbers&) { return {kRead, kPage, kServed, kSeries}; }
  static Description of(const Show&) { return {kRead, kPage, kServed, kSeries}; }
  static Description of(const ShowPause&) { return {kRead, kPage, kServed, kSeries}; }
  static Description of(const List&) { return {kRead, kPage, kServed, kListOfSeries}; }
};

}  // namespace

Description describe(const Request& request) {
  return std::visit([](const auto& typed) { return Descriptions::of(typed); }, request);
}

std::string_view advice_after_unknown(services::Effect effect) {
  if (effect != services::Effect::kNotIdempotent) return "Repeat it at any node.";
  return "Look at the series before you repeat it, because a second copy could undo a later "
         "change.";
}

}  // namespace ticketd::series
