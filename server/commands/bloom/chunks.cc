// Copying a Bloom filter in chunks, to or from Redis. The first chunk is the header, with cursor 1.
#include <string>

#include "server/commands/bloom/access.h"
#include "server/commands/bloom/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

// BF.SCANDUMP key iterator
void bf_scandump_command(CommandContext& context) {
  // Small enough for BF.LOADCHUNK under the smallest memory-limit.
  constexpr size_t kChunkBytes = size_t{4} << 20;
  const storage::Filter* filter = find_existing_filter(context, Lookup::kRead);
  int64_t cursor = 0;
  if (filter == nullptr ||
      !read_integer(context, context.arguments[2], cursor, "Second argument must be numeric"))
    return;
  context.reply.array(2);
  if (cursor == 0) {
    context.reply.integer(1);
    return context.reply.bulk(encode_filter_header(filter->header()));
  }
  std::string buffer;
  const storage::FilterBlock chunk =
      filter->block_at(static_cast<uint64_t>(cursor) - 1, kChunkBytes, buffer);
  context.reply.integer(chunk.bytes.empty() ? 0 : static_cast<int64_t>(chunk.cursor()));
  context.reply.bulk(chunk.bytes);
}

// BF.LOADCHUNK key iterator data
void bf_loadchunk_command(CommandContext& context) {
  constexpr std::string_view kBadData = "ERR received bad data";
  const std::string_view data = context.arguments[3];
  int64_t cursor = 0;
  const storage::Filter* filter = nullptr;
  if (!read_integer(context, context.arguments[2], cursor, "ERR Second argument must be numeric") ||
      !find_filter(context, Lookup::kWrite, filter)) {
    return;
  }
  if (filter == nullptr) {
    if (cursor != 1) return context.reply.error(kFilterNotFound);
    const auto header = storage::decode_filter_header(data);
    if (!header.has_value()) return context.reply.error(kBadData);
    create_filter(context, *header, storage::FilterEvent::kLoadChunk);
    return context.reply.ok();
  }
  if (cursor <= std::ssize(data)) return context.reply.error(kBadData);
  const uint64_t offset = static_cast<uint64_t>(cursor) - data.size() - 1;
  const size_t room = filter->place_of(offset).bytes_left;
  if (room == 0) return context.reply.error("ERR invalid offset - no link found");
  if (room < data.size())
    return context.reply.error("ERR invalid chunk - Too big for current filter");
  std::string change(1, static_cast<char>(storage::FilterChange::kPutBlocks));
  storage::append_block_rows({offset, data}, change);
  if (!data.empty()) change_filter(context, change, storage::FilterEvent::kLoadChunk);
  context.reply.ok();
}

}  // namespace kvorum::server
