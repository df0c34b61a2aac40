// Keeps LMDB's pages full where numbered records are appended in the middle of a table.
#pragma once

#include <string_view>

#include "store/lmdb/database.h"

namespace ticketd::store {

/// LMDB splits a full page in the middle, unless the new record is its last. So the lines of a
/// register would leave every page half empty, as long as any other record follows them on theirs.
///
/// Call this before `key` is written. If it continues half a page of consecutive keys, moves the
/// records after it to another page, where they stay. Changes no record.
void end_page_at(std::string_view key, WriteTransaction& transaction, Table table);

}  // namespace ticketd::store
