#include "storage/rdb/rdb_value.h"

#include <algorithm>
#include <bit>
#include <cstddef>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/rdb/packed_elements.h"
#include "storage/rdb/rdb_skip.h"
#include "storage/rdb/row_builder.h"

namespace kvorum::storage {
namespace {

using VisitPacked = bool (*)(std::string_view bytes, VisitElement visit);

struct PackedType {
  RdbType type;
  ValueType value;
  VisitPacked visit;
};
constexpr PackedType kPackedTypes[] = {
    {RdbType::kHashZipmap, ValueType::kHash, visit_zipmap},
    {RdbType::kListZiplist, ValueType::kList, visit_ziplist},
    {RdbType::kSetIntset, ValueType::kSet, visit_intset},
    {RdbType::kSortedSetZiplist, ValueType::kSortedSet, visit_ziplist},
    {RdbType::kHashZiplist, ValueType::kHash, visit_ziplist},
    {RdbType::kHashListpack, ValueType::kHash, visit_listpack},
    {RdbType::kSortedSetListpack, ValueType::kSortedSet, visit_listpack},
    {RdbType::kSetListpack, ValueType::kSet, visit_listpack},
};

// Reads one collection, and says in the input's status what is wrong with it.
class CollectionReader {
 public:
  // `with_expiry`: for the forms of hashes that say when fields expire.
  CollectionReader(RdbInput& input, ValueType type, uint64_t max_bytes, RdbValue& value,
                   bool with_expiry = false)
      : input_(input), type_(type), value_(value), rows_(type, max_bytes, with_expiry) {}

  // The elements one by one, behind their number.
  bool read_plain();
  bool read_sorted_set_of_texts();
  bool read_sorted_set();
  bool read_packed(VisitPacked visit);
  bool read_list_of_ziplists();
  bool read_list_of_listpacks();
  bool read_valkey_hash_with_expiry();
  // `relative`: expiries are counted from the first of them, and 1 stands for that.
  bool read_hash_with_expiry(bool relative);
  bool read_hash_listpack_with_expiry(bool has_first_expiry);

 private:
  bool finish();
  bool unpack(VisitPacked visit);
  template <typename Read>
  bool read_counted(Read read);

