#include "cli/load/request.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <sstream>
#include <vector>

#include "base/check.h"
#include "base/random_id.h"
#include "base/text/format.h"
#include "base/text/percent.h"
#include "cli/protocol_clients/http.h"
#include "cli/protocol_clients/redis.h"
#include "cli/protocol_clients/zookeeper.h"

namespace ticketd::load {
namespace {

/// Stand-ins for the parts that differ between requests.
struct Placeholders {
  /// Every digit of the key index.
  char digit = '0';
  std::string uuid = std::string(UuidWriter::kBytes, '0');
};

/// Returns the sequence name. If there are several keys, appends `digit` kKeyDigits times as a
/// placeholder for the key index, as in "orders-00000000".
std::string name_with(const Work& work, char digit) {
  return work.keys == 1 ? work.sequence : work.sequence + "-" + std::string(kKeyDigits, digit);
}

std::string series_path(const Work& work) { return "/series/" + component_encoded(work.series); }

std::string http_put(const Work& work, std::string_view host, std::string_view target,
                     std::string_view body = "") {
  return to_string(client::HttpRequest{
      .method = "PUT", .target = target, .host = host, .token = work.token, .body = body});
}

std::string http_batch(const Work& work, std::string_view host, const std::string& uuid) {
  const std::string target = series_path(work) + "/takes";
  const std::string take = R"({"reference":")" + uuid + R"("})";
  std::string body = R"({"takes":[)" + take;
  for (std::uint64_t i = 1; i < work.batch; ++i) body.append(",").append(take);
  body += "]}";
  return to_string(client::HttpRequest{
      .method = "POST", .target = target, .host = host, .token = work.token, .body = body});
}

std::string http_request(const Work& work, std::string_view host, const Placeholders& with) {
  if (work.batch != 0) return http_batch(work, host, with.uuid);
  if (!work.series.empty()) return http_put(work, host, series_path(work) + "/refs/" + with.uuid);
  client::HttpRequest request{.host = host, .token = work.token};
  if (!work.takes_tickets()) {
    request.method = work.method;
    request.target = work.target;
    request.body = work.body;
    return to_string(request);
  }
  std::string target = work.timestamps ? "/timestamp" : "/";
  if (!work.sequence.empty()) {
    target += "seq/" + component_encoded(name_with(work, with.digit));
  }
  if (work.count != 0) target += formatted("?count={}", work.count);
  const std::string headers = work.idempotent ? "Idempotency-Key: " + with.uuid + "\r\n" : "";
  request.method = "POST";
  request.target = target;
  request.headers = headers;
  return to_string(request);
}

std::vector<std::string> words_of(const std::string& command) {
  std::istringstream in(command);
  return {std::istream_iterator<std::string>(in), {}};
}

std::string redis_batch(const Work& work, const std::string& uuid) {
  std::vector<std::string> words{"SERIES.MTAKE", work.series};
  for (std::uint64_t i = 0; i < work.batch; ++i) words.insert(words.end(), {"REF", uuid});
  return client::redis_command(words);
}

std::string redis_request(const Work& work, const Placeholders& with) {
  if (work.batch != 0) return redis_batch(work, with.uuid);
  if (!work.series.empty()) return client::redis_command({"SERIES.TAKE", work.series, with.uuid});
  if (!work.takes_tickets()) return client::redis_command(words_of(work.command));
  std::vector<std::string> words{work.timestamps ? "TICKET.TIMESTAMP" : "TICKET"};
  if (!work.sequence.empty()) words.push_back(name_with(work, with.digit));
  if (work.count != 0) words.insert(words.end(), {"COUNT", std::to_string(work.count)});
  if (work.idempotent) words.insert(words.end(), {"IDEMPOTENT", with.uuid});
  return client::redis_command(words);
}

std::string zookeeper_request(const Work& work) {
  std::vector<std::string> words = words_of(work.command);
  words.resize(2);
  const std::string& path = words[1];
  return client::message(
      kZookeeperXid, words[0] == "get" ? client::read(jute::Op::kGetData, path)
                                       : client::create(jute::Op::kCreate, path, work.body,
                                                        client::open_acl(), client::kSequential));
}

std::string request_with(const Work& work, std::string_view host, const Placeholders& with) {
  if (work.protocol == Protocol::kZookeeper) return zookeeper_request(work);
  return work.protocol == Protocol::kHttp ? http_request(work, host, with)
                                          : redis_request(work, with);
}

std::size_t first_difference(const std::string& request, const std::string& other) {
  return static_cast<std::size_t>(std::ranges::mismatch(request, other).in1 - request.begin());
}

std::uint64_t scattering_stride(std::uint64_t keys) {
  std::uint64_t stride = keys * 618 / 1000 + 1;
  while (std::gcd(stride, keys) != 1) {
    ++stride;
  }
  return stride;
}

}  // namespace

RequestWriter::RequestWriter(const Work& work, std::string_view host)
    : keys_(work.keys),
      stride_(scattering_stride(work.keys)),
      request_(request_with(work, host, {})),
      is_ascending_(work.ascending),
      uuids_(random_id()) {
  ENSURE(keys_ >= 1 && keys_ <= kKeysMax);
  if (keys_ > 1) {
    ENSURE(work.takes_tickets() && !work.sequence.empty());
    digits_at_ = first_difference(request_, request_with(work, host, {.digit = '9'}));
  }
  if (work.idempotent || !work.series.empty()) {
    ENSURE(work.takes_tickets() && work.protocol != Protocol::kZookeeper);
    const std::string other =
        request_with(work, host, {.uuid = std::string(UuidWriter::kBytes, 'f')});
    for (std::size_t at = 1; at < other.size(); ++at) {
      if (other[at] != request_[at] && other[at - 1] == request_[at - 1]) uuids_at_.push_back(at);
    }
  }
}

std::uint64_t RequestWriter::next_key() {
  key_ = (key_ + stride_) % keys_;
  return key_;
}

void RequestWriter::append_to(std::string& out) {
  const std::size_t begin = out.size();
  out += request_;
  if (is_ascending_) {
    const auto time = std::chrono::system_clock::now();
    for (const std::size_t at : uuids_at_) uuids_.write_ascending(time, &out[begin + at]);
  } else {
    for (const std::size_t at : uuids_at_) uuids_.write_random(&out[begin + at]);
  }
  if (keys_ == 1) {
    return;
  }
  std::uint64_t rest = next_key();
  for (std::size_t digit = kKeyDigits; digit-- > 0; rest /= 10) {
    out[begin + digits_at_ + digit] = static_cast<char>('0' + rest % 10);
  }
}

std::string leader_probe(const Work& work, std::string_view host) {
  constexpr std::int32_t kSessionTimeoutMs = 30'000;
  if (work.protocol == Protocol::kZookeeper) return client::greeting({}, 0, kSessionTimeoutMs);
  // Followers forward requests for series, timestamps and /seq instead of redirecting them, so the
  // client would never find the leader. First send a request that followers do redirect.
  if (work.protocol == Protocol::kRedis) {
    if (work.timestamps) return client::redis_command({"TICKET.GET", "timestamps"});
    return work.series.empty() ? "" : client::redis_command({"TICKET.GET", work.series});
  }
  // This PUT is harmless, because advancing a sequence to 0 changes nothing.
  const bool is_forwarded = work.timestamps || !work.sequence.empty() || !work.series.empty();
  return work.takes_tickets() && is_forwarded ? http_put(work, host, "/", "0") : "";
}

std::vector<std::string> opening(const Work& work, std::string_view host) {
  std::vector<std::string> requests;
  if (!work.token.empty() && work.protocol == Protocol::kRedis) {
    requests.push_back(client::redis_command({"AUTH", work.token}));
  }
  if (std::string probe = leader_probe(work, host); !probe.empty()) {
    requests.push_back(std::move(probe));
  }
  // A declaration without parameters leaves an existing series as it is.
  if (!work.series.empty()) {
    requests.push_back(work.protocol == Protocol::kRedis
                           ? client::redis_command({"SERIES.CREATE", work.series})
                           : http_put(work, host, series_path(work)));
  }
  if (!work.token.empty() && work.protocol == Protocol::kZookeeper) {
    requests.push_back(client::message(kZookeeperXid, client::authenticate(":" + work.token)));
  }
  return requests;
}

Work opening_work(const Work& work) {
  // The replies to a custom command need not contain tickets.
  Work asked;
  asked.protocol = work.protocol;
  asked.command = "any";
  return asked;
}

}  // namespace ticketd::load
