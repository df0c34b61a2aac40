// Writes records so that LMDB appends quickly, and fills its pages, in the middle of a table too.
#pragma once

#include <string_view>

#include "store/lmdb/database.h"

namespace ticketd::store {

/// `changes` are encoded by write_change().
void put_changes(WriteTransaction& transaction, Table table, std::string_view changes);

}  // namespace ticketd::store
