#include "server/commands/json/update.h"

#include "server/engine/dispatch/replayed_command.h"

namespace kvorum::server::documents {

void store_edit(CommandContext& context, std::string_view key, const storage::Entry* entry,
                const json::Edit& edit, storage::DocumentEvent event) {
  // As for a string: clients could not read a longer one, or write it back.
  if (entry != nullptr && edit.bytes.size() > edit.removed &&
      entry->string().size() - edit.removed + edit.bytes.size() > longest_string(context.node))
    context.keys.refuse("ERR the document would be longer than max-bulk-bytes");
  // Refuse early, before the text is copied into the record.
  if (edit.bytes.size() > context.keys.room_in_record()) context.keys.refuse(kRecordTooLong);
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
