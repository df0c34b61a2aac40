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
