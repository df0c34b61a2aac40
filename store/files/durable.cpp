#include "store/files/durable.h"

#include <cstdio>
#include <cstdlib>

#include "store/files/restart.h"
#include "store/files/seal.h"

namespace ticketd::store {
namespace {

FatalHandler fatal_handler = nullptr;
DurableStepHook step_hook = nullptr;

void report_failure(const std::string& message) {
  break_seal();
  if (fatal_handler != nullptr) {
    fatal_handler(message);
    std::abort();
  }
  std::fprintf(stderr, "ticketd: the disk failed: %s\n", message.c_str());
  std::fflush(stderr);
}

}  // namespace

void fatal(const std::string& message) {
  report_failure(message);
  // Skip destructors and exit handlers, because they would write to the disk.
  std::_Exit(kFatalExit);
}

void fatal_damage(const std::string& message) {
  report_failure(message);
  restart();
  std::_Exit(kFatalExit);
}

void set_fatal_handler(FatalHandler handler) { fatal_handler = handler; }

void set_durable_step_hook(DurableStepHook hook) { step_hook = hook; }

void durable_step(const char* step) {
  if (step_hook != nullptr) [[unlikely]] {
    step_hook(step);
  }
}

}  // namespace ticketd::store
