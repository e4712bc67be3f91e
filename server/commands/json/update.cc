#include "server/commands/json/update.h"

#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"

namespace kvorum::server::documents {

void store_edits(CommandContext& context, std::string_view key, const storage::Entry* entry,
                 const json::Edits& edits, storage::DocumentEvent event) {
  if (edits.empty()) return;
  storage::DocumentEdits stored;
  uint64_t added = 0, removed = 0;
  for (const json::Edit& edit : edits) {
    stored.push_back({edit.offset, edit.removed, edit.bytes, edit.verb, edit.path,
                      edit.operand_offset, edit.operand_size});
    added += edit.bytes.size();
    removed += edit.removed;
  }
  // As for a string: clients could not read a longer one, or write it back.
  if (entry != nullptr && added > removed &&
      entry->string().size() - removed + added > longest_string(context.node))
    context.keys.refuse("ERR the document would be longer than max-bulk-bytes");
  // Refuse early, before the text is copied into the record.
  if (added > context.keys.room_in_record()) context.keys.refuse(kRecordTooLong);
  if (context.keys.refused()) return;
  if (edits[0].replaces_root()) return set_document(context, key, entry, edits[0].bytes, event);
  edit_document(context, key, stored, event);
}

}  // namespace kvorum::server::documents
