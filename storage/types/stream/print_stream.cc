#include "storage/types/stream/print_stream.h"

#include "base/check.h"
#include "base/text.h"
#include "storage/types/quoted_bytes.h"
#include "storage/types/stream/stream_change.h"

namespace kvorum::storage {
namespace {

using base::concat;

constexpr size_t kMaxStreamTextBytes = 1000;

std::string id_text(StreamId id) { return concat(id.ms, "-", id.sequence); }

// Of a row that is taken only the name is there, and only what that says is filled in.
template <typename Part>
Part part_in(const Row& row) {
  Part part;
  parse_stream_row(row, part);
  return part;
}

struct PartText {
  std::string name;
  std::string value;
};

PartText entry_text(const StreamEntry& entry) {
  PartText text{concat("entry ", id_text(entry.id)), ""};
  entry.visit_words([&](std::string_view word) {
    if (text.value.size() <= kMaxStreamTextBytes) text.value += concat(" ", quoted_bytes(word));
  });
  return text;
}

std::string active_text(const StreamConsumer& consumer) {
  if (consumer.active_ms == consumer.seen_ms) return "";
  if (consumer.active_ms == kNeverActive) return " never active";
  return concat(" active ", consumer.active_ms, " ms");
}

std::string delivery_text(const StreamPending& pending) {
  if (pending.released != 0) {
    return concat(" released as number ", pending.released, " after delivery ", pending.deliveries);
  }
  return concat(" for ", quoted_bytes(pending.consumer), " delivery ", pending.deliveries, " at ",
                pending.delivered_ms, " ms");
}

PartText part_text(const Row& row) {
  const StreamPart part = part_of(row.name);
  if (part == StreamPart::kEntry) return entry_text(part_in<StreamEntry>(row));
  if (part == StreamPart::kHead) {
    const auto head = part_in<StreamHead>(row);
    return {"head", concat(" last ", id_text(head.last_id), " max-deleted ",
                           id_text(head.max_deleted_id), " added ", head.entries_added)};
  }
  if (part == StreamPart::kNode) {
    const auto node = part_in<StreamNode>(row);
    return {concat("node ", id_text(node.first)), concat(" last ", id_text(node.last))};
  }
  if (part == StreamPart::kGroup) {
    const auto group = part_in<StreamGroup>(row);
    return {concat("group ", quoted_bytes(group.name)),
            concat(" last ", id_text(group.last_id), " read ",
                   static_cast<int64_t>(group.entries_read))};
  }
  if (part == StreamPart::kIdempotence) {
    const auto kept = part_in<StreamIdempotence>(row);
    return {"idempotence", concat(" ", kept.duration_s, " s maxsize ", kept.max_tokens, " added ",
                                  kept.tokens_added, " duplicates ", kept.duplicates)};
  }
  if (part == StreamPart::kToken) {
    const auto token = part_in<StreamToken>(row);
    return {concat("token ", quoted_bytes(token.producer), " ", quoted_bytes(token.token)),
            concat(" for ", id_text(token.id))};
  }
  if (part == StreamPart::kConsumer) {
    const auto consumer = part_in<StreamConsumer>(row);
    return {concat("consumer ", quoted_bytes(consumer.group), " ", quoted_bytes(consumer.name)),
            concat(" seen ", consumer.seen_ms, " ms", active_text(consumer))};
  }
  const auto pending = part_in<StreamPending>(row);
  return {concat("pending ", quoted_bytes(pending.group), " ", id_text(pending.id)),
          delivery_text(pending)};
}

std::string step_text(const StreamStep& step) {
  const PartText first = part_text(step.row);
  if (step.kind == StreamStep::Kind::kPut) return first.name + first.value;
  if (step.kind == StreamStep::Kind::kTake) return concat("take ", first.name);
  return concat("take ", first.name, " to ", part_text({.name = step.last_name}).name);
}

}  // namespace

std::string describe_stream(const Effect& effect) {
  std::string text;
  for (std::string_view rest = effect.value; !rest.empty();) {
    StreamStep step;
    CHECK(effect.kind == EffectKind::kChange ? take_stream_step(rest, step)
                                             : take_row(rest, RowTail::kValue, step.row));
    text += concat(text.empty() ? "" : ", ", step_text(step));
    if (text.size() > kMaxStreamTextBytes)
      return concat(text, " ... (", effect.value.size(), " bytes)");
  }
  return text;
}

}  // namespace kvorum::storage
