#include "storage/rdb/rdb_value.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/rdb/packed_elements.h"
#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_output.h"
#include "storage/rdb/rdb_skip.h"
#include "storage/rdb/row_builder.h"
#include "storage/values/type_methods.h"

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
  // Hashes of which only the values follow, as strings or `packed` in a listpack. `names`: rows.
  bool read_values(std::string_view names, bool packed);
  bool read_values_for_shared_names(const RdbFieldNames& shared, bool packed);

 private:
  bool finish();
  bool add_value(std::string_view& names, std::string_view value);
  template <typename NamesOf>
  bool read_packed_values(NamesOf names_of);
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
  return true;
}

template <typename Read>
bool CollectionReader::read_counted(Read read) {
  return input_.take_counted(read) || input_.refuse(rows_.wrong());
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

bool CollectionReader::add_value(std::string_view& names, std::string_view value) {
  Row field;
  if (!take_row(names, RowTail::kNothing, field)) return input_.refuse("a value without a field");
  field.value = value;
  return rows_.add_row(field) || input_.refuse(rows_.wrong());
}

// The listpack begins with the number of the names; `names_of` gives them.
template <typename NamesOf>
bool CollectionReader::read_packed_values(NamesOf names_of) {
  std::string_view packed;
  if (!input_.take_string(packed)) return false;
  std::string_view names;
  bool first = true;
  base::LongLoop loop;
  const bool sound = visit_listpack(packed, [&](std::string_view element) {
    loop.step();
    if (!std::exchange(first, false)) return add_value(names, element);
    names = names_of(base::parse_integer<uint64_t>(element).value_or(UINT64_MAX));
    return !names.empty();
  });
  value_.packed = true;
  return sound && !first && names.empty() ? finish() : input_.refuse("a damaged collection");
}

bool CollectionReader::read_values(std::string_view names, bool packed) {
  if (names.empty()) return input_.refuse("a hash without field names");
  if (packed) return read_packed_values([names](uint64_t) { return names; });
  std::string_view text;
  for (base::LongLoop loop; !names.empty(); loop.step()) {
    if (!input_.take_string(text) || !add_value(names, text)) return false;
  }
  return finish();
}

bool CollectionReader::read_values_for_shared_names(const RdbFieldNames& shared, bool packed) {
  const auto names_of = [&shared](uint64_t number) {
    const auto found = shared.find(number);
    return found == shared.end() ? std::string_view() : std::string_view(found->second);
  };
  if (packed) return read_packed_values(names_of);
  uint64_t number = 0;
  return input_.take_length(number) && read_values(names_of(number), packed);
}

bool take_names_then_values(RdbInput& input, RdbType type, uint64_t max_bytes, RdbValue& value) {
  constexpr uint64_t kInListpack = 0;
  constexpr uint64_t kOneByOne = 1;
  uint64_t form = 0;
  if (!input.take_length(form)) return false;
  if (form > kOneByOne) return input.refuse("field names in no known form");
  RdbValue names;
  CollectionReader reader(input, ValueType::kSet, max_bytes, names);
  return (form == kInListpack ? reader.read_packed(visit_listpack) : reader.read_plain()) &&
         CollectionReader(input, ValueType::kHash, max_bytes, value)
             .read_values(names.bytes, type == RdbType::kHashNamesThenListpack);
}

bool take_string_value(RdbInput& input, uint64_t max_bytes, RdbValue& value) {
  std::string_view text;
  if (!input.take_string(text)) return false;
  if (text.size() > max_bytes) return input.refuse(kRdbValueTooLarge);
  value.bytes = base::copy_of_long(text);
  return true;
}

// For all but strings and collections.
bool take_by_methods(RdbInput& input, RdbTag tag, uint64_t max_bytes, RdbValue& value) {
  if (tag.type == RdbType::kModule && !input.take_length(tag.module_id)) return false;
  for (size_t type = 0; type < kValueTypeCount; ++type) {
    const TypeMethods* methods = kTypeTable[type]->methods;
    if (methods == nullptr || !methods->reads_rdb(tag)) continue;
    value.type = static_cast<ValueType>(type);
    return methods->take_rdb(input, tag, max_bytes, value);
  }
  if (tag.type != RdbType::kModule) {
    return input.refuse(
        base::concat("a value of type ", static_cast<uint8_t>(tag.type), ", which is not known"));
  }
  value.unsupported =
      base::concat("a value of the module type ", rdb_module::name_of(tag.module_id));
  return skip_module_parts(input);
}

bool take_valkey_value(RdbInput& input, RdbType type, uint64_t max_bytes, RdbValue& value) {
  if (type == RdbType::kValkeyHashWithExpiry) {
    return CollectionReader(input, ValueType::kHash, max_bytes, value, /*with_expiry=*/true)
        .read_valkey_hash_with_expiry();
  }
  if (type == RdbType::kValkeyPathHash) {
    value.unsupported = "a path hash";
    return skip_path_hash(input);
  }
  return input.refuse(
      base::concat("a value of Valkey's type ", static_cast<int>(type), ", which is not known"));
}

// 0: no field expires.
ExpiryMs earliest_field_expiry(const Elements& fields) {
  ExpiryMs earliest_ms = 0;
  base::LongLoop loop;
  for (Elements::Place place = fields.begin(); !place.at_end(); place.next(), loop.step()) {
    const ExpiryMs expiry_ms = place.row().expiry_ms;
    if (expiry_ms != 0 && (earliest_ms == 0 || expiry_ms < earliest_ms)) earliest_ms = expiry_ms;
  }
  return earliest_ms;
}

}  // namespace

