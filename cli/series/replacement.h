// The steps that `series import --replace` adds to an import.
#pragma once

#include "cli/series/plan.h"

namespace ticketd::cli {

/// The import is planned for the empty register in `fresh`, and carried out between begin() and
/// end(). The leader keeps other changes out: see series::BeginReplacement.
struct Replacement {
  /// Changes nothing. Fails if the import is final. `wanted` has the options of the command.
  static Result<Replacement> prepare(const series::Declare& wanted, SeriesClient& client);

  /// Says what would be discarded. Fails if the plan would leave the series without a number.
  Result<Objection> question(const Plan& plan) const;
  /// Discards the old register, and gives the survey the new generation.
  Status begin(Survey& survey, SeriesClient& client) const;
  static Status end(const Survey& survey, SeriesClient& client);

  /// The series with its periods, before and after begin().
  series::Outcome old, fresh;
};

}  // namespace ticketd::cli
