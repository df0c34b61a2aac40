// Explains why a line of a list of documents is refused or skipped.
#pragma once

#include "cli/lists/lines/line_kind.h"

namespace ticketd::cli {

Error refusal_of(const ListLine& line, LineKind kind, const LineContext& context);
std::string note_on_skipping(const ListLine& line, LineKind kind, const LineContext& context);

}  // namespace ticketd::cli
