#include "server/commands/json/update.h"

namespace kvorum::server::documents {

void store_edit(CommandContext& context, std::string_view key, const storage::Entry* entry,
                const json::Edit& edit, storage::DocumentEvent event) {
  if (context.keys.refused()) return;
  if (edit.replaces_root()) return set_document(context, key, entry, edit.bytes, event);
  storage::DocumentEdit stored = {.offset = edit.offset,
                                  .removed = edit.removed,
                                  .bytes = edit.bytes,
                                  .path = edit.path,
                                  .operand_offset = edit.operand_offset,
                                  .operand_size = edit.bytes.size() - edit.operand_offset};
  if (edit.verb == json::Edit::Verb::kDelete) stored.verb = storage::DocumentEdit::Verb::kDelete;
  if (edit.verb == json::Edit::Verb::kAppend) stored.verb = storage::DocumentEdit::Verb::kAppend;
  edit_document(context, key, *entry, stored, event);
}

}  // namespace kvorum::server::documents
