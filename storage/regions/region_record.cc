#include "storage/regions/region_record.h"

#include <utility>

#include "base/buffers.h"
#include "base/long_work.h"

namespace kvorum::storage {

namespace {

constexpr uint8_t kReferenceFlag = 0x80;
constexpr auto kEffectTag = static_cast<uint8_t>(ItemKind::kEffect);
constexpr size_t kKeptNoteBytes = size_t{1} << 20;

void append_head(uint8_t tag, ExpiryMs seen_expiry_ms, std::string& out) {
  out += static_cast<char>(tag);
  append_varint(static_cast<uint64_t>(seen_expiry_ms), out);
}

// Appends the item at the front of `note` to `out`, with the effect that it refers to.
bool expand_item(std::string_view& note, std::string_view payload, std::string& out) {
  const auto tag = static_cast<uint8_t>(note.front());
  if ((tag & kReferenceFlag) == 0) {
    Item item;
    if (!take_item(note, item)) return false;
    base::append_long(out, item.bytes);
    return true;
  }
  FieldReader fields(note.substr(1));
  const auto seen_expiry_ms = static_cast<ExpiryMs>(fields.number());
  const std::string_view from = payload.substr(fields.number<size_t>(payload.size()));
  std::string_view rest = from;
  Effect effect;
  if (!fields.ok() || !decode_effect(rest, effect)) return false;
  note = fields.rest();
  append_head(static_cast<uint8_t>(tag - kReferenceFlag), seen_expiry_ms, out);
  base::append_long(out, from.substr(0, from.size() - rest.size()));
  return true;
}

}  // namespace

void append_item(const SharedChange& change, std::string& out) {
  append_head(static_cast<uint8_t>(change.kind), change.seen_expiry_ms, out);
  encode_effect(change.effect, out);
}

void append_item(const Effect& effect, std::string& out) {
  append_head(kEffectTag, 0, out);
  encode_effect(effect, out);
}

void append_item(ItemKind kind, std::string_view text, std::string& out) {
  out += static_cast<char>(kind);
  append_sized(text, out);
}

void append_item_reference(uint8_t tag, ExpiryMs seen_expiry_ms, size_t offset, std::string& out) {
  append_head(tag | kReferenceFlag, seen_expiry_ms, out);
  append_varint(offset, out);
}

bool take_item(std::string_view& bytes, Item& item) {
  if (bytes.empty()) return false;
  const auto tag = static_cast<uint8_t>(bytes.front());
  std::string_view rest = bytes.substr(1);
  if (tag > kEffectTag) {
    item.kind = static_cast<ItemKind>(tag);
    if (item.kind > ItemKind::kConflict || !take_sized(rest, item.text)) return false;
  } else {
    item.kind = tag == kEffectTag ? ItemKind::kEffect : ItemKind::kChange;
    item.change.kind = static_cast<ChangeKind>(tag);
    uint64_t expiry = 0;
    if (!take_varint(rest, expiry) || !decode_effect(rest, item.change.effect)) return false;
    item.change.seen_expiry_ms = static_cast<ExpiryMs>(expiry);
  }
  item.bytes = bytes.substr(0, bytes.size() - rest.size());
  bytes = rest;
  return true;
}

void append_region_record(const RegionRecord& record, std::string& out) {
  append_varint(record.origin.value(), out);
  append_hlc(record.stamp, out);
  append_varint(record.stamp.value() - record.previous.value(), out);
  append_varint(static_cast<uint64_t>(record.time_ms), out);
  record.seen.append_to(out);
  append_sized(record.items, out);
}

bool take_region_record(std::string_view& bytes, RegionRecord& record) {
  FieldReader fields(bytes);
  record.origin = take_region_id(fields);
  record.stamp = fields.hlc();
  record.previous = Hlc{record.stamp.value() - fields.number(record.stamp.value())};
  record.time_ms = fields.number<ExpiryMs>();
  record.seen = VersionVector::take(fields);
  record.items = fields.text();
  if (!fields.ok() || record.previous == record.stamp) return false;
  record.bytes = bytes.substr(0, bytes.size() - fields.rest().size());
  bytes = fields.rest();
  return true;
}

bool NoteReader::read(const RecordView& record,
                      absl::FunctionRef<void(const RegionRecord&)> visit) {
  if (record.header.kind != RecordKind::kEffects) return true;
  Effect effect;
  base::LongLoop loop;
  for (std::string_view rest = record.payload; !rest.empty(); loop.step()) {
    if (!decode_effect(rest, effect)) return false;
    if (effect.kind != EffectKind::kRegionNote) continue;
    std::string_view note = effect.value.substr(1);
    if (static_cast<NoteKind>(effect.value.front()) == NoteKind::kOwn) {
      return read_own(record, note, visit);
    }
    for (RegionRecord arrived; !note.empty(); visit(arrived)) {
      if (!take_region_record(note, arrived)) return false;
    }
  }
  return true;
}

bool NoteReader::read_own(const RecordView& record, std::string_view note,
                          absl::FunctionRef<void(const RegionRecord&)> visit) {
  FieldReader fields(note);
  RegionRecord own{.origin = self_,
                   .stamp = record.header.stamp.hlc,
                   .previous = std::exchange(previous_, record.header.stamp.hlc),
                   .time_ms = static_cast<ExpiryMs>(record.header.unix_ms()),
                   .seen = VersionVector::take(fields),
                   .items = {},
                   .bytes = {}};
  if (!fields.ok()) return false;
  base::clear_for_reuse(items_, kKeptNoteBytes);
  base::clear_for_reuse(bytes_, kKeptNoteBytes);
  base::LongLoop loop;
  for (note = fields.rest(); !note.empty(); loop.step()) {
    if (!expand_item(note, record.payload, items_)) return false;
  }
  own.items = items_;
  append_region_record(own, bytes_);
  own.bytes = bytes_;
  visit(own);
  return true;
}

}  // namespace kvorum::storage
