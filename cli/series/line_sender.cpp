#include "cli/series/line_sender.h"

#include <algorithm>
#include <utility>

#include "net/wire/wire.h"

namespace ticketd::cli {
namespace {

/// Leaves room for the last line, and for the rest of the request.
constexpr std::size_t kLinesBytesMax = net::kUsualRequestBytesMax - (4 << 10);
/// Upper bound for the numbers and lengths of an encoded line, and for its users.
constexpr std::size_t kLineFramingBytes = 64 + 2 * series::kUserBytesMax;

}  // namespace

void LineSender::add(series::Document line) {
  if (line.period != request_.period || bytes_ > kLinesBytesMax) flush();
  static_assert(kLinesBytesMax / kLineFramingBytes < series::kPageMax);
  bytes_ += kLineFramingBytes + line.reference.size() + line.period.size() + line.text.size() +
            line.reason.size() + line.fingerprint.size();
  request_.period = line.period;
  request_.documents.push_back(std::move(line));
}

void LineSender::flush() {
  std::vector<series::Document>& lines = request_.documents;
  if (lines.empty()) return;
  if (lines.front().number > lines.back().number) std::ranges::reverse(lines);
  pipeline_.add(request_, [&tally = tally_, count = lines.size()](const series::Outcome&) {
    tally.added += count;
    tally.progress.show("added", tally.added, std::max(tally.expected, tally.added), "numbers");
  });
  lines.clear();
  bytes_ = 0;
}

}  // namespace ticketd::cli
