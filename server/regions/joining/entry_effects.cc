#include "server/regions/joining/entry_effects.h"

#include <algorithm>
#include <utility>

#include "storage/values/collection.h"
#include "storage/values/stream_change.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::ValueType;

namespace {

// Takes a row from the front of `rows`, which are well-formed.
std::string_view take_row_bytes(ValueType type, std::string_view& rows) {
  storage::Row row;
  const char* end = storage::load_row(rows.data(), storage::row_tail(type), row);
  const std::string_view bytes(rows.data(), static_cast<size_t>(end - rows.data()));
  rows.remove_prefix(bytes.size());
  return bytes;
}

}  // namespace

EntryEffects::EntryEffects(uint8_t database, const storage::EncodedEntry& entry, size_t piece_bytes)
    : first_{.database = database,
             .type = entry.fields.type,
             .raw = entry.fields.raw,
             .key = entry.fields.key,
             .value = entry.value,
             .expiry_ms = entry.fields.expiry_ms},
      // Each effect repeats the key, which must not multiply the bytes.
      piece_bytes_(std::max(piece_bytes, entry.fields.key.size())),
      rest_(entry.value) {
  const bool string = first_.type == ValueType::kString;
  if (string) first_.event = storage::CollectionEvent::kStringSilent;
  // The system database takes neither splices nor changes of an expiry.
  if (database == storage::kSystemDatabase && (string || first_.expiry_ms != 0)) {
    piece_bytes_ = SIZE_MAX;
  }
}

bool EntryEffects::append_next(std::string& out) {
  const bool first = !std::exchange(begun_, true);
  if (first && rest_.size() <= piece_bytes_) {
    storage::encode_effect(first_, out);
    return false;
  }
  Effect effect = first_;
  effect.expiry_ms = 0;
  effect.offset = first_.value.size() - rest_.size();
  const uint64_t rank = rows_;
  effect.value = take_piece();
  if (!first && effect.type == ValueType::kString) {
    effect.kind = EffectKind::kSplice;
    effect.length = effect.offset + effect.value.size();
  } else if (!first) {
    effect.kind = EffectKind::kChange;
    effect.value = change_that_adds(effect.value, rank);
  }
  storage::encode_effect(effect, out);
  if (!rest_.empty()) return true;
  // The expiry comes last: if half of the value expired, the other half would stay for ever.
  if (first_.expiry_ms != 0) {
    storage::encode_effect({.kind = EffectKind::kSetExpiry,
                            .database = first_.database,
                            .key = first_.key,
                            .expiry_ms = first_.expiry_ms},
                           out);
  }
  return false;
}

std::string_view EntryEffects::take_piece() {
  size_t bytes = std::min(piece_bytes_, rest_.size());
  if (first_.type != ValueType::kString) {
    bytes = 0;
    for (std::string_view rows = rest_; !rows.empty(); ++rows_) {
      const size_t row_bytes = take_row_bytes(first_.type, rows).size();
      if (bytes != 0 && bytes + row_bytes > piece_bytes_) break;
      bytes += row_bytes;
    }
  }
  const std::string_view piece = rest_.substr(0, bytes);
  rest_.remove_prefix(bytes);
  return piece;
}

std::string_view EntryEffects::change_that_adds(std::string_view rows, uint64_t rank) {
  change_.clear();
  if (first_.type == ValueType::kStream) {
    while (!rows.empty()) {
      change_ += static_cast<char>(storage::StreamStep::Kind::kPut);
      change_ += take_row_bytes(first_.type, rows);
    }
    return change_;
  }
  if (first_.type == ValueType::kList) {
    storage::begin_exchange(rank, 0, change_);
  } else {
    storage::begin_put(change_);
  }
  return change_ += rows;
}

}  // namespace kvorum::server
