// Also XCFGSET and XIDMPRECORD.
#include "server/commands/stream/idempotence.h"

#include <algorithm>
#include <string>

#include "base/text.h"
#include "server/commands/stream/handlers.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::StreamIdempotence;
using storage::StreamToken;

namespace {

StreamIdempotence idempotence_of(const CommandContext& context, const Stream* stream) {
  const Options& options = context.node.options().values();
  const StreamIdempotence usual{static_cast<uint64_t>(options.stream_idmp_duration_s),
                                static_cast<uint64_t>(options.stream_idmp_maxsize)};
  return stream == nullptr ? usual : stream->idempotence().value_or(usual);
}

void take_token(const StreamToken& token, StreamEdit& edit) {
  edit.take(storage::stream_name::token(token.producer, token.token));
}

// Null after replying with an error.
const Stream* find_existing_stream(CommandContext& context) {
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[1], Lookup::kWrite, stream)) return nullptr;
  if (stream == nullptr) context.reply.error(kNoSuchKey);
  return stream;
}

struct XcfgsetOption {
  std::string_view name;
  int64_t highest = 0;
  std::string_view unit;
  int64_t value = 0;  // 0: not given
};

bool read_xcfgset_value(CommandContext& context, std::string_view text, XcfgsetOption& option) {
  if (option.value != 0) {
    return fail_with(context, base::concat("ERR ", option.name, " specified multiple times"));
  }
  if (!read_integer(context, text, option.value)) return false;
  return (option.value >= 1 && option.value <= option.highest) ||
         fail_with(context, base::concat("ERR ", option.name, " must be between 1 and ",
                                         option.highest, " ", option.unit));
}

bool read_xcfgset_options(CommandContext& context, StreamIdempotence& state) {
  XcfgsetOption duration{"IDMP-DURATION", storage::kMaxIdempotenceSeconds, "seconds"};
  XcfgsetOption size{"IDMP-MAXSIZE", storage::kMaxIdempotenceTokens, "entries"};
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() == 2) {
    return fail_with(context, "ERR At least one parameter must be specified");
  }
  for (size_t at = 2; at < arguments.size(); at += 2) {
    XcfgsetOption& option = is_word(arguments[at], duration.name) ? duration : size;
    if (at + 1 == arguments.size() || !is_word(arguments[at], option.name)) {
      return fail_with(context, kSyntaxError);
    }
    if (!read_xcfgset_value(context, arguments[at + 1], option)) return false;
  }
  if (duration.value != 0) state.duration_s = static_cast<uint64_t>(duration.value);
  if (size.value != 0) state.max_tokens = static_cast<uint64_t>(size.value);
  return true;
}

}  // namespace

StreamTokens::StreamTokens(const CommandContext& context, const Stream* stream)
    : stream_(stream), state_(idempotence_of(context, stream)) {
  const uint64_t next_ms =
      static_cast<uint64_t>(std::max<int64_t>(0, context.node.clock().due_ms())) + 1;
  first_kept_.ms = next_ms - std::min(next_ms, 1000 * state_.duration_s);
}

uint64_t StreamTokens::count() const {
  return stream_ == nullptr ? 0 : stream_->tokens(first_kept_).size();
}

uint64_t StreamTokens::count_producers() const {
  if (count() == 0) return 0;
  uint64_t producers = 0;
  stream_->visit_producers([&](const storage::StreamRange<StreamToken>& tokens) {
    if (tokens.back().id >= first_kept_) ++producers;
  });
  return producers;
}

std::optional<StreamId> StreamTokens::find(std::string_view producer,
                                           std::string_view token) const {
  if (stream_ == nullptr) return std::nullopt;
  const std::optional<StreamToken> found = stream_->find_token(producer, token);
  return found && found->id >= first_kept_ ? std::optional(found->id) : std::nullopt;
}

void StreamTokens::take_some_expired(StreamEdit& edit) const {
  constexpr uint64_t kAtOnce = 8;  // more than an XADD adds, so they get fewer
  if (stream_ == nullptr || !stream_->idempotence().has_value()) return;
  for (const StreamToken& token : stream_->tokens().first(kAtOnce)) {
    if (token.id >= first_kept_) break;
    take_token(token, edit);
  }
}

void StreamTokens::add(const StreamToken& token, StreamEdit& edit) const {
  if (stream_ != nullptr) {
    const auto own = stream_->tokens_of(token.producer);
    const bool replaces = stream_->find_token(token.producer, token.token).has_value();
    if (!replaces && !own.empty() && own.size() >= state_.max_tokens) take_token(own.front(), edit);
  }
  StreamIdempotence state = state_;
  ++state.tokens_added;
  edit.put(state);
  edit.put(token);
}

void StreamTokens::count_duplicate(StreamEdit& edit) const {
  StreamIdempotence state = state_;
  ++state.duplicates;
  edit.put(state);
}

bool check_token_size(CommandContext& context, std::string_view producer, std::string_view token) {
  return std::max(producer.size(), token.size()) <= storage::kMaxStreamNameBytes ||
         fail_with(context, "ERR a producer ID or idempotent ID is longer than 4096 bytes");
}

// XCFGSET key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]
void xcfgset_command(CommandContext& context) {
  const Stream* stream = find_existing_stream(context);
  if (stream == nullptr) return;
  const StreamIdempotence before = idempotence_of(context, stream);
  StreamIdempotence state = before;
  if (!read_xcfgset_options(context, state)) return;
  StreamEdit edit(context, context.arguments[1], stream);
  // Every producer may send the same values when it starts, and then nothing is forgotten.
  if (state != before) {
    // No producer's length begins with ten such bytes.
    const char part = static_cast<char>(storage::StreamPart::kToken);
    edit.take_range(storage::stream_name::token("", ""), part + std::string(10, '\xff'));
  }
  if (state != stream->idempotence()) edit.put(state);
  edit.make(storage::CollectionEvent::kNone);
  context.reply.ok();
}

// XIDMPRECORD key producer token id. Redis writes it into append-only files.
void xidmprecord_command(CommandContext& context) {
  StreamToken token{context.arguments[2], context.arguments[3]};
  if (!read_stream_id(context, context.arguments[4], token.id)) return;
  if (token.producer.empty()) return context.reply.error("ERR producer ID must be non-empty");
  if (token.token.empty()) return context.reply.error("ERR idempotent ID must be non-empty");
  if (!check_token_size(context, token.producer, token.token)) return;
  const Stream* stream = find_existing_stream(context);
  if (stream == nullptr) return;
  if (!stream->find_entry(token.id)) return context.reply.error("ERR No such message in stream");
  const StreamTokens tokens(context, stream);
  const std::optional<StreamId> known = tokens.find(token.producer, token.token);
  if (known.has_value() && *known != token.id) {
    return context.reply.error(
        "ERR IID already exists for this producer with a different stream ID");
  }
  StreamEdit edit(context, context.arguments[1], stream);
  if (!known.has_value()) tokens.add(token, edit);
  edit.make(storage::CollectionEvent::kNone);
  context.reply.ok();
}

}  // namespace kvorum::server
