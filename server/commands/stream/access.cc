#include "server/commands/stream/access.h"

#include <algorithm>

#include "base/text.h"
#include "server/commands/collections.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/key_waiters.h"

namespace kvorum::server {

using storage::CollectionEvent;

bool find_stream(CommandContext& context, std::string_view key, Lookup mode,
                 const Stream*& stream) {
  const storage::Entry* entry = context.keys.lookup(key, mode);
  if (refuse_other_type(context, entry, storage::ValueType::kStream)) return false;
  stream = stream_of(entry);
  return true;
}

const Stream* find_stream_with_group(CommandContext& context, Lookup mode) {
  const std::string_view key = context.arguments[1];
  const std::string_view group = context.arguments[2];
  const Stream* stream = nullptr;
  if (!find_stream(context, key, mode, stream)) return nullptr;
  if (stream != nullptr && stream->find_group(group)) return stream;
  context.reply.error(base::concat("NOGROUP No such key ", quoted_name(key), " or consumer group ",
                                   quoted_name(group)));
  return nullptr;
}

void StreamEdit::limit_name(std::string_view name) {
  if (name.size() <= storage::kMaxStreamNameBytes) return;
  context_.keys.refuse("ERR the name of a group or consumer is longer than 4096 bytes");
}

void StreamEdit::show_high_count(const StreamGroup& group) {
  if (group.entries_read == storage::kUnknownEntriesRead) return;
  const storage::StreamHead head = stream_ == nullptr ? storage::StreamHead() : stream_->head();
  if (group.entries_read > head.entries_added) put(head);
}

bool StreamEdit::fits() const {
  // Groups have to be able to work off a stream that takes no more entries.
  constexpr uint64_t kMoreForGroups = uint64_t{512} << 20;
  if (!grows_) return !refuse_long_removal(context_, change_.size());
  uint64_t bytes = stream_ != nullptr ? stream_->encoded_bytes() : 0;
  if (!adds_entry_) bytes -= std::min(bytes, kMoreForGroups);
  return !refuse_too_large(context_, bytes + change_.size(), change_.size());
}

void StreamEdit::make(CollectionEvent event) {
  if (change_.empty() || !fits()) return;
  context_.keys.change_collection({.kind = storage::EffectKind::kChange,
                                   .database = context_.session.database,
                                   .type = storage::ValueType::kStream,
                                   .event = event,
                                   .key = key_,
                                   .value = change_});
}

uint64_t stream_time_ms(const CommandContext& context) {
  return static_cast<uint64_t>(std::max<int64_t>(0, context.node.clock().now_ms()));
}

int64_t idle_ms(const CommandContext& context, uint64_t since_ms) {
  const uint64_t now_ms = stream_time_ms(context);
  return static_cast<int64_t>(now_ms - std::min(now_ms, since_ms));
}

bool is_idle_for(const CommandContext& context, const StreamPending& pending, int64_t min_idle_ms) {
  return pending.released != 0 || idle_ms(context, pending.delivered_ms) >= min_idle_ms;
}

void wake_claimers(CommandContext& context) {
  context.node.waits().key_waiters().note(context.session.database, context.arguments[1]);
}

uint64_t one_more_delivery(uint64_t deliveries) {
  return deliveries < uint64_t{INT64_MAX} ? deliveries + 1 : deliveries;
}

void reply_entry(resp::ReplyWriter& reply, const StreamEntry& entry, size_t further) {
  reply.array(2 + further);
  reply_stream_id(reply, entry.id);
  reply.array(entry.words);
  base::LongLoop loop;
  entry.visit_words([&](std::string_view word) {
    reply.bulk(word);
    loop.step();
  });
  constexpr size_t kLongEntryBytes = 4096;  // a thousand of them take some milliseconds
  if (entry.packed.size() >= kLongEntryBytes) base::keep_alive();
}

void reply_entries(resp::ReplyWriter& reply, const storage::StreamRange<StreamEntry>& entries) {
  reply.array(entries.size());
  for (const StreamEntry& entry : entries) reply_entry(reply, entry);
}

std::string quoted_name(std::string_view name) {
  return base::concat("'", name.substr(0, name.find('\0')), "'");
}

void reply_no_such_group(CommandContext& context) {
  context.reply.error(base::concat("NOGROUP No such consumer group ",
                                   quoted_name(context.arguments[3]), " for key name ",
                                   quoted_name(context.arguments[2])));
}

}  // namespace kvorum::server
