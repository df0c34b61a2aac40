#include "server/join/fence_io.h"

#include <asio/post.hpp>
#include <chrono>
#include <system_error>
#include <utility>
#include <vector>

#include "base/log/logger.h"
#include "base/thread_name.h"
#include "net/exchange.h"
#include "store/files/file.h"
#include "store/files/layout.h"

namespace ticketd::server {
namespace {

constexpr std::chrono::seconds kClusterProbeTime{2};

std::vector<net::Probed> answers_at(const std::string& address, const net::Security& security,
                                    const net::Probe& probe) {
  const auto outcomes = net::probe(address, net::Clock::now() + kClusterProbeTime, security, probe);
  std::vector<net::Probed> answers;
  if (!outcomes) return answers;
  for (const net::ProbedAt& outcome : *outcomes) {
    if (outcome.node) answers.push_back(*outcome.node);
  }
  return answers;
}

}  // namespace

store::FenceFile FenceIo::read() const {
  if (const auto file = store::FenceFile::read(path_)) return *file;
  if (const std::string name = store::in_directory(path_, store::kFenceFile); store::exists(name)) {
    logger::warn("cannot read {}; the other members tell this node whether it is fenced", name);
  }
  return {};
}

void FenceIo::write(store::LmdbDisk& disk, const store::FenceFile& file,
                    std::function<void(bool)> done) {
  const auto finish = [this, done = std::move(done)](const Status& written) {
    if (!std::exchange(has_write_failed_, !written) && !written) {
      logger::warn("{}; trying again, because a restart would forget the other cluster",
                   written.error().message);
    }
    done(static_cast<bool>(written));
  };
  disk.run_later([&loop = loop_, path = path_, file, finish] {
    asio::post(loop, [finish, written = file.write(path)] { finish(written); });
  });
}

void FenceIo::probe(const std::string& address, const net::Probe& probe,
                    const replica::ReplicaCallbacks::Probed& done) {
  try {
    threads_[address] = std::jthread([this, address, probe, done] {
      name_this_thread("probe");
      asio::post(loop_, [this, address, done, all = answers_at(address, security_.now(), probe)] {
        threads_.erase(address);
        done(all);
      });
    });
  } catch (const std::system_error&) {
    done({});  // the next round tries again
  }
}

}  // namespace ticketd::server
