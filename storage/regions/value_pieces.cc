#include "storage/regions/value_pieces.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"
#include "storage/regions/whole_value.h"
#include "storage/values/collection.h"

namespace kvorum::storage {

namespace {

// Appends the rows from `rank` on, until there are `bytes`. Returns the rank behind them.
uint64_t append_rows_of_piece(const Elements& elements, uint64_t rank, size_t bytes,
                              std::string& out) {
  const size_t head = out.size();
  base::LongLoop loop;
  for (auto place = elements.at_rank(rank); !place.at_end() && out.size() - head < bytes;
       place.next(), loop.step()) {
    base::append_long(out, place.bytes());
    ++rank;
  }
  return rank;
}

}  // namespace

ValuePieces::ValuePieces(const Entry& entry, uint64_t hash_seed)
    : value_(EntryAccess::make_sharing(entry, {}, entry.expiry_ms(), entry.stamp())),
      hash_seed_(hash_seed) {
  CHECK(entry.type() != ValueType::kStream);
}

// Only the last piece has an event and the expiry: no client should be sent to half a value, and it
// must not expire meanwhile.
bool ValuePieces::write_some(EffectTarget target, size_t bytes,
                             absl::FunctionRef<void(const Effect&)> apply) {
  bytes = std::max<size_t>(bytes, 1);
  const ValueType type = value_->type();
  const bool first = written_ == 0;
  Effect effect{.kind = EffectKind::kSet,
                .database = target.database,
                .type = type,
                .raw = value_->raw(),
                .key = target.key};
  std::string rows;
  bool more = false;
  if (type == ValueType::kString) {
    if (!first) effect.kind = EffectKind::kSplice;
    effect.event = CollectionEvent::kStringSilent;
    effect.value = value_->string().substr(written_, bytes);
    effect.offset = written_;
    effect.length = written_ += effect.value.size();
    more = written_ < value_->string().size();
  } else {
    if (!first) {
      effect.kind = EffectKind::kChange;
      type == ValueType::kList ? begin_exchange(written_, 0, rows) : begin_put(rows);
    }
    const Elements elements = value_->elements(hash_seed_);
    written_ = append_rows_of_piece(elements, written_, bytes, rows);
    effect.value = rows;
    more = written_ < elements.size();
  }
  if (!more) effect.event = event_of_adding(type);
  if (!more && first) effect.expiry_ms = value_->expiry_ms();
  apply(effect);
  if (!more && !first && value_->expiry_ms() != 0) {
    apply({.kind = EffectKind::kSetExpiry,
           .database = target.database,
           .key = target.key,
           .expiry_ms = value_->expiry_ms()});
  }
  return more;
}

}  // namespace kvorum::storage
