#include "server/commands/json/access.h"

#include "storage/json/limits.h"

namespace kvorum::server {
namespace {

storage::Effect document_effect(const CommandContext& context, storage::EffectKind kind,
                                std::string_view key, std::string_view value,
                                storage::DocumentEvent event) {
  return {.kind = kind,
          .database = context.session.database,
          .type = storage::ValueType::kDocument,
          .event = static_cast<storage::CollectionEvent>(event),
          .key = key,
          .value = value};
}

}  // namespace

bool is_document(const storage::Entry* entry) {
  return entry != nullptr && entry->type() == storage::ValueType::kDocument;
}

void set_document(CommandContext& context, std::string_view key, const storage::Entry* old,
                  std::string_view text, storage::DocumentEvent event) {
  CHECK(text.size() <= json::kMaxTextBytes);
  storage::Effect set = document_effect(context, storage::EffectKind::kSet, key, text, event);
  if (old != nullptr) set.expiry_ms = old->expiry_ms();
  context.keys.change_collection(set);
}

void edit_document(CommandContext& context, std::string_view key,
                   std::span<const storage::DocumentEdit> edits, storage::DocumentEvent event) {
  context.keys.change_collection(document_effect(context, storage::EffectKind::kChange, key,
                                                 encode_document_edits(edits), event));
}

// An edit, unlike a delete, tells the other nodes its event.
void delete_document(CommandContext& context, std::string_view key,
                     const storage::Entry& document) {
  const storage::DocumentEdit all = {.removed = document.string().size(),
                                     .verb = storage::DocumentEdit::Verb::kDelete};
  edit_document(context, key, {&all, 1}, storage::DocumentEvent::kDel);
}

}  // namespace kvorum::server
