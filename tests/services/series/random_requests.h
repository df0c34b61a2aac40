// Draws the requests that random_test.cpp compares with the model.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/random.h"
#include "services/series/encoding.h"
#include "tests/services/series/first_version.h"
#include "tests/sim/series/series_model.h"

namespace ticketd::series {

inline std::string one_of(Random& random, std::initializer_list<const char*> texts) {
  return texts.begin()[random.below(texts.size())];
}

/// 2026-12-30, so that some dates of any_date() are just within the limits, and some just beyond.
/// Ten seconds later, the next day begins at UTC+14.
inline constexpr std::uint64_t kTodayS = 1'798'588'800 + 35'990;

inline Date any_date(Random& random) {
  return Date::parse(random.chance(3, 4)
                         ? one_of(random, {"2026-12-01", "2026-12-31", "2026-12-31", "2026-01-15"})
                         : one_of(random, {"2027-01-01", "2027-01-02", "2027-12-31", "2028-01-01",
                                           "1999-12-31"}))
      .value();
}

/// Draws requests. The model only helps to draw some that can succeed.
class RandomRequests {
 public:
  RandomRequests(Random& random, const sim::SeriesModel& model)
      : random_(random),
        model_(model),
        main_kind_(random.below(kKinds)),
        base_(random.chance(1, 2) ? 0 : kBases.at(random.below(kBases.size()))) {}

  /// Returns a valid change of one of the kinds in the bit set, or a Declare. Without some kinds, a
  /// run stays in states that it would otherwise leave at once, such as a series that has issued no
  /// number.
  Request change(std::uint64_t kinds, std::uint8_t version) {
    while (true) {
      Request drawn = any_change(version);
      if (version > 3) std::visit([this](auto& typed) { this->set_generation(typed); }, drawn);
      if (!decode_request(encode(drawn)) || version < first_version_with(drawn)) continue;
      const bool may_end_pause =
          one_->is_being_replaced && is_one_of<Continue, EndReplacement>(drawn);
      if ((kinds >> drawn.index() & 1) != 0 || is_one_of<Declare>(drawn) || may_end_pause)
        return drawn;
    }
  }

  /// Returns a read of each kind.
  std::vector<Request> reads() {
    choose_target();
    const std::uint64_t limit = random_.between(1, 4);
    return {
        Find{name_, {reference(), reference()}},
        FindNumber{name_, text(base_ + random_.below(8), any_date(random_))},
        Numbers{name_, period_, base_ + random_.below(6), limit},
        Show{name_, one_of(random_, {"", "", "2", "26"}), limit},
        ShowPause{name_},
        List{one_of(random_, {"", "", "s", "st"}), one_of(random_, {"", "", "s", "st"}), limit}};
  }

