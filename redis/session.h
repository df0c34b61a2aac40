// Information about a client connection, for CLIENT and HELLO.
#pragma once

#include <cstdint>
#include <string>

#include "redis/reply.h"

namespace ticketd::redis {

/// Settings and names that the client has sent.
struct Session {
  std::uint64_t id = 0;
  Protocol protocol = Protocol::kResp2;
  std::string name;
  std::string library;
  std::string library_version;
};

/// An interface that describes connections in the format of CLIENT LIST.
class Clients {
 public:
  virtual std::string own_line() const = 0;
  virtual std::string all_lines() const = 0;

 protected:
  ~Clients() = default;
};

}  // namespace ticketd::redis
