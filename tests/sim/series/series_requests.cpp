#include "tests/sim/series/series_requests.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <utility>

#include "base/text/format.h"
#include "tests/sim/series/number_texts.h"

namespace ticketd::sim {

series::Request SeriesRequests::draw(const SeriesModel& model) {
  // A user that no other request has identifies the request in the log.
  const std::string user = formatted("user-{}", ++count_);
  const std::uint64_t newest = count_ / kRequestsPerSeries;
  const std::uint64_t index = random_.chance(3, 4) ? newest : random_.below(newest + 1);
  const std::string name = name_of(index);
  const OneSeriesModel* one = model.all().contains(name) ? &model.all().at(name) : nullptr;
  if (random_.chance(1, one != nullptr ? 12 : 2)) {
    const std::string format = one != nullptr ? one->definition.format : format_of(index);
    series::Declare declare{name, {format, start_of(index), max(index)}};
    if (kind_of(index) != Kind::kDated) return declare;
    declare.definition.restart = series::Restart::kMonthly;
    declare.names_restart = declare.names_dates = declare.definition.has_ordered_dates = true;
    return declare;
  }
  if (one != nullptr && random_.chance(1, one->issues_numbers() ? 128 : 4)) {
    return series::SetOperatorPause{name, one->issues_numbers()};
  }
  if (one != nullptr && !one->periods.empty() && random_.chance(1, 8)) {
    return draw_for_numbers(*one, index, user);
  }
  if (random_.chance(1, 32)) return draw_for_spare(user);
  if (random_.chance(1, 16)) return draw_for_replacement(model, user);
  if (random_.chance(1, 32)) return series::List{"s", random_.chance(1, 2) ? name : "", limit()};
  const std::uint64_t kind = random_.below(100);
  if (kind < 35) {
    series::Take fresh = take(add_reference(index), user);
    if (one != nullptr && random_.chance(1, 3)) fresh.highest = highest(*one);
    return fresh;
  }
  if (kind < 39) return series::Void{name, reference(add_reference(index)), "never placed", user};
  if (kind < 44) {
    const std::uint64_t last = random_.chance(1, 8) ? 0 : start_of(index) - 1 + random_.below(8);
    return series::Continue{name, period(index, random_.below(3)), last, user};
  }
  if (kind < 52) {
    return series::Numbers{name, period(index), random_.below(start_of(index) + 20), limit()};
  }
  if (kind < 60) return series::Show{name, random_.chance(1, 4) ? period(index) : "", limit()};
  const std::uint64_t id = old_reference();
  const std::string owner = name_of(drafts_[id].series);
  if (kind < 80) return take(id, user);
  if (kind < 88) return series::Void{owner, reference(id), "by " + user, user, fingerprint(id)};
  series::Find find{owner, {reference(id)}};
  while (random_.chance(1, 3)) find.references.push_back(reference(old_reference()));
  return find;
}

std::vector<series::Request> SeriesRequests::draw_group() {
  const std::uint64_t index = count_ / kRequestsPerSeries;
  std::vector<series::Request> takes;
  for (std::uint64_t left = random_.between(2, 5); left > 0; --left) {
    const std::string user = formatted("user-{}", ++count_);
    if (random_.chance(3, 4)) add_reference(index);
    takes.emplace_back(take(drafts_.size() - 1, user));
  }
  return takes;
}

series::TakeMany SeriesRequests::draw_batch(const SeriesModel& model) {
  const std::string user = formatted("user-{}", ++count_);
  if (repeated_batch_ && random_.chance(1, 4)) {
    repeated_batch_->user = user;
    return *repeated_batch_;
  }
  const std::uint64_t index = count_ / kRequestsPerSeries;
  const auto one = model.all().find(name_of(index));
  std::vector takes{take(add_reference(index), user)};
  if (one != model.all().end() && random_.chance(1, 4)) takes[0].highest = highest(one->second);
  for (std::uint64_t left = log_uniform(random_, 1, 12); left > 0; --left) {
    series::Take next = takes.back();
    if (random_.chance(1, 4)) {
      next = take(random_.chance(1, 2) ? old_reference() : add_reference(index), user);
    } else if (random_.chance(7, 8)) {
      next.reference = reference(drafts_.size());
      next.fingerprint = fingerprint(drafts_.size());
      drafts_.push_back({index, next.date});
    }
    takes.push_back(std::move(next));
  }
  if (random_.chance(1, 4)) repeat_later(batch_of(takes));
  return batch_of(takes);
}

series::Take SeriesRequests::take(std::uint64_t id, const std::string& user) {
  auto [index, day] = drafts_[id];
  if (random_.chance(1, 16)) day = random_.chance(1, 4) ? series::Date::of(9000, 1, 1) : date();
  const std::string label = kind_of(index) == Kind::kDated ? "" : period(index);
  return {name_of(index), reference(id), label, user, day, fingerprint(id)};
}

std::string SeriesRequests::highest(const OneSeriesModel& one) {
  const series::Summary now = one.summary();
  return random_.chance(3, 4) ? now.last_text
                              : one.text_for(now.last_period, one.next(now.last_period));
}

series::Insert SeriesRequests::draw_import(const OneSeriesModel& one, const std::string& label,
                                           const std::string& user) {
  const OneSeriesModel::Period& numbers = one.periods.at(label);
  const std::uint64_t number =
      numbers.first > 0 && random_.chance(1, 2) ? numbers.first - 1 : numbers.next();
  series::Document line{
      .reference = "old-" + user, .number = number, .text = one.text_for(label, number)};
  if (numbers.last().is_imported && random_.chance(1, 2)) {
    line = numbers.last();
    line.date = date();
  }
  return {one.name, label, series::Source::kImport, {line}, user};
}

series::Request SeriesRequests::draw_for_numbers(const OneSeriesModel& one, std::uint64_t index,
                                                 const std::string& user) {
  const auto skipped = static_cast<std::ptrdiff_t>(random_.below(one.periods.size()));
  const auto& [label, numbers] = *std::next(one.periods.begin(), skipped);
  const std::uint64_t kind = random_.below(10);
  if (kind < 2) {
    // The prefix 1 can make the texts of two formats collide.
    const std::string prefix = std::array{"", "1", "A", "B"}.at(random_.below(4));
    return series::Reformat{one.name, prefix + format_of(index), max(index)};
  }
  // The current period is seldom closed, because its takes would then all fail.
  if (kind < 4 && (label != one.periods.rbegin()->first || random_.chance(1, 8))) {
    return series::Close{one.name, label, numbers.next() - 1, user};
  }
  if (kind == 4 || kind == 8) return draw_import(one, label, user);
  if (kind == 9) {
    // The 28th stays open for the check of a recovery.
    const series::Date day = date_of_request(count_ + random_.below(kRequestsPerPeriod));
    if (day.day() < 28) return series::CloseUntil{one.name, day, user};
  }
  if (numbers.lines.empty()) return series::FindNumber{one.name, numbers.last().text};
  if (kind == 6 && numbers.last().is_imported)
    return series::Continue{one.name, label, numbers.next() + 1, user};
  const std::string& text = numbers.lines[random_.below(numbers.lines.size())].text;
  if (kind == 5) return series::FindNumber{one.name, text};
  return series::VoidNumber{one.name, text, "entered twice", user};
}

series::Request SeriesRequests::draw_for_spare(const std::string& user) {
  switch (random_.below(6)) {
    case 0:
      return series::Delete{"spare"};
    case 1:
      return series::Continue{"spare", "", random_.below(8), user};
    case 2:
      return series::Show{"spare"};
    default:
      return series::Declare{"spare"};
  }
}

series::Request SeriesRequests::draw_for_replacement(const SeriesModel& model,
                                                     const std::string& user) {
  const std::string name = formatted("spare-{}", count_ / kRequestsPerSeries);
  if (!model.all().contains(name)) return series::Declare{name};
  const OneSeriesModel& one = model.all().at(name);
  const std::uint64_t kind = random_.below(8), number = one.next("");
  if (kind == 0) return series::Take{name, user, "", user};
  if (kind < 3) return series::BeginReplacement{name, {user + "-{number}"}, one.generation};
  if (kind < 5) return series::EndReplacement{name, one.generation};
  const series::Document line{
      .reference = user, .number = number, .text = one.text_for("", number)};
  return series::Insert{name, "", series::Source::kImport, {line}, user, one.generation};
}

std::string SeriesRequests::format_of(std::uint64_t index) const {
  constexpr std::array kFormats{"INV-{period}-{number}", "{number}", "{yy}{month}-{number:3}"};
  return kFormats.at(static_cast<std::size_t>(kind_of(index)));
}

std::uint64_t SeriesRequests::max(std::uint64_t index) {
  return start_of(index) + random_.below(count_ / 4 + 16);
}

std::string SeriesRequests::reference(std::uint64_t id) {
  if (id % 4 >= 2) return formatted("order-{}", id);
  const char* digits = id % 4 == 0 ? "0123456789abcdef" : "0123456789ABCDEF";
  Random random(id / 4);
  std::string uuid = "xxxxxxxx-xxxx-4xxx-xxxx-xxxxxxxxxxxx";
  for (char& letter : uuid) {
    if (letter == 'x') letter = digits[random.below(16)];
  }
  return uuid;
}

std::string SeriesRequests::fingerprint(std::uint64_t id) {
  if (random_.chance(1, 16)) return "of another document";
  return id % 3 == 0 ? std::to_string(id) : "";
}

std::uint64_t SeriesRequests::add_reference(std::uint64_t index) {
  const bool has_date = kind_of(index) == Kind::kDated || random_.chance(1, 4);
  drafts_.push_back({index, has_date ? date() : series::Date{}});
  return drafts_.size() - 1;
}

std::uint64_t SeriesRequests::old_reference() {
  const std::uint64_t all = drafts_.size();
  return all - 1 - random_.below(random_.chance(1, 2) ? all : std::min<std::uint64_t>(all, 3));
}

series::Date SeriesRequests::date(std::uint64_t months_ahead) {
  const std::uint64_t back = random_.chance(1, 8) ? random_.below(kRequestsPerPeriod) : 0;
  return date_of_request(count_ + (1 + months_ahead) * kRequestsPerPeriod - back);
}

series::Date SeriesRequests::date_of_request(std::uint64_t at) {
  const auto months = static_cast<unsigned>(at / kRequestsPerPeriod);
  const auto day = static_cast<unsigned>(at % kRequestsPerPeriod * 28 / kRequestsPerPeriod);
  return series::Date::of(2026 + months / 12, 1 + months % 12, 1 + day);
}

std::string SeriesRequests::period(std::uint64_t index, std::uint64_t ahead) {
  if ((kind_of(index) != Kind::kPlain) == random_.chance(1, 32)) return "";
  return label_of(date(ahead), series::Restart::kMonthly) +
         (random_.chance(1, 64) ? "e\u0301" : "");
}

}  // namespace ticketd::sim
