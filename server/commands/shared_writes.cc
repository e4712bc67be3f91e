#include "server/commands/shared_writes.h"

#include "server/engine/node.h"
#include "storage/regions/change_values.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::EffectKind;

namespace {

void log_if_shared(CommandContext& context, EffectKind kind, std::string_view key,
                   storage::ExpiryMs expiry_ms = 0) {
  if (!context.keys.shared()) return;
  context.keys.change(
      {.kind = kind, .database = context.session.database, .key = key, .expiry_ms = expiry_ms});
}

}  // namespace

void share_string_change(CommandContext& context, ChangeKind kind, std::string_view key,
                         std::string_view value, storage::CollectionEvent event) {
  context.keys.change_shared({.kind = kind,
                              .effect = {.kind = EffectKind::kSet,
                                         .database = context.session.database,
                                         .raw = kind == ChangeKind::kRaise,
                                         .event = event,
                                         .key = key,
                                         .value = value}});
}

void share_amount(CommandContext& context, std::string_view key, int64_t amount) {
  share_string_change(context, ChangeKind::kAdd, key, storage::CounterText(amount).view(),
                      storage::CollectionEvent::kStringIncrement);
}

void share_delete_of_missing(CommandContext& context, std::string_view key) {
  log_if_shared(context, EffectKind::kDelete, key);
}

void share_persist_without_expiry(CommandContext& context, std::string_view key) {
  log_if_shared(context, EffectKind::kSetExpiry, key);
}

void share_expiry_of_missing(CommandContext& context, std::string_view key, int64_t time_ms) {
  if (time_ms <= context.node.clock().due_ms()) return share_delete_of_missing(context, key);
  log_if_shared(context, EffectKind::kSetExpiry, key, time_ms);
}

}  // namespace kvorum::server
