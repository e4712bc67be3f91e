// XGROUP.
#include <algorithm>

#include "server/commands/stream/access.h"
#include "server/commands/stream/consumers.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/removal.h"
#include "server/engine/dispatch/replayed_command.h"

namespace kvorum::server {

using storage::CollectionEvent;

namespace {

// ENTRIESREAD, and MKSTREAM if `creates` is not null.
bool read_xgroup_options(CommandContext& context, StreamGroup& group, bool* creates) {
  const resp::Arguments arguments = context.arguments;
  for (size_t at = 5; at < arguments.size(); ++at) {
    if (creates != nullptr && is_word(arguments[at], "MKSTREAM")) {
      *creates = true;
      continue;
    }
    if (at + 1 == arguments.size() || !is_word(arguments[at], "ENTRIESREAD")) {
      reply_subcommand_syntax(context);
      return false;
    }
    int64_t read = 0;
    if (!read_integer(context, arguments[++at], read)) return false;
    if (read < -1) return fail_with(context, "ERR value for ENTRIESREAD must be positive or -1");
    group.entries_read = static_cast<uint64_t>(read);
  }
  return true;
}

// More would make the lag negative. Valkey and older versions of Redis allow that.
void limit_entries_read(CommandContext& context, const Stream* stream, StreamGroup& group) {
  if (group.entries_read == storage::kUnknownEntriesRead) return;
  if (replays_source_before(context.node, 80'202)) return;
  const uint64_t added = stream == nullptr ? 0 : stream->head().entries_added;
  group.entries_read = std::min(group.entries_read, added);
}

void store_group(CommandContext& context, const Stream* stream, StreamGroup group,
                 CollectionEvent event) {
  limit_entries_read(context, stream, group);
  StreamEdit edit(context, context.arguments[2], stream);
  edit.put(group);
  edit.make(event);
  context.reply.ok();
}

enum class XgroupNeeds : uint8_t { kNothing, kStream, kGroup };

bool find_xgroup_stream(CommandContext& context, XgroupNeeds needs, const Stream*& stream) {
  if (!find_stream(context, context.arguments[2], Lookup::kWrite, stream)) return false;
  if (needs == XgroupNeeds::kNothing) return true;
  if (stream == nullptr) {
    return fail_with(
        context,
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to "
        "use the MKSTREAM option to create an empty stream automatically.");
  }
  if (needs == XgroupNeeds::kStream || stream->find_group(context.arguments[3])) return true;
  reply_no_such_group(context);
  return false;
}

}  // namespace

// XGROUP CREATE key group id|$ [MKSTREAM] [ENTRIESREAD count]
void xgroup_create_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  StreamGroup group{.name = arguments[3]};
  bool creates = false;
  if (!read_xgroup_options(context, group, &creates)) return;
  const Stream* stream = nullptr;
  const XgroupNeeds needs = creates ? XgroupNeeds::kNothing : XgroupNeeds::kStream;
  if (!find_xgroup_stream(context, needs, stream)) return;
  if (arguments.size() > 8) return reply_subcommand_syntax(context);
  if (stream != nullptr) group.last_id = stream->head().last_id;
  if (arguments[4] != "$" && !read_stream_id(context, arguments[4], group.last_id)) return;
  if (stream != nullptr && stream->find_group(group.name)) {
    return context.reply.error("BUSYGROUP Consumer Group name already exists");
  }
  store_group(context, stream, group, CollectionEvent::kStreamCreateGroup);
}

// XGROUP SETID key group id|$ [ENTRIESREAD count]
void xgroup_setid_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  StreamGroup group{.name = arguments[3]};
  if (!read_xgroup_options(context, group, nullptr)) return;
  const Stream* stream = nullptr;
  if (!find_xgroup_stream(context, XgroupNeeds::kGroup, stream)) return;
  if (arguments.size() > 7) return reply_subcommand_syntax(context);
  group.last_id = stream->head().last_id;
  if (arguments[4] != "$" && !read_id_or_extreme(context, arguments[4], group.last_id)) return;
  store_group(context, stream, group, CollectionEvent::kStreamSetGroupId);
}

// XGROUP DESTROY key group
void xgroup_destroy_command(CommandContext& context) {
  namespace name = storage::stream_name;
  const Stream* stream = nullptr;
  if (!find_xgroup_stream(context, XgroupNeeds::kStream, stream)) return;
  const std::string_view group = context.arguments[3];
  if (!stream->find_group(group)) return context.reply.integer(0);
  StreamEdit edit(context, context.arguments[2], stream);
  edit.take_range(name::pending(group, {}), name::pending(group, storage::kMaxStreamId));
  if (const auto consumers = stream->consumers(group); !consumers.empty()) {
    edit.take_range(name::consumer(group, ""), name::consumer(group, consumers.back().name));
  }
  edit.take(name::group(group));
  edit.make(CollectionEvent::kStreamDestroyGroup);
  context.reply.integer(1);
}

// XGROUP CREATECONSUMER key group consumer
void xgroup_createconsumer_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  const Stream* stream = nullptr;
  if (!find_xgroup_stream(context, XgroupNeeds::kGroup, stream)) return;
  if (stream->find_consumer(arguments[3], arguments[4])) return context.reply.integer(0);
  StreamEdit edit(context, arguments[2], stream);
  const CollectionEvent event =
      note_consumer(context, *stream, arguments[3], arguments[4], ConsumerVisit::kSeen, edit);
  edit.make(event);
  context.reply.integer(1);
}

// XGROUP DELCONSUMER key group consumer
void xgroup_delconsumer_command(CommandContext& context) {
  namespace name = storage::stream_name;
  const std::string_view group = context.arguments[3];
  const std::string_view consumer = context.arguments[4];
  const Stream* stream = nullptr;
  if (!find_xgroup_stream(context, XgroupNeeds::kGroup, stream)) return;
  if (!stream->find_consumer(group, consumer)) return context.reply.integer(0);
  StreamEdit edit(context, context.arguments[2], stream);
  const auto owned = stream->pending_of(group, consumer);
  context.reply.integer(static_cast<int64_t>(owned.size()));
  if (must_log_pending_as_range(context, group, owned.size())) {
    edit.take_range(name::owned(group, consumer, {}),
                    name::owned(group, consumer, storage::kMaxStreamId));
  } else {
    for (const StreamPending& each : owned) edit.take(name::pending(group, each.id));
  }
  edit.take(name::consumer(group, consumer));
  edit.make(CollectionEvent::kStreamDeleteConsumer);
}

}  // namespace kvorum::server