 private:
  /// A series has no periods, restarts in one of three ways, or has {period}.
  static constexpr std::uint64_t kKinds = 5, kWithPeriod = 4;
  /// Just below the numbers that need another digit, or another byte in a record or a key.
  static constexpr std::array<std::uint64_t, 6> kBases{96, 124, 252, 996, 65'532, 16'777'212};

  bool usually() { return random_.chance(3, 4); }
  std::string reference() { return "r" + std::to_string(random_.below(30)); }
  std::string fingerprint() { return one_of(random_, {"", "", "", "9f2c", "other"}); }
  Restart restart() const { return static_cast<Restart>(kind_ % kWithPeriod); }

  /// Chooses a series, a date and its period. A few requests are made for another kind of series.
  void choose_target() {
    name_ = one_of(random_, {"s", "s", "s", "s", "st", "t"});
    one_ = model_.all().contains(name_) ? &model_.all().at(name_) : &undeclared_;
    kind_ = name_ == "s" ? main_kind_ : name_ == "t" ? 0 : kWithPeriod;
    if (random_.chance(1, 16)) kind_ = random_.below(kKinds);
    choose_period();
  }
  void choose_period() {
    date_ = any_date(random_);
    period_ = kind_ == kWithPeriod ? one_of(random_, {"26", "27", "27", "2", "x2", "e\u0301"})
                                   : sim::label_of(date_, restart());
    // With {yy}, the text of an inserted line of 1999 would mean 2099.
    if (period_.starts_with("1999")) period_.replace(0, 4, "2026");
  }

  /// Some formats of each kind collide with each other.
  std::string format() {
    constexpr std::array kPeriods{"", "{year}", "{yy}{month}", "{yy}{month}{day}", "{period}-"};
    const std::string usual = kPeriods.at(kind_);
    if (random_.chance(1, 3)) return usual + "{number}";
    const std::string prefix = one_of(random_, {"", "", "x", "y"});
    const std::string extra = kind_ == 0   ? one_of(random_, {"", "", "", "{year}-"})
                              : kind_ == 1 ? one_of(random_, {"", "{month}"})
                                           : "";
    return prefix + usual + extra +
           one_of(random_, {"{number}", "{number:2}", "{number:3}", "1{number}"});
  }

  /// Prints a number in any format that the series has had.
  std::string text(std::uint64_t number, Date date) {
    const std::size_t index = random_.below(one_->earlier.size() + 1);
    const Definition& used = index < one_->earlier.size() ? one_->earlier[index] : one_->definition;
    if (!date.is_set() && one_->restarts()) date = sim::date_of_label(period_);
    return sim::NumberText{used.format, period_, number, date}.print();
  }

  Declare declaration() {
    Declare declare{name_,
                    {format(), base_ + (usually() ? 1 : random_.below(3)),
                     random_.chance(1, 8) ? kNumberMax : base_ + random_.between(3, 14)},
                    usually(),
                    usually(),
                    usually()};
    if (!declare.is_explicit) return declare;
    if (random_.chance(1, 4)) declare.definition.format = one_->definition.format;
    declare.names_restart = restart() != Restart::kNever ? usually() : !usually();
    if (declare.names_restart) declare.definition.restart = restart();
    declare.names_dates = random_.chance(1, 2);
    declare.definition.has_ordered_dates = declare.names_dates && usually();
    // The model tries a new format on each number from the start on, so the start must be near.
    declare.omit({!usually(), !usually() && base_ < 256, !usually()});
    return declare;
  }

  /// Returns a line for an Insert: a new one, or one of the register with small changes.
  Document line(std::uint64_t number) {
    Document drawn{
        .state =
            std::array{State::kIssued, State::kIssued, State::kVoid, State::kLost, State::kGap}.at(
                random_.below(5)),
        .number = number};
    if (drawn.state <= State::kVoid) {
      drawn.reference = reference();
      drawn.date = usually() ? date_ : Date{};
      drawn.fingerprint = fingerprint();
    }
    drawn.text = text(number, drawn.date);
    if (drawn.date.is_set() && random_.chance(1, 8)) drawn.date = any_date(random_);
    for (const Document& known : one_->read(Numbers{name_, period_, number, 1}).documents) {
      if (known.number != number || !usually()) continue;
      if (usually()) {
        drawn = known;
        if (known.is_imported && !known.date.is_set() && usually()) drawn.date = date_;
        if (usually()) return drawn;
      }
      drawn.state = known.state;
      drawn.reference = known.reference;
      if (known.reference.empty()) drawn = {known.state, "", "", number, text(number, {})};
    }
    drawn.recorded = {7, "carol"};
    drawn.is_recovered = usually();
    drawn.is_imported = usually();
    if (drawn.state != State::kVoid) return drawn;
    drawn.reason = "canceled";
    drawn.voided = {8, "dan"};
    return drawn;
  }

  /// Returns the last number for a Continue or a Correct.
  std::uint64_t last_number(std::uint8_t version) {
    // The model is too slow for a printed number that is accepted as a counter.
    if (version > 2 && one_->restarts() && !one_->is_paused &&
        sim::prints(one_->definition, ":3}")) {
      const std::string printed = one_->text_for(period_, 7);
      if (printed.find_first_not_of("0123456789") == std::string::npos && !usually())
        return std::stoull(printed);
    }
    return usually() ? base_ + random_.below(6) : 0;
  }

  Take take(const std::string& user, std::uint64_t number, std::uint8_t version) {
    const bool derives_period = restart() != Restart::kNever;
    const bool has_date = derives_period ? random_.chance(7, 8) : usually();
    Take drawn{
        name_,        reference(), derives_period ? "" : period_, user, has_date ? date_ : Date{},
        fingerprint()};
    if (version < 3 || usually()) return drawn;
    if (random_.chance(1, 3)) choose_target();
    drawn.highest = text(number, date_);
    return drawn;
  }

  /// Most takes have the date and the period of the one before, or few batches would succeed.
  TakeMany batch(const std::string& user, std::uint64_t number, std::uint8_t version) {
    std::vector takes{take(user, number, version)};
    for (std::uint64_t left = random_.below(5); left > 0; --left) {
      Take next = takes.back();
      const std::uint64_t share = random_.below(8);
      if (share == 0) {
        next = takes[random_.below(takes.size())];
        if (!usually()) next.fingerprint = fingerprint();
      } else if (share < 3) {
        choose_period();
        next = take(user, number, version);
      } else {
        next.reference = reference();
      }
      takes.push_back(std::move(next));
    }
    const bool has_only_known = !usually();
    for (Take& each : takes) {
      if (has_only_known || random_.chance(1, 8)) repeat_any_line(each);
    }
    return sim::batch_of(takes);
  }

  void repeat_any_line(Take& repeated) {
    std::uint64_t seen = 0;
    for (const auto& [label, period] : one_->periods) {
      for (const Document& known : period.lines) {
        if (known.reference.empty() || random_.below(++seen) > 0) continue;
        repeated.reference = known.reference;
        repeated.period = one_->restarts() ? "" : label;
        repeated.date = known.date;
        repeated.fingerprint = known.fingerprint;
      }
    }
  }

  /// A few requests are meant for an earlier generation.
  void set_generation(auto& request) {
    if constexpr (requires { request.generation; }) {
      if (one_->generation == 0 || !usually()) return;
      request.generation = one_->generation - (random_.chance(1, 8) ? 1 : 0);
    }
  }

  Request any_change(std::uint8_t version) {
    choose_target();
    const std::string user = one_of(random_, {"", "ann", "bob"});
    const std::uint64_t next = one_->next(period_);
    std::uint64_t number =
        usually() ? next - std::min(next, random_.below(3)) : base_ + random_.below(6);
    if (random_.chance(1, one_->is_being_replaced ? 3 : 64)) return EndReplacement{name_};
    if (random_.chance(1, 16)) {
      return BeginReplacement{name_, usually() ? declaration().definition : one_->definition};
    }
    if (random_.chance(1, one_->is_paused ? 16 : 256)) {
      return AwaitNumbers{name_, {{period_, number, text(number, date_)}}};
    }
    if (random_.chance(1, 6)) return batch(user, number, version);
    const std::uint64_t share = random_.below(108);
    if (share < 10) return declaration();
    if (share < 12) return Delete{name_};
    if (share < 18) {
      return Void{name_, reference(), one_of(random_, {"why", "because"}), user, fingerprint()};
    }
    if (share < 20) return Void{name_, text(number, date_), "by number", user};
    if (share < 25) return VoidNumber{name_, text(number, date_), "by number", user};
    if (share < 29 || share >= 104) return Continue{name_, period_, last_number(version), user};
    if (share < 33)
      return Correct{name_, period_, last_number(version), usually() ? number : 0, user};
    // Only earlier releases send a LegacyInsert, and they know no series that restarts.
    if (share < 38 && !one_->restarts()) {
      LegacyInsert add{name_, period_, {}, user};
      for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
        add.numbers.push_back({number, random_.chance(1, 2) ? reference() : ""});
        number += usually() ? 1U : 2U;
      }
      return add;
    }
    if (share < 54) {
      const bool restores = one_->is_paused && usually();
      const auto source = restores ? Source::kRegister : static_cast<Source>(random_.below(3));
      Insert insert{name_, period_, source, {}, user};
      for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
        insert.documents.push_back(line(number));
        number += random_.chance(7, 8) ? 1U : 2U;
      }
      return insert;
    }
    if (share < 61) {
      return Reformat{name_, format(),
                      usually() ? std::nullopt : std::optional(base_ + random_.between(3, 14)),
                      usually() ? std::nullopt : std::optional(restart())};
    }
    if (share < 64) {
      const bool is_whole = random_.chance(1, 8);
      return Close{name_, is_whole ? "" : period_,
                   is_whole && usually() ? std::nullopt : std::optional(number), user, !usually()};
    }
    if (share < 67) return SetOperatorPause{name_, !usually()};
    if (share < 69) return BeginRecoveryPause{};
    if (share < 71) return EndAllRecoveryPauses{};
    if (share < 73) {
      return EndRecoveryPause{name_,
                              usually() ? one_->summary().awaited : std::vector<LastNumber>{}};
    }
    if (share < 75) {
      const std::string day =
          one_of(random_, {"2025-12-31", "2026-01-14", "2026-01-15", "2026-01-31", "2026-12-01",
                           "2026-12-31", "2027-01-01"});
      return CloseUntil{name_, Date::parse(day).value(), user, version > 3 && usually()};
    }
    return take(user, number, version);
  }

  Random& random_;
  const sim::SeriesModel& model_;
  const std::uint64_t main_kind_;
  /// Most numbers are a little higher than this one.
  const std::uint64_t base_;
  const sim::OneSeriesModel undeclared_{};
  /// The results of choose_target().
  std::string name_;
  const sim::OneSeriesModel* one_ = nullptr;
  std::uint64_t kind_ = 0;
  Date date_;
  std::string period_;
};

}  // namespace ticketd::series
