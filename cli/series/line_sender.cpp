#include "cli/series/line_sender.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "net/wire/wire.h"

namespace ticketd::cli {
namespace {

/// Leaves room for the last line, and for the rest of the request.
constexpr std::size_t kLinesBytesMax = net::kClientBytesMax - (4 << 10);
/// Upper bound for the numbers and lengths of an encoded line, and for its users.
constexpr std::size_t kLineFramingBytes = 64 + 2 * series::kUserBytesMax;

}  // namespace

std::string misfit_of(const series::Document& line, const series::Numbering& numbering,
                      std::uint64_t now_s) {
  const std::optional<series::PrintedNumber> printed = numbering.read(line.text);
  if (line.number > numbering.definition().max) return " is above the max: raise that first";
  if (!printed || printed->place != series::Place{line.period, *line.number}) {
    return " is not the text of number " + std::to_string(*line.number) +
           (line.period.empty() ? "" : " of period " + line.period);
  }
  const series::Date shown = printed->imprint.date;
  const series::Format& format = numbering.formats().at(printed->imprint.format);
  if (!line.reference.empty() &&
      format.text(line.period, *line.number, shown.completed_by(series::Date::of(2000, 1, 1))) !=
          line.text) {
    return " has question marks in place of its date";
  }
  if (!shown.agrees_with(line.date)) return " cannot have the date " + line.date.text();
  // With {yy}, a number of 1999 would begin the period 2099.
  const series::Date date = line.date.completed_by(shown);
  const Status is_due = check_not_future(numbering.definition(), date, now_s);
  return is_due ? "" : ": " + is_due.error().message;
}

Status LineSender::add(series::Document line) {
  if (line.period != request_.period || bytes_ > kLinesBytesMax) {
    if (Status sent = flush(); !sent) return sent;
  }
  static_assert(kLinesBytesMax / kLineFramingBytes < series::kPageMax);
  bytes_ += kLineFramingBytes + line.reference.size() + line.period.size() + line.text.size() +
            line.reason.size() + line.fingerprint.size();
  request_.period = line.period;
  request_.documents.push_back(std::move(line));
  return {};
}

Status LineSender::flush() {
  std::vector<series::Document>& lines = request_.documents;
  if (lines.empty()) return {};
  if (lines.front().number > lines.back().number) std::ranges::reverse(lines);
  if (const auto added = client_.ask(request_); !added) return added.error();
  sent_ += lines.size();
  progress_.show("added", sent_, std::max(expected_, sent_), "numbers");
  lines.clear();
  bytes_ = 0;
  return {};
}

}  // namespace ticketd::cli
