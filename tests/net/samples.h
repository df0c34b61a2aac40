// One message of each type, with a recognizable value in every field.
#pragma once

#include <string>
#include <vector>

#include "net/wire/codec.h"
#include "net/wire/message.h"

namespace ticketd::net {

struct Sample {
  /// The name in docs/internals/protocol.md, such as "Hello" or "Request Change".
  std::string name;
  Frame frame;
};

const std::vector<Sample>& samples();
const Frame& sample(const std::string& name);

/// Two voters, and a learner that will replace one of them.
raft::Configuration sample_configuration();

inline std::string encoded(const Frame& frame) {
  std::string bytes;
  encode(frame, bytes);
  return bytes;
}

inline std::string payload_of(const Frame& frame) { return encoded(frame).substr(kHeaderBytes); }

inline std::string fault(const Result<Frame>& result) {
  return result ? "" : result.error().message;
}

}  // namespace ticketd::net
