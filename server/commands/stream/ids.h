// IDs of stream entries in commands and replies. Functions named read_… reply with the error
// themselves and return false. Belongs to the loop.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"
#include "storage/types/stream/stream_rows.h"

namespace kvorum::server {

using storage::StreamId;

inline constexpr std::string_view kInvalidStreamId =
    "ERR Invalid stream ID specified as stream command argument";

// "5-3", or "5" with `sequence`.
[[nodiscard]] std::optional<StreamId> parse_stream_id(std::string_view text, uint64_t sequence = 0);
[[nodiscard]] bool read_stream_id(CommandContext& context, std::string_view text, StreamId& id);
[[nodiscard]] bool read_stream_ids_in_order(CommandContext& context, resp::Arguments texts,
                                            std::vector<StreamId>& ids);
// Sorted, each once.
[[nodiscard]] bool read_stream_ids(CommandContext& context, resp::Arguments texts,
                                   std::vector<StreamId>& ids);
// Also "-" and "+".
[[nodiscard]] bool read_id_or_extreme(CommandContext& context, std::string_view text, StreamId& id,
                                      uint64_t sequence = 0);
// The ends of a range: also "(5-3", which leaves that ID out.
[[nodiscard]] bool read_first_id(CommandContext& context, std::string_view text, StreamId& id);
[[nodiscard]] bool read_last_id(CommandContext& context, std::string_view text, StreamId& id);

// REQUIRES: there is one.
[[nodiscard]] StreamId next_id(StreamId id);

[[nodiscard]] std::string stream_id_text(StreamId id);
void reply_stream_id(resp::ReplyWriter& reply, StreamId id);

}  // namespace kvorum::server
