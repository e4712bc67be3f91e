#include "server/commands/stream/ids.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>

#include "base/long_work.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

namespace {

constexpr size_t kDigitsOfIdHalf = 20;
using IdBuffer = std::array<char, 2 * kDigitsOfIdHalf + 1>;

std::string_view print_id(StreamId id, IdBuffer& buffer) {
  char* end = std::to_chars(buffer.data(), buffer.data() + kDigitsOfIdHalf, id.ms).ptr;
  *end++ = '-';
  end = std::to_chars(end, end + kDigitsOfIdHalf, id.sequence).ptr;
  return {buffer.data(), static_cast<size_t>(end - buffer.data())};
}

// Redis also takes what strtoull does: "007", "+7", " 7".
bool parse_id_half(std::string_view text, uint64_t& number) {
  if (int64_t plain = 0; parse_integer(text, plain)) {
    number = static_cast<uint64_t>(plain);
    return plain >= 0;
  }
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  number = std::strtoull(terminated.c_str(), &end, 10);
  return errno == 0 && !text.empty() && *end == '\0';
}

bool read_plain_id(CommandContext& context, std::string_view text, StreamId& id,
                   uint64_t sequence) {
  const std::optional<StreamId> parsed = parse_stream_id(text, sequence);
  if (!parsed) context.reply.error(kInvalidStreamId);
  id = parsed.value_or(StreamId());
  return parsed.has_value();
}

}  // namespace

std::optional<StreamId> parse_stream_id(std::string_view text, uint64_t sequence) {
  constexpr size_t kMaxIdBytes = 127;
  if (text.size() > kMaxIdBytes) return std::nullopt;
  text = text.substr(0, text.find('\0'));
  const size_t dash = text.find('-');
  StreamId id{0, sequence};
  const bool valid =
      parse_id_half(text.substr(0, dash), id.ms) &&
      (dash == std::string_view::npos || parse_id_half(text.substr(dash + 1), id.sequence));
  return valid ? std::optional(id) : std::nullopt;
}

bool read_stream_id(CommandContext& context, std::string_view text, StreamId& id) {
  return read_plain_id(context, text, id, 0);
}

bool read_stream_ids_in_order(CommandContext& context, resp::Arguments texts,
                              std::vector<StreamId>& ids) {
  base::LongLoop loop;
  for (const std::string_view text : texts) {
    if (!read_stream_id(context, text, ids.emplace_back())) return false;
    loop.step();
  }
  return true;
}

bool read_stream_ids(CommandContext& context, resp::Arguments texts, std::vector<StreamId>& ids) {
  if (!read_stream_ids_in_order(context, texts, ids)) return false;
  base::LongLoop loop;
  std::sort(ids.begin(), ids.end(), [&loop](StreamId a, StreamId b) {
    loop.step();
    return a < b;
  });
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return true;
}

bool read_id_or_extreme(CommandContext& context, std::string_view text, StreamId& id,
                        uint64_t sequence) {
  if (text != "-" && text != "+") return read_plain_id(context, text, id, sequence);
  id = text == "-" ? StreamId() : storage::kMaxStreamId;
  return true;
}

bool read_first_id(CommandContext& context, std::string_view text, StreamId& id) {
  if (!text.starts_with('(')) return read_id_or_extreme(context, text, id, 0);
  if (!read_plain_id(context, text.substr(1), id, 0)) return false;
  if (id == storage::kMaxStreamId) {
    return fail_with(context, "ERR invalid start ID for the interval");
  }
  id = next_id(id);
  return true;
}

bool read_last_id(CommandContext& context, std::string_view text, StreamId& id) {
  if (!text.starts_with('(')) return read_id_or_extreme(context, text, id, UINT64_MAX);
  if (!read_plain_id(context, text.substr(1), id, UINT64_MAX)) return false;
  if (id == StreamId()) return fail_with(context, "ERR invalid end ID for the interval");
  if (id.sequence-- == 0) --id.ms;
  return true;
}

StreamId next_id(StreamId id) {
  if (++id.sequence == 0) ++id.ms;
  return id;
}

std::string stream_id_text(StreamId id) {
  IdBuffer buffer;
  return std::string(print_id(id, buffer));
}

void reply_stream_id(resp::ReplyWriter& reply, StreamId id) {
  IdBuffer buffer;
  reply.bulk(print_id(id, buffer));
}

}  // namespace kvorum::server
