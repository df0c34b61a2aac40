// The rules of docs/series.md for all requests, including pauses and permissions. Each register is
// a vector, and all counts are computed from it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "services/series/format.h"
#include "services/series/request.h"

namespace ticketd::series {

/// Predicts each outcome except for its message.
class Model {
 public:
  Outcome ask(const Request& request) {
    return std::visit([this](const auto& typed) { return dispatch(typed); }, request);
  }

  std::uint64_t now_s = 0;

 private:
  using enum Verdict;
  struct One {
    /// Only summarize() fills in the counts and the last text.
    Summary summary;
    /// A register is never empty. A line of State::kBefore comes first.
    std::map<std::string, std::vector<Document>> registers{};
    std::vector<Document> early_voids{};
    /// The highest number that a period has continued after, even if it was corrected.
    std::optional<std::uint64_t> highest_before{};

    const Definition& definition() const { return summary.definition; }
    std::uint64_t next(const std::string& period) const {
      return registers.contains(period) ? *registers.at(period).back().number + 1
                                        : definition().start;
    }
    std::string text(const std::string& period, std::uint64_t number) const {
      return Format::parse(definition().format)->text(period, number);
    }
    Document* find(const std::string& reference) {
      for (auto& [period, lines] : registers) {
        const auto line = std::ranges::find(lines, reference, &Document::reference);
        if (line != lines.end()) return &*line;
      }
      const auto early = std::ranges::find(early_voids, reference, &Document::reference);
      return early == early_voids.end() ? nullptr : &*early;
    }
    Document& append(Document line) {
      const bool is_take = line.state == State::kIssued && !line.is_recovered;
      if (is_take || line.period > summary.last_period) summary.last_period = line.period;
      line.text = text(line.period, *line.number);
      return registers[line.period].emplace_back(line);
    }
    Summary summarize() const {
      Summary all = summary;
      for (const auto& [period, lines] : registers) count(lines, all.counts);
      if (registers.contains(all.last_period))
        all.last_text = text(all.last_period, next(all.last_period) - 1);
      return all;
    }
  };

  static void count(const std::vector<Document>& lines, Counts& counts) {
    for (const Document& line : lines) {
      counts.issued += line.state == State::kIssued ? 1 : 0;
      counts.voids += line.state == State::kVoid ? 1 : 0;
      counts.lost += line.state == State::kLost ? 1 : 0;
    }
  }
  static bool has_period(const Definition& definition) {
    return definition.format.find("{period}") != std::string::npos;
  }
  template <class T>
  static void add(const T& element, std::vector<T>& page, std::uint64_t limit, bool& more) {
    more = page.size() == limit;
    if (!more) page.push_back(element);
  }

  template <class Typed>
  Outcome dispatch(const Typed& request) {
    if constexpr (std::is_same_v<Typed, Declare> || !requires { request.series; }) {
      return run(request);
    } else {
      if (!all_.contains(request.series)) return {Verdict::kNoSeries};
      One& one = all_.at(request.series);
      Outcome outcome;
      if (!is_change(request)) outcome.series = {one.summarize()};
      if constexpr (requires { request.period; }) {
        const bool is_wrong = request.period.empty() == has_period(one.definition());
        if (is_wrong) outcome.verdict = Verdict::kWrongPeriod;
      }
      if (outcome.verdict == Verdict::kDone) outcome.verdict = run(one, request, outcome);
      return outcome;
    }
  }

  Outcome run(const Declare& declare) {
    Definition wanted = declare.definition;
    if (all_.contains(declare.series)) {
      const Definition& has = all_[declare.series].definition();
      if (declare.omitted.format) wanted.format = has.format;
      if (declare.omitted.start) wanted.start = has.start;
      if (declare.omitted.max) wanted.max = has.max;
    }
    if (!all_.contains(declare.series)) {
      if (!declare.may_take) return {kForbidden};
      all_[declare.series] = {{.name = declare.series, .is_paused = are_new_ones_paused_}};
    } else if (const Verdict verdict = redefine(all_[declare.series], declare, wanted);
               verdict != kDone) {
      if (verdict != kRepeated) return {verdict};
      return {.verdict = verdict, .series = {all_[declare.series].summarize()}};
    }
    One& one = all_[declare.series];
    one.summary.definition = wanted;
    for (auto& [period, lines] : one.registers) lines[0].text = one.text(period, *lines[0].number);
    return {.series = {one.summarize()}};
  }
  static Verdict redefine(const One& one, const Declare& declare, const Definition& wanted) {
    const Definition& has = one.definition();
    if (has == wanted) return kRepeated;
    const bool has_issued = !one.summarize().counts.is_empty();
    const bool only_raises_max = wanted.max > has.max && wanted.max != kNumberMax &&
                                 wanted == Definition{has.format, has.start, wanted.max};
    if (only_raises_max && (has_issued || !declare.may_take)) {
      return declare.may_advance ? kDone : kForbidden;
    }
    if (has_issued || !declare.is_explicit) return kConflict;
    if (one.highest_before) {
      if (wanted.start != has.start || wanted.max < one.highest_before) return kConflict;
      if (has_period(wanted) != has_period(has)) return kConflict;
    }
    return declare.may_take ? kDone : kForbidden;
  }
  Outcome run(const Pause&) {
    paused_s_ = now_s;
    return pause_all(true);
  }
  Outcome run(const ResumeAll&) {
    return are_new_ones_paused_ ? pause_all(false) : Outcome{kRepeated};
  }
  Outcome pause_all(bool is_paused) {
    are_new_ones_paused_ = is_paused;
    for (auto& [name, one] : all_) one.summary.is_paused = is_paused;
    return {};
  }
  Outcome run(const List& list) {
    Outcome outcome;
    for (const auto& [name, one] : all_) {
      if (!name.starts_with(list.prefix) || name <= list.after) continue;
      add(one.summarize(), outcome.series, list.limit, outcome.more);
    }
    return outcome;
  }

