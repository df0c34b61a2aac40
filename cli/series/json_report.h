// The JSON of `series check`, `import` and `resume`. docs/reference/json.md describes it.
#pragma once

#include <string>

#include "base/text/json.h"
#include "cli/series/plan.h"

namespace ticketd::cli {

/// Collects what a command finds, and prints it as one object, however the command ends.
class JsonReport {
 public:
  enum class Ending : std::uint8_t {
    kFailed,
    kContradicted,
    kUnconfirmed,
    kDryRun,
    kIncomplete,
    kDone
  };

  void add_difference(const std::string& name, const Difference& difference,
                      const series::Numbering& numbering);
  /// Adds its contradictions instead, if the plan has any.
  void add_plan(const Survey& survey, const Plan& plan);
  /// `name` is empty for a doubt about the whole list.
  void add_doubt(const std::string& name, const Objection& doubt);
  void add_skipped(const SkippedLine& line);
  /// Prints the error of `result` to standard error too. Returns the exit code.
  int finish(const Result<std::string>& result) const;

  /// The outcome if the command ended now.
  Ending ending = Ending::kFailed;
  /// True if the command changes something, provided that it runs to its end.
  bool has_changes = false;
  Json counts;

 private:
  Json differences_ = Json::array();
  Json contradictions_ = Json::array();
  Json doubts_ = Json::array();
  Json plans_ = Json::array();
  Json skipped_ = Json::array();
};

}  // namespace ticketd::cli
