#include "redis/lua/scripts.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "redis/commands.h"
#include "redis/limits.h"
#include "redis/refusals.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

Scripts::Bytecode Scripts::use(const std::string& raw_digest) {
  const auto found = cache_.find(raw_digest);
  if (found == cache_.end()) return nullptr;
  found->second.used = ++uses_;
  return found->second.bytecode;
}

bool Scripts::may_compile(std::size_t bytes) {
  const auto now = std::chrono::steady_clock::now();
  if (now >= second_ends_) {
    second_ends_ = now + std::chrono::seconds(1);
    compiled_ = 0;
  }
  if (compiled_ >= kLargestScriptsPerSecond * kScriptBytesMax * kScriptBytesMax) return false;
  // An oversized script does not count toward the budget, because it is never compiled.
  if (bytes <= kScriptBytesMax) compiled_ += bytes * bytes;
  return true;
}

Result<Scripts::Bytecode> Scripts::load(std::string_view source) {
  std::string raw_digest = sha1(source);
  if (Bytecode known = use(raw_digest)) return known;
  if (!may_compile(source.size()))
    return Error{error_text(Verdict::kBusy, "too many new scripts in this second")};
  auto compiled = interpreter_.compile(source);
  if (!compiled) return compiled.error();
  if (cache_.size() == kScriptsMax) {
    const auto last_use = [](const auto& entry) { return entry.second.used; };
    cache_.erase(std::ranges::min_element(cache_, {}, last_use));
  }
  Bytecode bytecode = std::make_shared<const std::string>(*std::move(compiled));
  cache_.emplace(std::move(raw_digest), Cached{bytecode, ++uses_});
  return bytecode;
}

Result<Scripts::Bytecode> Scripts::find(std::string_view digest) {
  if (Bytecode known = use(from_hexadecimal(digest).value_or(""))) return known;
  return Error{std::string(kNoScript)};
}

void Scripts::reply_script(Arguments arguments, ReplyWriter& reply) {
  const bool loads = equals_ignoring_case(arguments[1], "LOAD");
  if (!loads && !equals_ignoring_case(arguments[1], "EXISTS")) {
    return reply.error(unknown_subcommand(arguments[1]));
  }
  const Arguments rest = arguments.subspan(2);
  if (rest.empty() || (loads && rest.size() > 1)) return reply.error(kWrongArguments);
  if (loads) {
    const auto loaded = load(rest[0]);
    if (!loaded) return reply.error(loaded.error().message);
    return reply.bulk(ticketd::hexadecimal(sha1(rest[0])));
  }
  reply.array(rest.size());
  for (const std::string_view digest : rest) reply.integer(find(digest) ? 1 : 0);
}

}  // namespace ticketd::redis
