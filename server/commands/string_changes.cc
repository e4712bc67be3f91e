#include "server/commands/string_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/commands/logged_events.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/session/session.h"
#include "storage/values/string_differences.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;
using storage::Stretch;

namespace {

void splice(CommandContext& context, std::string_view key, uint64_t offset, std::string_view bytes,
            uint64_t length, CollectionEvent event) {
  context.keys.change(Effect{.kind = EffectKind::kSplice,
                             .database = context.session.database,
                             .raw = true,
                             .event = logged_string_event(context, event),
                             .key = key,
                             .value = bytes,
                             .offset = offset,
                             .length = length});
}

}  // namespace

uint64_t splice_string(CommandContext& context, std::string_view key, uint64_t old_length,
                       uint64_t offset, std::string_view bytes, CollectionEvent event) {
  const uint64_t length = std::max(old_length, offset + bytes.size());
  splice(context, key, offset, bytes, length, event);
  return length;
}

void change_string(CommandContext& context, std::string_view key, const Entry* entry,
                   std::string_view value, CollectionEvent event) {
  if (entry != nullptr) {
    const std::vector<Stretch> changed = storage::differences(entry->string(), value);
    size_t bytes = 0;
    for (const Stretch& stretch : changed) bytes += stretch.end - stretch.begin + key.size();
    if (bytes <= value.size() / 2) {
      if (changed.empty() && event != CollectionEvent::kStringSilent &&
          logs_empty_changes(context)) {
        splice(context, key, 0, "", value.size(), event);
      }
      for (const auto& [begin, end] : changed) {
        splice(context, key, begin, value.substr(begin, end - begin), value.size(),
               std::exchange(event, CollectionEvent::kStringSilent));
      }
      return;
    }
  }
  context.keys.change(Effect{.kind = EffectKind::kSet,
                             .database = context.session.database,
                             .raw = true,
                             .event = logged_string_event(context, event),
                             .key = key,
                             .value = value,
                             .expiry_ms = entry == nullptr ? 0 : entry->expiry_ms()});
}

void notify_string(CommandContext& context, std::string_view key, bool created,
                   CollectionEvent event) {
  if (created) context.keys.notify('n', "new", key, context.session.database);
  context.keys.notify('$', event_name(event), key, context.session.database);
}

void delete_key(CommandContext& context, std::string_view key) {
  context.keys.change(
      Effect{.kind = EffectKind::kDelete, .database = context.session.database, .key = key});
  context.keys.notify('g', "del", key, context.session.database);
}

void change_key_expiry(CommandContext& context, std::string_view key, storage::ExpiryMs expiry_ms) {
  context.keys.change(Effect{.kind = EffectKind::kSetExpiry,
                             .database = context.session.database,
                             .key = key,
                             .expiry_ms = expiry_ms});
  context.keys.notify('g', expiry_ms == 0 ? "persist" : "expire", key, context.session.database);
}

}  // namespace kvorum::server
