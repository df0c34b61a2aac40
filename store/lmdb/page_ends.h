// Writes records so that LMDB appends quickly, and fills its pages, in the middle of a table too.
//
// LMDB has no option for that, so temporary records steer its page splits. Without them, pages stay
// partly empty, so stored data would outgrow its --db-size, and batches would cost more processor
// time. If LMDB ever splits differently, only space and time are lost, and
// tests/store/page_ends_test.cpp fails.
#pragma once

#include <string_view>

#include "store/lmdb/database.h"

namespace ticketd::store {

/// `changes` are encoded by write_change().
void put_changes(WriteTransaction& transaction, Table table, std::string_view changes);

}  // namespace ticketd::store
