#include "cli/series/pipeline.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <variant>

#include "net/wire/wire.h"
#include "services/series/description.h"

namespace ticketd::cli {
namespace {

/// Maximum number of references in one request.
constexpr std::size_t kFoundTogetherMax = 400;
static_assert((kFoundTogetherMax + 2) * (series::kTextBytesMax + 16) < net::kUsualRequestBytesMax);

/// Maximum number of requests in a round. The leader loads at most 65 pages at a time.
constexpr std::size_t kRoundReadsMax = 64;
constexpr std::size_t kRoundChangesMax = 256;

/// A round ends once it reads this many pages, or sends one page. Takes wait for what it writes.
constexpr std::uint64_t kRoundPagesMax = 16;

std::uint64_t weight_of(const series::Request& request, std::uint64_t lines) {
  if (const auto* insert = std::get_if<series::Insert>(&request))
    return kRoundPagesMax * insert->documents.size();
  if (const auto* find = std::get_if<series::Find>(&request))
    return kRoundPagesMax * find->references.size();
  return std::min<std::uint64_t>(lines, series::kPageMax);
}

/// The leader refuses an Insert that has overtaken the previous one, because it leaves a hole.
bool must_follow(const series::Request& later, const series::Request& earlier) {
  const auto* second = std::get_if<series::Insert>(&later);
  const auto* first = std::get_if<series::Insert>(&earlier);
  return first != nullptr && second != nullptr && first->series == second->series &&
         first->period == second->period;
}

}  // namespace

void Pipeline::add(series::Request request, OnOutcome on_outcome, std::uint64_t lines) {
  if (std::ranges::any_of(requests_, [&](const auto& each) { return must_follow(request, each); }))
    send();
  if (!status_) return;
  const std::size_t requests_max = is_change(request) ? kRoundChangesMax : kRoundReadsMax;
  weight_ += weight_of(request, lines);
  requests_.push_back(std::move(request));
  callbacks_.push_back(std::move(on_outcome));
  if (requests_.size() >= requests_max || weight_ >= kRoundPagesMax * series::kPageMax) send();
}

void Pipeline::find(const std::string& name, const std::vector<std::string>& references,
                    const std::function<void(const series::Document&)>& on_document) {
  for (std::span rest(references); !rest.empty();) {
    const auto some = rest.first(std::min(kFoundTogetherMax, rest.size()));
    add(series::Find{name, {some.begin(), some.end()}},
        [on_document](const series::Outcome& found) {
          std::ranges::for_each(found.documents, on_document);
        });
    rest = rest.subspan(some.size());
  }
}

Status Pipeline::finish() {
  send();
  return status_;
}

void Pipeline::send() {
  while (status_ && !requests_.empty()) {
    std::vector<series::Answer> answers;
    if (requests_.size() > 1) answers = client_.attempt_together(requests_);
    // Without a connection, the first request goes alone, and finds the leader for the others.
    const std::size_t count = std::max<std::size_t>(answers.size(), 1);
    for (std::size_t i = 0; i < count && status_; ++i) {
      Result<series::Outcome> outcome = client_.ask(
          requests_[i], answers.empty() ? std::nullopt : std::optional(std::move(answers[i])));
      if (!outcome) {
        status_ = outcome.error();
      } else if (callbacks_[i]) {
        callbacks_[i](*std::move(outcome));
      }
    }
    requests_.erase(requests_.begin(), requests_.begin() + static_cast<std::ptrdiff_t>(count));
    callbacks_.erase(callbacks_.begin(), callbacks_.begin() + static_cast<std::ptrdiff_t>(count));
  }
  weight_ = 0;
}

Status show_each(SeriesClient& client, const std::vector<std::string>& names,
                 const std::function<Status(std::vector<series::Outcome>)>& on_shown) {
  for (std::span rest(names); !rest.empty();) {
    const auto some = rest.first(std::min(kRoundReadsMax, rest.size()));
    std::vector<series::Outcome> all;
    Pipeline pipeline(client);
    for (const std::string& name : some) {
      pipeline.add(series::Show{name},
                   [&all](series::Outcome shown) { all.push_back(std::move(shown)); });
    }
    if (Status read = pipeline.finish(); !read) return read;
    for (series::Outcome& shown : all) {
      if (Status read = client.complete(shown); !read) return read;
    }
    if (Status used = on_shown(std::move(all)); !used) return used;
    rest = rest.subspan(some.size());
  }
  return {};
}

}  // namespace ticketd::cli
