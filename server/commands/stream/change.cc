// XADD and XSETID.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/commands/stream/access.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/idempotence.h"
#include "server/commands/stream/trim.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "storage/types/stream/stream_node.h"
#include "storage/types/stream/stream_token.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::StreamHead;

namespace {

struct XaddOptions {
  enum class Given : uint8_t { kNothing, kMilliseconds, kWholeId };
  Given given = Given::kNothing;
  StreamId id;
  bool creates = true;
  StreamTrim trim;
  std::string_view producer;  // empty: neither IDMP nor IDMPAUTO
  std::string_view token;     // empty: IDMPAUTO
  resp::Arguments words;
};

bool read_xadd_id(CommandContext& context, std::string_view text, XaddOptions& options) {
  if (text == "*") return true;
  const bool open = text.ends_with("-*") && text.find('-') == text.size() - 2;
  if (open) text.remove_suffix(2);
  options.given = open ? XaddOptions::Given::kMilliseconds : XaddOptions::Given::kWholeId;
  return read_stream_id(context, text, options.id) &&
         (options.producer.empty() || context.node.clock().replays() ||
          fail_with(context,
                    "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"));
}

// `words`: IDMPAUTO producer, or IDMP producer token.
bool read_xadd_producer(CommandContext& context, resp::Arguments words, XaddOptions& options) {
  if (!options.producer.empty()) {
    return fail_with(context, "ERR syntax error, IDMP/IDMPAUTO specified multiple times");
  }
  options.producer = words[1];
  if (words.size() > 2) options.token = words[2];
  if (options.producer.empty() || words.back().empty()) {
    return fail_with(
        context, base::concat("ERR syntax error, ", base::upper(words[0]), " requires a non-empty ",
                              options.producer.empty() ? "producer" : "idempotent", " ID"));
  }
  return check_token_size(context, options.producer, options.token);
}

bool read_xadd_options(CommandContext& context, XaddOptions& options) {
  const resp::Arguments arguments = context.arguments;
  size_t at = 2;
  while (at < arguments.size() && arguments[at] != "*") {
    if (!read_trim_options(context, at, options.trim)) return false;
    const auto follows = [&](std::string_view word, size_t size) {
      return at + size <= arguments.size() && is_word(arguments[at], word) ? size : 0;
    };
    if (follows("NOMKSTREAM", 1) != 0) {
      options.creates = false;
      ++at;
    } else if (const size_t size = follows("IDMPAUTO", 2) + follows("IDMP", 3); size != 0) {
      if (!read_xadd_producer(context, arguments.subspan(at, size), options)) return false;
      at += size;
    } else {
      break;
    }
  }
  if (at < arguments.size() && !read_xadd_id(context, arguments[at++], options)) return false;
  if (!check_trim_options(context, options.trim)) return false;
  options.words = arguments.subspan(at);
  if (options.words.empty() || options.words.size() % 2 != 0) {
    reply_wrong_arity(context);
    return false;
  }
  if (options.given == XaddOptions::Given::kWholeId && options.id == StreamId()) {
    return fail_with(context, "ERR The ID specified in XADD must be greater than 0-0");
  }
  return true;
}

// Not above `last` if the client has asked for an ID that cannot be had.
StreamId id_to_add(const CommandContext& context, const XaddOptions& options, StreamId last) {
  if (options.given == XaddOptions::Given::kNothing) {
    return std::max(StreamId{stream_time_ms(context), 0}, next_id(last));
  }
  const bool follows =
      options.given == XaddOptions::Given::kMilliseconds && options.id.ms == last.ms;
  return follows ? StreamId{last.ms, last.sequence + 1} : options.id;
}

// Even a duplicate makes a record, for its counter. So its reply waits for the write quorum, as the
// first one did.
void answer_duplicate(CommandContext& context, const Stream* stream, const StreamTokens& tokens,
                      StreamId id) {
  StreamEdit edit(context, context.arguments[1], stream);
  tokens.count_duplicate(edit);
  edit.make(CollectionEvent::kNone);
  reply_stream_id(context.reply, id);
}

struct XsetidOptions {
  StreamId last_id;
  StreamId max_deleted_id;     // 0-0: stays
  int64_t entries_added = -1;  // -1: stays
};

bool read_xsetid_options(CommandContext& context, XsetidOptions& options) {
  const resp::Arguments arguments = context.arguments;
  if (!read_stream_id(context, arguments[2], options.last_id)) return false;
  std::string_view error;
  for (size_t at = 3; at < arguments.size() && error.empty(); at += 2) {
    const bool has_value = at + 1 < arguments.size();
    if (has_value && is_word(arguments[at], "ENTRIESADDED")) {
      if (!read_integer(context, arguments[at + 1], options.entries_added)) return false;
      if (options.entries_added < 0) error = "ERR entries_added must be positive";
    } else if (has_value && is_word(arguments[at], "MAXDELETEDID")) {
      if (!read_stream_id(context, arguments[at + 1], options.max_deleted_id)) return false;
      if (options.last_id < options.max_deleted_id) {
        error = "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id";
      }
    } else {
      error = kSyntaxError;
    }
  }
  if (!error.empty()) context.reply.error(error);
  return error.empty();
}

}  // namespace

