// How the commands of the group "json" find and change documents. The text of a document is
// Entry::string(). Belongs to the loop.
#pragma once

#include <span>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"
#include "storage/types/document/document_edit.h"

namespace kvorum::server {

// False for null.
[[nodiscard]] bool is_document(const storage::Entry* entry);

// These log the change, announce its event and keep the key's expiry. The entry and its text are
// invalid afterwards.

// `old`: the document that is there, or null. REQUIRES: `text` is normalised, and within the
// limits.
void set_document(CommandContext& context, std::string_view key, const storage::Entry* old,
                  std::string_view text, storage::DocumentEvent event);
// REQUIRES: the same of the result.
void edit_document(CommandContext& context, std::string_view key,
                   std::span<const storage::DocumentEdit> edits, storage::DocumentEvent event);
void delete_document(CommandContext& context, std::string_view key, const storage::Entry& document);

}  // namespace kvorum::server