  RdbInput& input_;
  const ValueType type_;
  RdbValue& value_;
  RowBuilder rows_;
  std::string name_;
};

bool CollectionReader::finish() {
  if (!rows_.finish()) return input_.refuse(rows_.wrong());
  value_.type = type_;
  value_.bytes = rows_.take_rows();
  if (rows_.any_expiry()) value_.unsupported = "a hash with fields that expire";
  return true;
}

template <typename Read>
bool CollectionReader::read_counted(Read read) {
  uint64_t count = 0;
  if (!input_.take_length(count)) return false;
  base::LongLoop loop;
  for (uint64_t i = 0; i < count; ++i, loop.step()) {
    if (!read()) return input_.refuse(rows_.wrong());
  }
  return true;
}

bool CollectionReader::read_plain() {
  std::string_view text;
  const auto read_element = [&] { return input_.take_string(text) && rows_.add(text); };
  const bool two = type_ == ValueType::kHash;
  return read_counted([&] { return read_element() && (!two || read_element()); }) && finish();
}

bool CollectionReader::read_sorted_set_of_texts() {
  constexpr uint8_t kNotANumber = 253;
  constexpr uint8_t kInfinity = 254;
  constexpr uint8_t kMinusInfinity = 255;
  return read_counted([&] {
           std::string_view text;
           uint8_t size = 0;
           if (!input_.take_string(text) || !rows_.add(text) || !input_.take_number(size)) {
             return false;
           }
           if (size == kInfinity) return rows_.add("inf");
           if (size == kMinusInfinity) return rows_.add("-inf");
           if (size == kNotANumber) return rows_.add("nan");
           return input_.take(size, text) && rows_.add(text);
         }) &&
         finish();
}

bool CollectionReader::read_sorted_set() {
  return read_counted([&] {
           std::string_view text;
           if (!input_.take_string(text)) return false;
           name_ = text;
           uint64_t score = 0;
           return input_.take_number(score) &&
                  rows_.add_row({.name = name_, .score = std::bit_cast<double>(score)});
         }) &&
         finish();
}

bool CollectionReader::unpack(VisitPacked visit) {
  std::string_view packed;
  if (!input_.take_string(packed)) return false;
  base::LongLoop loop;
  const bool sound = visit(packed, [&](std::string_view element) {
    loop.step();
    return rows_.add(element);
  });
  return sound || input_.refuse(rows_.wrong().empty() ? "a damaged collection" : rows_.wrong());
}

bool CollectionReader::read_packed(VisitPacked visit) {
  // In one piece, a set has nothing but integers until Redis 7.2, and here too.
  value_.packed = type_ != ValueType::kSet || visit == visit_intset;
  return unpack(visit) && finish();
}

bool CollectionReader::read_list_of_ziplists() {
  return read_counted([&] { return unpack(visit_ziplist); }) && finish();
}

bool CollectionReader::read_list_of_listpacks() {
  constexpr uint64_t kOneElement = 1;
  constexpr uint64_t kListpack = 2;
  return read_counted([&] {
           uint64_t kind = 0;
           std::string_view text;
           if (!input_.take_length(kind)) return false;
           if (kind == kListpack) return unpack(visit_listpack);
           if (kind != kOneElement) return input_.refuse("a list's node of no known kind");
           return input_.take_string(text) && rows_.add(text);
         }) &&
         finish();
}

bool CollectionReader::read_valkey_hash_with_expiry() {
  constexpr ExpiryMs kNever = -1;
  return read_counted([&] {
           std::string_view text;
           ExpiryMs expiry_ms = 0;
           return input_.take_string(text) && rows_.add(text) && input_.take_string(text) &&
                  rows_.add(text) && input_.take_number(expiry_ms) &&
                  rows_.add(
                      std::to_string(expiry_ms == kNever ? 0 : std::max<ExpiryMs>(1, expiry_ms)));
         }) &&
         finish();
}

bool CollectionReader::read_hash_with_expiry(bool relative) {
  uint64_t first_expiry = 1;
  if (relative && !input_.take_number(first_expiry)) return false;
  return read_counted([&] {
           uint64_t expiry = 0;
           std::string_view text;
           if (!input_.take_length(expiry)) return false;
           if (expiry != 0) expiry += first_expiry - 1;
           return input_.take_string(text) && rows_.add(text) && input_.take_string(text) &&
                  rows_.add(text) && rows_.add(std::to_string(expiry));
         }) &&
         finish();
}

bool CollectionReader::read_hash_listpack_with_expiry(bool has_first_expiry) {
  uint64_t first_expiry = 0;
  if (has_first_expiry && !input_.take_number(first_expiry)) return false;
  value_.packed = true;
  return unpack(visit_listpack) && finish();
}

bool take_string_value(RdbInput& input, uint64_t max_bytes, RdbValue& value) {
  std::string_view text;
  if (!input.take_string(text)) return false;
  if (text.size() > max_bytes) return input.refuse("too large");
  value.bytes = base::copy_of_long(text);
  return true;
}

bool take_stream(RdbInput& input, RdbType type, RdbValue& value) {
  value.unsupported = "a stream";
  return skip_stream(input, type);
}

bool take_module_value(RdbInput& input, RdbValue& value) {
  std::string name;
  if (!skip_module_value(input, name)) return false;
  value.unsupported = base::concat("a value of the module type ", name);
  return true;
}

void append_length(uint64_t length, std::string& out) {
  char bytes[9];
  size_t size = 0;
  if (length < 0x40) {
    bytes[0] = static_cast<char>(length);
    size = 1;
  } else if (length < 0x4000) {
    bytes[0] = static_cast<char>(0x40 | length >> 8);
    bytes[1] = static_cast<char>(length);
    size = 2;
  } else if (length <= UINT32_MAX) {
    bytes[0] = static_cast<char>(0x80);
    store_little_endian(bytes + 1, __builtin_bswap32(static_cast<uint32_t>(length)));
    size = 5;
  } else {
    bytes[0] = static_cast<char>(0x81);
    store_little_endian(bytes + 1, __builtin_bswap64(length));
    size = 9;
  }
  out.append(bytes, size);
}

void append_text(std::string_view text, std::string& out) {
  append_length(text.size(), out);
  base::append_long(out, text);
}

RdbType plain_type(ValueType type) {
  switch (type) {
    case ValueType::kString:
      return RdbType::kString;
    case ValueType::kHash:
      return RdbType::kHash;
    case ValueType::kSet:
      return RdbType::kSet;
    case ValueType::kList:
      return RdbType::kList;
    case ValueType::kSortedSet:
      return RdbType::kSortedSet;
    case ValueType::kStream:
      break;
  }
  CHECK(false) << "type " << static_cast<int>(type);
  return RdbType::kString;
}

}  // namespace

bool take_value(RdbInput& input, uint8_t type, RdbDialect dialect, uint64_t max_bytes,
                RdbValue& value) {
  value = RdbValue();
  const auto read = [&](ValueType of) { return CollectionReader(input, of, max_bytes, value); };
  const auto read_with_expiry = [&] {
    return CollectionReader(input, ValueType::kHash, max_bytes, value, /*with_expiry=*/true);
  };
  const auto rdb_type = static_cast<RdbType>(type);
  if (dialect == RdbDialect::kValkey && rdb_type > RdbType::kStream3) {
    if (rdb_type == RdbType::kValkeyHashWithExpiry) {
      return read_with_expiry().read_valkey_hash_with_expiry();
    }
    return input.refuse(base::concat("a value of Valkey's type ", type, ", which is not known"));
  }
  for (const PackedType& packed : kPackedTypes) {
    if (packed.type == rdb_type) return read(packed.value).read_packed(packed.visit);
  }
  switch (rdb_type) {
    case RdbType::kString:
      return take_string_value(input, max_bytes, value);
    case RdbType::kList:
      return read(ValueType::kList).read_plain();
    case RdbType::kSet:
      return read(ValueType::kSet).read_plain();
    case RdbType::kSortedSetOfTexts:
      return read(ValueType::kSortedSet).read_sorted_set_of_texts();
    case RdbType::kHash:
      return read(ValueType::kHash).read_plain();
    case RdbType::kSortedSet:
      return read(ValueType::kSortedSet).read_sorted_set();
    case RdbType::kModule:
      return take_module_value(input, value);
    case RdbType::kListOfZiplists:
      return read(ValueType::kList).read_list_of_ziplists();
    case RdbType::kListOfListpacks:
      return read(ValueType::kList).read_list_of_listpacks();
    case RdbType::kStream:
    case RdbType::kStream2:
    case RdbType::kStream3:
      return take_stream(input, rdb_type, value);
    case RdbType::kHashCandidate:
      return read_with_expiry().read_hash_with_expiry(/*relative=*/false);
    case RdbType::kHashListpackCandidate:
      return read_with_expiry().read_hash_listpack_with_expiry(/*has_first_expiry=*/false);
    case RdbType::kHashWithExpiry:
      return read_with_expiry().read_hash_with_expiry(/*relative=*/true);
    case RdbType::kHashListpackWithExpiry:
      return read_with_expiry().read_hash_listpack_with_expiry(/*has_first_expiry=*/true);
    default:
      return input.refuse(base::concat("a value of type ", type, ", which is not known"));
  }
}

void append_string_value(std::string_view text, std::string& out) {
  out += static_cast<char>(RdbType::kString);
  append_text(text, out);
}

void append_collection_value(ValueType type, const Elements& elements, std::string& out) {
  out += static_cast<char>(plain_type(type));
  append_length(elements.size(), out);
  base::LongLoop loop;
  for (Elements::Place place = elements.begin(); !place.at_end(); place.next(), loop.step()) {
    const Row row = place.row();
    append_text(row.name, out);
    if (type == ValueType::kHash) append_text(row.value, out);
    if (type == ValueType::kSortedSet) {
      out.append(reinterpret_cast<const char*>(&row.score), sizeof(row.score));
    }
  }
}

}  // namespace kvorum::storage
