// The bytes of vectors, region records, notes and the state of regions.
#include <gmock/gmock.h>

#include <functional>
#include <initializer_list>
#include <optional>

#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"
#include "tests/unit/regions/shared_key.h"

namespace kvorum::storage::shared_key {
namespace {

VersionVector vector_with(std::initializer_list<std::pair<uint16_t, uint64_t>> entries) {
  VersionVector vector;
  for (const auto& [region, stamp] : entries) vector.raise(RegionId{region}, Hlc{stamp});
  return vector;
}

std::string bytes_of_vector(const VersionVector& vector) {
  std::string bytes;
  vector.append_to(bytes);
  return bytes;
}

// Decodes, and encodes the result again; nullopt if the bytes are refused.
using Recode = std::function<std::optional<std::string>(std::string_view)>;

// No shorter or longer bytes are accepted. With one byte changed they are refused, or give another
// value that is encoded and decoded like any other.
void expect_strict_codec(const std::string& bytes, const Recode& recode) {
  ASSERT_EQ(recode(bytes), bytes);
  EXPECT_EQ(recode(bytes + '\0'), std::nullopt);
  for (size_t at = 0; at < bytes.size(); ++at) {
    ASSERT_EQ(recode(bytes.substr(0, at)), std::nullopt) << at;
    for (const int flipped : {0x01, 0x02, 0x40, 0x80, 0xff}) {
      std::string changed = bytes;
      changed[at] = static_cast<char>(changed[at] ^ flipped);
      const std::optional<std::string> again = recode(changed);
      if (!again) continue;
      ASSERT_NE(*again, bytes) << at;
      ASSERT_EQ(recode(*again), again) << at;
    }
  }
}

template <class Value>
void expect_state_codec(const Value& value, std::optional<Value> (*decode)(std::string_view)) {
  EXPECT_TRUE(decode(encode(value)) == value);
  expect_strict_codec(encode(value), [decode](std::string_view bytes) {
    const std::optional<Value> decoded = decode(bytes);
    return decoded ? std::optional(encode(*decoded)) : std::nullopt;
  });
}

TEST(FieldReaderTest, AllFieldsAfterABadOneAreEmpty) {
  std::string bytes;
  append_varint(300, bytes);
  append_sized("text", bytes);
  append_hlc(Hlc{7}, bytes);
  append_id({1, 2}, bytes);
  FieldReader good(bytes);
  EXPECT_EQ(good.number<uint16_t>(300), 300);
  EXPECT_EQ(good.text(), "text");
  EXPECT_EQ(good.hlc(), Hlc{7});
  EXPECT_FALSE(good.done());
  EXPECT_EQ(good.id(), (RandomId{1, 2}));
  EXPECT_TRUE(good.done());
  FieldReader bad(bytes);
  EXPECT_EQ(bad.number<uint8_t>(), 0);
  EXPECT_EQ(bad.text(), "");
  EXPECT_EQ(bad.hlc(), Hlc{0});
  EXPECT_EQ(bad.id(), RandomId{});
  EXPECT_FALSE(bad.ok() || bad.done());
}

TEST(VersionVectorTest, EntriesOnlyRise) {
  VersionVector vector = vector_with({{3, 30}, {1, 10}, {3, 20}, {2, 0}});
  EXPECT_TRUE(vector == vector_with({{1, 10}, {3, 30}}));
  EXPECT_EQ(vector[RegionId{2}], Hlc{0});
  EXPECT_TRUE(vector.covers(vector) && vector.covers({}));
  const VersionVector other = vector_with({{1, 5}, {2, 1}});
  EXPECT_FALSE(vector.covers(other) || other.covers(vector));
  vector.raise(other);
  vector.erase(RegionId{3});
  vector.erase(RegionId{9});
  EXPECT_TRUE(vector == vector_with({{1, 10}, {2, 1}}));
}

TEST(VersionVectorTest, HasOneEncoding) {
  const Recode recode = [](std::string_view bytes) {
    FieldReader fields(bytes);
    const VersionVector vector = VersionVector::take(fields);
    return fields.done() ? std::optional(bytes_of_vector(vector)) : std::nullopt;
  };
  expect_strict_codec(bytes_of_vector(vector_with({{1, 1}, {2, UINT64_MAX}, {65535, 9}})), recode);
  const std::string entry = bytes_of_vector(vector_with({{1, 1}})).substr(1);
  EXPECT_EQ(recode("\2" + entry + entry), std::nullopt);
}

RegionTable table_of_three() {
  RegionTable table;
  table.federation = {9, 8};
  table.self = RegionId{2};
  table.stage = RegionStage::kMember;
  table.regions = {
      {RegionId{1}, "eu", {1}, {}},
      {RegionId{2}, "us-1", {2}, {Hlc{50}, RegionId{1}}},
      {RegionId{300}, "us-1", {3}, {Hlc{60}, RegionId{1}}, true, true, {RegionId{1}, RegionId{2}}}};
  table.homes[4] = RegionId{2};
  table.homes[kShortOfSystem] = RegionId{1};
  table.copied = vector_with({{1, 55}});
  return table;
}

TEST(RegionStateTest, SurvivesEncoding) {
  expect_state_codec(table_of_three(), decode_region_table);
  expect_state_codec(RegionTable(), decode_region_table);
  RegionProgress progress;
  progress.logged = vector_with({{1, 70}, {3, 80}});
  progress.shown = vector_with({{1, 65}});
  progress.heard[RegionId{1}] = {vector_with({{2, 4}}), 1'700'000'000'000};
  progress.heard[RegionId{3}] = {};
  expect_state_codec(progress, decode_region_progress);
  RegionMark mark;
  mark.settled = Hlc{40};
  mark.floor = {Lsn{5}, Hlc{30}, vector_with({{1, 20}})};
  mark.resume = {Lsn{900}, Hlc{35}, vector_with({{1, 33}, {2, 34}})};
  mark.base_table = kFirstBaseTable + 1;
  mark.unchanged_until.back() = Hlc{41};
  expect_state_codec(mark, decode_region_mark);
}

TEST(RegionStateTest, TableThatContradictsItselfIsRefused) {
  const std::function<void(RegionTable&)> faults[] = {
      [](RegionTable& table) { table.self = RegionId{7}; },
      [](RegionTable& table) { table.homes[0] = RegionId{7}; },
      [](RegionTable& table) { table.homes[kShortOfSystem] = kNoRegion; },
      [](RegionTable& table) { table.stage = RegionStage{0}; },
      [](RegionTable& table) { table.regions[0].name = "e u"; },
      [](RegionTable& table) { table.regions[0].gone = true; },
      [](RegionTable& table) { std::swap(table.regions[0], table.regions[1]); }};
  for (const auto& fault : faults) {
    RegionTable table = table_of_three();
    fault(table);
    EXPECT_FALSE(decode_region_table(encode(table)).has_value()) << &fault - faults;
  }
}

std::string bytes_of_item(const Item& item) {
  std::string bytes;
  if (item.kind == ItemKind::kChange) {
    append_item(item.change, bytes);
  } else if (item.kind == ItemKind::kEffect) {
    append_item(item.change.effect, bytes);
  } else {
    append_item(item.kind, item.text, bytes);
  }
  return bytes;
}

TEST(RegionRecordTest, ItemsSurviveEncoding) {
  std::string change, text;
  append_item(put(ValueType::kHash, {"f=1"}, ChangeKind::kAdd).having_seen(5000), change);
  append_item(ItemKind::kHome, "text", text);
  for (const std::string& bytes : {change, text}) {
    expect_strict_codec(bytes, [](std::string_view rest) {
      Item item;
      return take_item(rest, item) && rest.empty() ? std::optional(bytes_of_item(item))
                                                   : std::nullopt;
    });
  }
  std::string_view rest = change;
  Item item;
  ASSERT_TRUE(take_item(rest, item));
  EXPECT_EQ(item.change.kind, ChangeKind::kAdd);
  EXPECT_EQ(item.change.seen_expiry_ms, 5000);
  EXPECT_EQ(item.bytes, change);
}

std::string bytes_of_record(uint16_t origin, uint64_t stamp, uint64_t previous,
                            std::string_view items) {
  std::string bytes;
  append_region_record(
      {RegionId{origin}, Hlc{stamp}, Hlc{previous}, 1234, vector_with({{7, 8}}), items, {}}, bytes);
  return bytes;
}

TEST(RegionRecordTest, RecordSurvivesEncoding) {
  const Recode recode = [](std::string_view rest) -> std::optional<std::string> {
    RegionRecord record;
    if (!take_region_record(rest, record) || !rest.empty()) return std::nullopt;
    std::string bytes;
    append_region_record(record, bytes);
    return bytes;
  };
  expect_strict_codec(bytes_of_record(2, 900, 0, "items"), recode);
  EXPECT_EQ(recode(bytes_of_record(2, 900, 900, "")), std::nullopt);
  EXPECT_EQ(recode(bytes_of_record(2, 900, 901, "")), std::nullopt);
  EXPECT_EQ(recode(bytes_of_record(0, 900, 1, "")), std::nullopt);
}

// The region records in a record of the log with these effects and this note; nullopt: malformed.
std::optional<Words> read_note(NoteReader& reader, uint64_t stamp, std::string payload,
                               std::string_view note) {
  if (!note.empty()) encode_effect({.kind = EffectKind::kRegionNote, .value = note}, payload);
  RecordView record;
  record.header.stamp.hlc = Hlc{stamp};
  record.header.kind = RecordKind::kEffects;
  record.header.time_ms = 1234;
  record.payload = payload;
  Words found;
  const bool read =
      reader.read(record, [&found](const RegionRecord& each) { found.emplace_back(each.bytes); });
  return read ? std::optional(found) : std::nullopt;
}

TEST(NoteReaderTest, OwnNotesAreExpandedAndChained) {
  const Change first = set("a"), second = put(ValueType::kSet, {"m"}).having_seen(5000);
  const std::string head = kOwnNote + bytes_of_vector(vector_with({{7, 8}}));
  std::string payload, note = head, items;
  append_item_reference(static_cast<uint8_t>(ItemKind::kEffect), 0, payload.size(), note);
  encode_effect(first.effect, payload);
  append_item(first.effect, items);
  for (std::string* out : {&note, &items}) append_item(add("3"), *out);
  append_item_reference(static_cast<uint8_t>(second.kind), 5000, payload.size(), note);
  encode_effect(second.effect, payload);
  append_item(second, items);

  NoteReader reader(RegionId{2}, Hlc{10});
  EXPECT_EQ(read_note(reader, 20, payload, note), Words{bytes_of_record(2, 20, 10, items)});
  EXPECT_EQ(read_note(reader, 25, payload, ""), Words{});
  EXPECT_EQ(read_note(reader, 30, "", head), Words{bytes_of_record(2, 30, 20, "")});
  EXPECT_EQ(read_note(reader, 40, payload, note.substr(0, note.size() - 1)), std::nullopt);
  for (const size_t offset : {payload.size() - 1, size_t{100'000}}) {
    std::string astray = head;
    append_item_reference(static_cast<uint8_t>(ItemKind::kEffect), 0, offset, astray);
    EXPECT_EQ(read_note(reader, 50, payload, astray), std::nullopt);
  }
}

TEST(NoteReaderTest, ArrivedRecordsComeOutWhole) {
  const Words records = {bytes_of_record(1, 5, 4, "x"), bytes_of_record(3, 6, 0, "")};
  const std::string note = static_cast<char>(NoteKind::kArrived) + records[0] + records[1];
  NoteReader reader(RegionId{2}, Hlc{0});
  EXPECT_EQ(read_note(reader, 20, "", note), records);
  for (size_t size = 2; size < note.size(); ++size) {
    const auto found = read_note(reader, 20, "", note.substr(0, size));
    EXPECT_EQ(found.has_value(), size == 1 + records[0].size()) << size;
  }
}

}  // namespace
}  // namespace kvorum::storage::shared_key
