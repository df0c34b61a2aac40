#include "jepsen/history/step_recorder.h"

#include <utility>

namespace ticketd::jepsen {

StepRecorder::StepRecorder(const std::filesystem::path& file, Clock::time_point begin,
                           std::string_view title)
    : begin_(begin), path_(file), file_(file, std::ios::trunc) {
  file_ << title << '\n';
}

void StepRecorder::report(Step step) {
  const std::lock_guard lock(mutex_);
  // Read the clock while holding the lock, so that times never decrease.
  step.time_ns = ns(Clock::now());
  line_.clear();
  append_line(line_, step);
  file_ << line_;
}

void StepRecorder::fault(const std::string& name, const std::string& what) {
  Event event;
  event.process = kNemesis;
  event.type = EventType::kInfo;
  event.function = Function::kFault;
  event.fault = name;
  event.value = what;
  const std::lock_guard lock(mutex_);
  event.time_ns = ns(Clock::now());
  line_.clear();
  append_line(line_, event);
  file_ << line_;
}

void StepRecorder::flush() {
  const std::lock_guard lock(mutex_);
  file_.flush();
}

Status StepRecorder::close() {
  const std::lock_guard lock(mutex_);
  file_.close();
  return file_ ? Status() : Error{"cannot write " + path_.string()};
}

}  // namespace ticketd::jepsen
