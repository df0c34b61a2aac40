// A directory for one test.
#pragma once

#include <unistd.h>

#include <filesystem>
#include <string>

namespace ticketd::jepsen {

/// Creates a directory, and deletes it at the end of the test.
struct Scratch {
  Scratch() { std::filesystem::create_directories(path); }
  ~Scratch() { std::filesystem::remove_all(path); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  /// Nodes on virtual hosts refuse to keep their data in memory, where /tmp may be.
  const std::filesystem::path path = "/var/tmp/ticketd-jepsen-test-" + std::to_string(::getpid());
};

}  // namespace ticketd::jepsen