// XADD key [NOMKSTREAM] [KEEPREF|DELREF|ACKED] [IDMPAUTO producer|IDMP producer token]
//      [MAXLEN|MINID [=|~] threshold [LIMIT count]] *|id field value [...]
void xadd_command(CommandContext& context) {
  XaddOptions options;
  if (!read_xadd_options(context, options)) return;
  const std::string_view key = context.arguments[1];
  const Stream* stream = nullptr;
  if (!find_stream(context, key, Lookup::kWrite, stream)) return;
  if (stream == nullptr && !options.creates) return context.reply.null();
  const StreamTokens tokens(context, stream);
  std::string token(options.token);
  if (!options.producer.empty()) {
    if (token.empty()) token = storage::token_of_fields(options.words);
    // With an ID it comes from a file, and was new when Redis ran it.
    const std::optional<StreamId> known = tokens.find(options.producer, token);
    if (known.has_value() && options.given == XaddOptions::Given::kNothing) {
      return answer_duplicate(context, stream, tokens, *known);
    }
    // A source leaves the * only in a duplicate, whether or not the token is still known here.
    if (options.given == XaddOptions::Given::kNothing && stream != nullptr &&
        replays_source(context.node)) {
      return answer_duplicate(context, stream, tokens, {});
    }
  }
  StreamHead head = stream == nullptr ? StreamHead() : stream->head();
  if (head.last_id == storage::kMaxStreamId) {
    return context.reply.error(
        "ERR The stream has exhausted the last possible ID, unable to add more items");
  }
  const storage::NewStreamEntry entry{id_to_add(context, options, head.last_id), options.words};
  if (entry.id <= head.last_id) {
    return context.reply.error(
        "ERR The ID specified in XADD is equal or smaller than the target stream top item");
  }

  StreamEdit edit(context, key, stream);
  const Options& settings = context.node.options().values();
  const storage::StreamNodeLimits limits{static_cast<uint64_t>(settings.stream_node_max_entries),
                                         settings.stream_node_max_bytes};
  if (is_full(head.open_node, entry, limits)) edit.put(std::exchange(head.open_node, {}));
  add_to_node(entry, head.open_node);
  head.last_id = entry.id;
  ++head.entries_added;
  edit.put(head);
  edit.put(entry);
  tokens.take_some_expired(edit);
  if (!options.producer.empty()) tokens.add({options.producer, token, entry.id}, edit);
  if (!edit.fits()) return;
  edit.make(CollectionEvent::kStreamAdd);
  reply_stream_id(context.reply, entry.id);
  if (options.trim.by == StreamTrim::By::kNothing) return;
  trim_stream(context,
              context.keys.keyspace().find(context.session.database, key)->as<storage::Stream>(),
              options.trim);
}

// XSETID key last-id [ENTRIESADDED count] [MAXDELETEDID id]
void xsetid_command(CommandContext& context) {
  XsetidOptions options;
  if (!read_xsetid_options(context, options)) return;
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[1], Lookup::kWrite, stream)) return;
  if (stream == nullptr) return context.reply.error(kNoSuchKey);
  // Redis 7.0 allowed it.
  if (options.last_id < stream->head().max_deleted_id && !context.node.clock().replays()) {
    return context.reply.error(
        "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  }
  if (stream->length() > 0 && options.last_id < stream->entries().back().id) {
    return context.reply.error(
        "ERR The ID specified in XSETID is smaller than the target stream top item");
  }
  StreamHead head = stream->head();
  if (options.entries_added >= 0) {
    head.entries_added = static_cast<uint64_t>(options.entries_added);
    if (head.entries_added < stream->length()) {
      return context.reply.error(
          "ERR The entries_added specified in XSETID is smaller than the target stream length");
    }
  }
  head.last_id = options.last_id;
  if (options.max_deleted_id != StreamId()) head.max_deleted_id = options.max_deleted_id;
  // Nodes without entries must not begin above the entries that come next.
  if (head.open_node.first > head.last_id) head.open_node = {};
  StreamEdit edit(context, context.arguments[1], stream);
  edit.put(head);
  edit.make(CollectionEvent::kStreamSetId);
  context.reply.ok();
}

}  // namespace kvorum::server
