// Random elements of a collection: some that differ, or as many as are asked for.
#include <climits>
#include <unordered_set>

#include "base/long_work.h"
#include "base/random_numbers.h"
#include "server/commands/collections.h"
#include "server/commands/long_reply.h"
#include "server/engine/arguments.h"
#include "server/engine/host/host.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

// Nobody could read more, and the node would write them for ever.
constexpr int64_t kMaxRepeated = int64_t{1} << 28;
constexpr std::string_view kOutOfRange = "ERR value is out of range";

uint64_t random_below(CommandContext& context, uint64_t bound) {
  return base::RandomNumbers(context.node.host().random()).below(bound);
}

void reply_element(CommandContext& context, const Elements& elements, uint64_t rank, bool with) {
  const Row row = elements.at_rank(rank).row();
  if (with && context.reply.protocol() == resp::Protocol::kResp3) context.reply.array(2);
  context.reply.bulk(row.name);
  if (!with) return;
  if (elements.tail() == storage::RowTail::kScore) {
    context.reply.real(row.score);
  } else {
    context.reply.bulk(row.value);
  }
}

bool read_count(CommandContext& context, std::string_view with_word, int64_t& count, bool& with) {
  const resp::Arguments arguments = context.arguments;
  if (!read_integer_between(context, arguments[2], -LONG_MAX, LONG_MAX, count)) return false;
  with = arguments.size() == 4 && !with_word.empty() && is_word(arguments[3], with_word);
  if (arguments.size() > (with ? 4u : 3u)) return fail_with(context, kSyntaxError);
  if (with && (count < -LONG_MAX / 2 || count > LONG_MAX / 2)) {
    return fail_with(context, kOutOfRange);
  }
  return true;
}

}  // namespace

void visit_random_ranks(CommandContext& context, uint64_t size, uint64_t count,
                        absl::FunctionRef<void(uint64_t)> visit) {
  base::RandomNumbers random(context.node.host().random());
  base::LongLoop loop;
  if (count > size / 16) {
    // Each rank is taken with the chance that leaves as many as are still wanted. They come in
    // order, so that their elements are found in memory one behind the other.
    for (uint64_t rank = 0; count > 0 && context.reply.has_room(0); ++rank, loop.step()) {
      if (random.below(size - rank) >= count) continue;
      visit(rank);
      --count;
    }
    return;
  }
  if (count == 1) return visit(random.below(size));
  // Floyd's algorithm, which takes time for those that are chosen only.
  std::unordered_set<uint64_t> chosen;
  for (uint64_t last = size - count; last < size && context.keys.has_room(0); ++last, loop.step()) {
    const uint64_t drawn = random.below(last + 1);
    const uint64_t rank = chosen.contains(drawn) ? last : drawn;
    chosen.insert(rank);
    visit(rank);
  }
}

void reply_random_elements(CommandContext& context, ValueType type, std::string_view with_word) {
  const bool one = context.arguments.size() == 2;
  int64_t count = 1;
  bool with = false;
  if (!one && !read_count(context, with_word, count, with)) return;
  const Entry* entry = lookup_collection(context, Lookup::kRead);
  if (refuse_other_type(context, entry, type)) return;
  const Elements elements = elements_of(context, entry, type);
  const uint64_t size = elements.size();
  if (one) {
    if (size == 0) return context.reply.null();
    return reply_element(context, elements, random_below(context, size), false);
  }
  if (size > 0 && count < -kMaxRepeated) return context.reply.error(kOutOfRange);
  const bool repeated = count < 0;
  const uint64_t wanted = repeated ? static_cast<uint64_t>(-count) : static_cast<uint64_t>(count);
  const uint64_t replies = size == 0 ? 0 : repeated ? wanted : std::min(wanted, size);
  const bool flat = with && context.reply.protocol() == resp::Protocol::kResp2;
  context.reply.array(flat ? 2 * replies : replies);
  if (!repeated && replies > 0 && replies < size) {
    return visit_random_ranks(context, size, replies,
                              [&](uint64_t rank) { reply_element(context, elements, rank, with); });
  }
  base::RandomNumbers random(context.node.host().random());
  LongReply reply(context);
  for (uint64_t i = 0; i < replies && reply.make_room(); ++i) {
    reply_element(context, elements, repeated ? random.below(size) : i, with);
  }
}

}  // namespace kvorum::server
