#include "cli/load/request.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <sstream>
#include <vector>

#include "base/check.h"
#include "client/http.h"
#include "client/redis.h"
#include "client/zookeeper.h"

namespace ticketd::load {
namespace {

/// Returns the sequence name. If there are several keys, appends `digit` kKeyDigits times as a
/// placeholder for the key index, as in "orders-00000000".
std::string name_with(const Work& work, char digit) {
  return work.keys == 1 ? work.sequence : work.sequence + "-" + std::string(kKeyDigits, digit);
}

std::string http_request(const Work& work, std::string_view host, char digit) {
  client::HttpRequest request{.host = host, .token = work.token};
  if (!work.takes_tickets()) {
    request.method = work.method;
    request.target = work.target;
    request.body = work.body;
    return to_string(request);
  }
  std::string target = "/";
  if (!work.sequence.empty()) target += "seq/" + client::escape_segment(name_with(work, digit));
  if (work.count != 0) target += "?count=" + std::to_string(work.count);
  request.method = "POST";
  request.target = target;
  return to_string(request);
}

std::vector<std::string> words_of(const std::string& command) {
  std::istringstream in(command);
  return {std::istream_iterator<std::string>(in), {}};
}

std::string redis_request(const Work& work, char digit) {
  if (!work.takes_tickets()) return client::redis_command(words_of(work.command));
  std::vector<std::string> words{"TICKET"};
  if (!work.sequence.empty()) words.push_back(name_with(work, digit));
  if (work.count != 0) words.insert(words.end(), {"COUNT", std::to_string(work.count)});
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

std::string request_with(const Work& work, std::string_view host, char digit) {
  if (work.protocol == Protocol::kZookeeper) return zookeeper_request(work);
  return work.protocol == Protocol::kHttp ? http_request(work, host, digit)
                                          : redis_request(work, digit);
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
      request_(request_with(work, host, '0')) {
  ENSURE(keys_ >= 1 && keys_ <= kKeysMax);
  if (keys_ > 1) {
    ENSURE(work.takes_tickets() && !work.sequence.empty());
    const std::string other = request_with(work, host, '9');
    digits_at_ = static_cast<std::size_t>(
        std::mismatch(request_.begin(), request_.end(), other.begin()).first - request_.begin());
  }
}

std::uint64_t RequestWriter::next_key() {
  key_ = (key_ + stride_) % keys_;
  return key_;
}

void RequestWriter::append_to(std::string& out) {
  const std::size_t begin = out.size();
  out += request_;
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
  // Followers forward /seq requests instead of redirecting them, so the client would never find the
  // leader. Send a PUT to / first, which followers do redirect. This PUT is harmless, because
  // advancing a sequence to 0 changes nothing.
  const bool needed =
      work.protocol == Protocol::kHttp && work.takes_tickets() && !work.sequence.empty();
  if (!needed) return "";
  return to_string(
      client::HttpRequest{.method = "PUT", .host = host, .token = work.token, .body = "0"});
}

std::vector<std::string> opening(const Work& work, std::string_view host) {
  std::vector<std::string> requests;
  if (std::string probe = leader_probe(work, host); !probe.empty()) {
    requests.push_back(std::move(probe));
  }
  if (!work.token.empty() && work.protocol == Protocol::kRedis) {
    requests.push_back(client::redis_command({"AUTH", work.token}));
  }
  if (!work.token.empty() && work.protocol == Protocol::kZookeeper) {
    requests.push_back(client::message(kZookeeperXid, client::authenticate(":" + work.token)));
  }
  return requests;
}

Work opening_work(const Work& work) {
  Work asked = work;
  if (work.protocol == Protocol::kRedis) {
    asked.command = "AUTH";
    asked.expect.clear();
  }
  return asked;
}

}  // namespace ticketd::load