  Verdict run(One& one, const Resume&, Outcome&) {
    return std::exchange(one.summary.is_paused, false) ? kDone : kRepeated;
  }
  Verdict run(One& one, const Delete& request, Outcome&) {
    if (!one.summarize().counts.is_empty()) return kConflict;
    all_.erase(request.series);
    return kDone;
  }
  Verdict run(One& one, const Take& take, Outcome& outcome) {
    if (const Document* known = one.find(take.reference)) {
      outcome.documents = {*known};
      if (known->state == State::kVoid) return kVoid;
      return known->period == take.period ? kRepeated : kOtherPeriod;
    }
    if (one.summary.is_paused) return kPaused;
    const std::uint64_t number = one.next(take.period);
    if (number > one.definition().max) return kConflict;
    outcome.documents = {
        one.append({State::kIssued, take.reference, take.period, number, "", {now_s, take.user}})};
    return kDone;
  }
  Verdict run(One& one, const Void& request, Outcome& outcome) {
    const Stamp stamp{now_s, request.user};
    if (!one.find(request.reference)) {
      for (const auto& [period, lines] : one.registers) {
        for (std::uint64_t number = 0; number <= lines.back().number; ++number) {
          const bool is_number = one.text(period, number) == request.reference;
          if (is_number && one.definition().format != "{number}") return kConflict;
        }
      }
      if (one.summary.is_paused) return kPaused;
      one.early_voids.push_back({.reference = request.reference, .recorded = stamp});
    }
    Document& known = *one.find(request.reference);
    const bool is_repeated = std::exchange(known.state, State::kVoid) == State::kVoid;
    if (!is_repeated) std::tie(known.reason, known.voided) = std::tie(request.reason, stamp);
    outcome.documents = {known};
    return is_repeated ? kRepeated : kDone;
  }
  Verdict run(One& one, const Correct& request, Outcome& outcome) {
    return run(one, {request.series, request.period, request.last, request.user}, outcome,
               request.instead_of);
  }
  Verdict run(One& one, const Continue& request, Outcome& outcome,
              std::optional<std::uint64_t> instead_of = {}) {
    const auto& [name, period, last, user] = request;
    const auto lines = one.registers.contains(period) ? one.registers[period] : outcome.documents;
    const bool continues = !lines.empty() && lines[0].state == State::kBefore;
    const std::uint64_t start = one.definition().start;
    const bool is_repeated = last + 1 == (continues ? *lines[0].number + 1 : start);
    if (!is_repeated) {
      if (lines.size() > (continues ? 1U : 0U) || last > one.definition().max) return kConflict;
      if (instead_of && (!continues || lines[0].number != instead_of)) return kConflict;
      if (instead_of ? last + 1 < start : last < one.next(period)) return kConflict;
      one.registers.erase(period);
      if (period.empty()) one.highest_before.reset();
      if (last >= start) {
        one.append({State::kBefore, "", period, last, "", {now_s, user}});
        one.highest_before = std::max(one.highest_before.value_or(0), last);
      } else if (one.summary.last_period == period) {
        one.summary.last_period.clear();
      }
    }
    Summary& summary = outcome.series.emplace_back(one.summarize());
    summary.last_period = period;
    summary.last_text = one.registers.contains(period) ? one.registers[period].back().text : "";
    return is_repeated ? kRepeated : kDone;
  }
  Verdict run(One& original, const Add& request, Outcome&) {
    One one = original;
    for (const auto& [number, reference] : request.numbers) {
      const Document added{reference.empty() ? State::kLost : State::kIssued,
                           reference,
                           request.period,
                           number,
                           one.text(request.period, number),
                           {now_s, request.user},
                           true};
      if (const Document* known = reference.empty() ? nullptr : one.find(reference)) {
        if (known->number == number && known->period == request.period) continue;
        return kConflict;
      }
      if (number == one.next(request.period) && number <= one.definition().max) {
        one.append(added);
        continue;
      }
      std::vector<Document>& lines = one.registers[request.period];
      const auto line = std::ranges::find(lines, std::optional(number), &Document::number);
      if (line == lines.end() || line->state == State::kBefore) return kConflict;
      if (reference.empty()) continue;
      if (line->state != State::kLost) return kConflict;
      *line = added;
    }
    original = one;
    return kDone;
  }

  Verdict run(One& one, const Find& find, Outcome& outcome) {
    for (const std::string& reference : find.references) {
      if (const Document* known = one.find(reference)) outcome.documents.push_back(*known);
    }
    return kDone;
  }
  Verdict run(One& one, const Numbers& read, Outcome& outcome) {
    if (!one.registers.contains(read.period)) return kDone;
    for (const Document& line : one.registers[read.period]) {
      if (line.number >= read.from) add(line, outcome.documents, read.limit, outcome.more);
    }
    return kDone;
  }
  Verdict run(One&, const ShowPause&, Outcome& outcome) {
    outcome.paused_s = paused_s_;
    return kDone;
  }
  Verdict run(One& one, const Show& show, Outcome& outcome) {
    for (const auto& [label, lines] : one.registers) {
      Period period{label, *lines.back().number, lines.back().text};
      count(lines, period.counts);
      if (show.after.empty() || label > show.after) {
        add(period, outcome.periods, show.limit, outcome.more);
      }
    }
    return kDone;
  }

  std::map<std::string, One> all_;
  bool are_new_ones_paused_ = false;
  std::uint64_t paused_s_ = 0;
};

}  // namespace ticketd::series
