// Writes records so that LMDB appends quickly, and fills its pages, in the middle of a table too.
//
// LMDB has no option for that, so temporary records steer its page splits. Without them, a document
// takes up to 170 bytes instead of 102, and stored data would outgrow its --db-size. Batches would
// also cost 10 to 40 % more processor time. If LMDB ever splits differently, only space and time
// are lost, and tests/store/page_ends_test.cpp fails.
#pragma once

#include <string_view>

#include "store/lmdb/database.h"

namespace ticketd::store {

/// `changes` are encoded by write_change().
void put_changes(WriteTransaction& transaction, Table table, std::string_view changes);

}  // namespace ticketd::store
