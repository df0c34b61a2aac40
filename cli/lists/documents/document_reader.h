// Reads one file of a list of documents.
#pragma once

#include "cli/lists/document_list.h"
#include "cli/lists/table/text.h"

namespace ticketd::cli {

/// Adds the documents of the last one of `list.files`, and the warnings and questions about them.
/// If it is one of several files, --column and --where may be meant only for the others.
Status add_documents(ListText::Source source, const ListRules& rules, bool is_one_of_several,
                     DocumentList& list);

}  // namespace ticketd::cli