bool take_field_names(RdbInput& input, RdbFieldNames& names) {
  uint64_t number = 0;
  if (!input.take_length(number)) return false;
  if (names.contains(number)) return input.refuse("two lists of field names with one number");
  RdbValue set;
  if (!CollectionReader(input, ValueType::kSet, UINT32_MAX, set).read_plain()) return false;
  names[number] = std::move(set.bytes);
  return true;
}

bool take_value(RdbInput& input, uint8_t type, RdbDialect dialect, uint64_t max_bytes,
                RdbValue& value, const RdbFieldNames& names, std::string_view note) {
  value = RdbValue();
  input.expect_value_of(max_bytes);
  const auto read = [&](ValueType of) { return CollectionReader(input, of, max_bytes, value); };
  const auto read_with_expiry = [&] {
    return CollectionReader(input, ValueType::kHash, max_bytes, value, /*with_expiry=*/true);
  };
  const auto rdb_type = static_cast<RdbType>(type);
  if (dialect == RdbDialect::kValkey && rdb_type > RdbType::kStream3) {
    return take_valkey_value(input, rdb_type, max_bytes, value);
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
    case RdbType::kListOfZiplists:
      return read(ValueType::kList).read_list_of_ziplists();
    case RdbType::kListOfListpacks:
      return read(ValueType::kList).read_list_of_listpacks();
    case RdbType::kArray:
      value.unsupported = "an array";
      return skip_array(input);
    case RdbType::kHashCandidate:
      return read_with_expiry().read_hash_with_expiry(/*relative=*/false);
    case RdbType::kHashListpackCandidate:
      return read_with_expiry().read_hash_listpack_with_expiry(/*has_first_expiry=*/false);
    case RdbType::kHashWithExpiry:
      return read_with_expiry().read_hash_with_expiry(/*relative=*/true);
    case RdbType::kHashListpackWithExpiry:
      return read_with_expiry().read_hash_listpack_with_expiry(/*has_first_expiry=*/true);
    case RdbType::kHashNamesThenListpack:
    case RdbType::kHashNamesThenValues:
      return take_names_then_values(input, rdb_type, max_bytes, value);
    case RdbType::kHashListpackOfValues:
      return read(ValueType::kHash).read_values_for_shared_names(names, /*packed=*/true);
    case RdbType::kHashOfValues:
      return read(ValueType::kHash).read_values_for_shared_names(names, /*packed=*/false);
    default:
      return take_by_methods(input, {.type = rdb_type, .note = note}, max_bytes, value);
  }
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
    default:
      break;
  }
  CHECK(false) << "type " << static_cast<int>(type);
  return RdbType::kString;
}

void append_string_value(std::string_view text, std::string& out) {
  out += static_cast<char>(RdbType::kString);
  append_rdb_string(text, out);
}

void append_collection_value(ValueType type, const Elements& elements, std::string& out) {
  const ExpiryMs earliest_ms = type == ValueType::kHash ? earliest_field_expiry(elements) : 0;
  out += static_cast<char>(earliest_ms == 0 ? plain_type(type) : RdbType::kHashWithExpiry);
  if (earliest_ms != 0) append_rdb_number(static_cast<uint64_t>(earliest_ms), out);
  append_rdb_length(elements.size(), out);
  base::LongLoop loop;
  for (Elements::Place place = elements.begin(); !place.at_end(); place.next(), loop.step()) {
    const Row row = place.row();
    if (earliest_ms != 0) {
      const ExpiryMs relative = row.expiry_ms == 0 ? 0 : row.expiry_ms - earliest_ms + 1;
      append_rdb_length(static_cast<uint64_t>(relative), out);
    }
    append_rdb_string(row.name, out);
    if (type == ValueType::kHash) append_rdb_string(row.value, out);
    if (type == ValueType::kSortedSet) {
      out.append(reinterpret_cast<const char*>(&row.score), sizeof(row.score));
    }
  }
}

}  // namespace kvorum::storage
