#include "cli/secrets.h"

#include <algorithm>
#include <string_view>

#include "base/digest.h"
#include "net/access/token.h"
#include "net/tls/cluster_key.h"

namespace ticketd::cli {

void hide_secrets(std::span<char> text) {
  for (auto end = text.begin(); end != text.end();) {
    const auto begin = std::find_if(end, text.end(), is_of_base64url);
    end = std::find_if_not(begin, text.end(), is_of_base64url);
    const std::string_view word(begin, end);
    if (access::digest_of(word) || tls::is_cluster_key(word)) {
      std::fill(std::find(begin, end, '_') + 1, end, '*');
    }
  }
}

}  // namespace ticketd::cli
