#include "storage/regions/value_pieces.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"
#include "storage/values/collection.h"

namespace kvorum::storage {

namespace {

CollectionEvent silent_event(ValueType type) {
  return type == ValueType::kString ? CollectionEvent::kStringSilent : CollectionEvent::kNone;
}

// Begins the change that adds rows to a collection which has `rank` of them.
void begin_adding(ValueType type, uint64_t rank, std::string& change) {
  type == ValueType::kList ? begin_exchange(rank, 0, change) : begin_put(change);
}

base::Steps cut_collection(const Entry& entry, uint64_t hash_seed, PieceSink& out) {
  const Elements elements = entry.elements(hash_seed);
  base::LongLoop loop;
  for (uint64_t rank = 0; rank < elements.size();) {
    std::string piece;
    if (rank != 0) {
      co_await std::suspend_always();
      begin_adding(entry.type(), rank, piece);
    }
    const size_t head = piece.size();
    for (auto place = elements.at_rank(rank);
         !place.at_end() && piece.size() - head < out.room_bytes;
         place.next(), ++rank, loop.step()) {
      base::append_long(piece, place.bytes());
    }
    out.add(piece, rank < elements.size() ? CollectionEvent::kNone
                                          : type_row(entry.type()).event_of_adding);
  }
}

}  // namespace

ValuePieces::ValuePieces(const Entry& entry, uint64_t hash_seed)
    : entry_(EntryAccess::make_sharing(entry, entry.key(), entry.expiry_ms(), entry.stamp())),
      whole_{.type = entry.type(),
             .raw = entry.raw(),
             .event = type_row(entry.type()).event_of_adding,
             .key = entry_->key(),
             .expiry_ms = entry.expiry_ms()} {
  if (!EntryAccess::is_large(entry)) {
    rest_ = whole_.value = EntryAccess::inline_value(*entry_);
  } else if (!has_rows(entry.type())) {
    rest_ = whole_.value = entry_->string();
  } else {
    sink_ = std::make_unique<PieceSink>();
    steps_ = is_built_in(entry.type())
                 ? cut_collection(*entry_, hash_seed, *sink_)
                 : methods_of(entry.type()).compound->cut(*EntryAccess::large(*entry_), *sink_);
  }
}

ValuePieces::ValuePieces(const Effect& set) : whole_(set), rest_(set.value) {
  whole_.event = silent_event(set.type);
}

// The event and the expiry come last: no client should be sent to half a value, and if half of it
// expired, the other half would stay for ever.
bool ValuePieces::write_some(EffectTarget target, size_t bytes,
                             absl::FunctionRef<void(const Effect&)> apply) {
  // Each effect repeats the key, which must not multiply the bytes.
  bytes = std::max({bytes, target.key.size(), size_t{1}});
  Effect effect = whole_;
  effect.database = target.database;
  effect.key = target.key;
  const bool string = effect.type == ValueType::kString;
  // The system database takes neither splices nor changes of an expiry.
  const bool can_be_cut = target.database == kSystemDatabase ? !string && effect.expiry_ms == 0
                                                             : string || has_rows(effect.type);
  if (sink_ == nullptr && !begun_ && (rest_.size() <= bytes || !can_be_cut)) {
    apply(effect);
    return false;
  }
  effect.expiry_ms = 0;
  if (sink_ == nullptr) {
    take_piece(bytes, effect);
    apply(effect);
    if (!rest_.empty()) return true;
  } else {
    sink_->room_bytes = bytes;
    sink_->add = [&](std::string_view piece, CollectionEvent event) {
      effect.kind = std::exchange(begun_, true) ? EffectKind::kChange : EffectKind::kSet;
      effect.event = event;
      effect.value = piece;
      sink_->room_bytes -= std::min(sink_->room_bytes, target.key.size() + piece.size());
      apply(effect);
    };
    if (steps_.advance()) return true;
  }
  if (whole_.expiry_ms != 0) {
    apply({.kind = EffectKind::kSetExpiry,
           .database = target.database,
           .key = target.key,
           .expiry_ms = whole_.expiry_ms});
  }
  return false;
}

bool ValuePieces::append_some(size_t bytes, std::string& out) {
  return write_some({whole_.database, whole_.key}, bytes,
                    [&out](const Effect& effect) { encode_effect(effect, out); });
}

void ValuePieces::take_piece(size_t bytes, Effect& effect) {
  const ValueType type = effect.type;
  const uint64_t offset = whole_.value.size() - rest_.size(), rank = rows_;
  size_t size = has_rows(type) ? 0 : std::min(bytes, rest_.size());
  for (Row row; has_rows(type) && size < rest_.size(); ++rows_) {
    const auto end =
        static_cast<size_t>(load_row(&rest_[size], row_tail(type), row) - rest_.data());
    if (size != 0 && end > bytes) break;
    size = end;
  }
  effect.value = rest_.substr(0, size);
  rest_.remove_prefix(size);
  if (!rest_.empty()) effect.event = silent_event(type);
  if (!std::exchange(begun_, true)) return;
  if (!has_rows(type)) {
    effect.kind = EffectKind::kSplice;
    effect.offset = offset;
    effect.length = offset + size;
    return;
  }
  change_.clear();
  if (is_built_in(type)) {
    begin_adding(type, rank, change_);
    change_ += effect.value;
  } else {
    methods_of(type).compound->append_adding(effect.value, change_);
  }
  effect.kind = EffectKind::kChange;
  effect.value = change_;
}

}  // namespace kvorum::storage
