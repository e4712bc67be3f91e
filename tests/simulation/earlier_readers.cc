#include "tests/simulation/earlier_readers.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/disk/byte_order.h"

namespace kvorum::simulation {

namespace {

constexpr size_t kKindAt = 34, kFlagsAt = 35;
constexpr uint8_t kEffects = 1, kMembership = 3, kLastKind = 4;
constexpr uint8_t kVersionedForm = 3;   // of a membership
constexpr uint32_t kNone = UINT32_MAX;  // no known build does
constexpr uint8_t kExpiryFlag = 2, kAllFlags = 3;
constexpr uint8_t kHashType = 1, kSortedSetType = 4, kStreamType = 5, kDocumentType = 6,
                  kFilterType = 7;
constexpr uint8_t kFlush = 9, kDatabases = 16, kEveryDatabase = 0xff;

// What follows an effect's kind and database. s: a string; v: a varint; d: a database; 8, 2: so
// many bytes; t: the type and flags of a value, and its expiry behind the next string. The last one
// is there since version 4, and so are types other than 0 and flags of theirs.
constexpr std::array<std::string_view, 13> kEffectFields = {
    "", "tss", "svvs", "s8", "s", "ss", "ds", "dss", "d", "", "82", "8", "tss"};
constexpr uint8_t kSetEffect = 1, kSplice = 2, kDelete = 4, kCopy = 7, kChange = 12, kEvict = 13,
                  kSpliceWithEvent = 14, kExpiredDelete = 16, kCopyWithType = 17;
// What stands at the end of a record whose flags say so.
constexpr uint8_t kHasTime = 1, kHasSource = 2, kHasReplies = 4, kHasMessages = 8;
constexpr size_t kTimeBytes = 8, kSourceBytes = 16;

bool skip(std::string_view& bytes, uint64_t count) {
  if (count > bytes.size()) return false;
  bytes.remove_prefix(count);
  return true;
}

bool take_byte(std::string_view& bytes, uint8_t& byte) {
  if (bytes.empty()) return false;
  byte = static_cast<uint8_t>(bytes.front());
  return skip(bytes, 1);
}

// Version 9 has brought the score -0.
uint32_t version_of_scores(std::string_view rows) {
  constexpr uint8_t kLongName = 0xf0;
  for (uint8_t first = 0; take_byte(rows, first); rows.remove_prefix(8)) {
    uint64_t length = first;
    if (first == kLongName && !storage::take_varint(rows, length)) return kNone;
    if (!skip(rows, length) || rows.size() < 8) return kNone;
    if (storage::load_little_endian<uint64_t>(rows.data()) == uint64_t{1} << 63) return 9;
  }
  return 4;
}

bool take_stream_name(std::string_view& bytes, std::string_view& name) {
  constexpr uint8_t kLongName = 0xf0;
  uint8_t first = 0;
  if (!take_byte(bytes, first) || first > kLongName) return false;
  uint64_t length = first;
  if (first == kLongName && !storage::take_varint(bytes, length)) return false;
  name = bytes.substr(0, length);
  return !name.empty() && skip(bytes, length);
}

// Version 9 has brought two parts, a second time of consumers, and released entries, which earlier
// builds would take for delivered ones. `value`: empty for a row that is taken.
uint32_t version_of_stream_row(std::string_view name, std::string_view value) {
  constexpr uint8_t kConsumer = 4, kPending = 5, kLastPart = 7;
  const auto part = static_cast<uint8_t>(name[0]);
  if (part > kLastPart) return kNone;
  if (part > kPending) return 9;
  uint64_t time = 0;
  if (part < kConsumer || !storage::take_varint(value, time)) return 5;
  return (part == kConsumer ? !value.empty() : time >> 63 != 0) ? 9 : 5;
}

uint32_t version_of_stream(uint8_t kind, std::string_view bytes) {
  constexpr uint8_t kPut = 1, kTakeRange = 3;
  uint32_t version = 5;
  while (!bytes.empty()) {
    uint8_t step = kPut;
    if (kind == kChange && (!take_byte(bytes, step) || step > kTakeRange)) return kNone;
    std::string_view name;
    uint64_t length = 0;
    if (!take_stream_name(bytes, name) || (step == kTakeRange && !take_stream_name(bytes, name)) ||
        (step == kPut && !storage::take_varint(bytes, length))) {
      return kNone;
    }
    version = std::max(version, version_of_stream_row(name, bytes.substr(0, length)));
    if (!skip(bytes, length)) return kNone;
  }
  return version;
}

// Version 12 has brought what follows the time and the number of due fields.
uint32_t version_of_due_fields(std::string_view value) {
  uint64_t most = 0;
  if (!skip(value, 8) || !storage::take_varint(value, most)) return kNone;
  return value.empty() ? 5 : 12;
}

// Version 5 has brought streams, two more kinds of changes, and rows with an expiry. Builds of
// version 4 would read such a row, and keep it for ever.
uint32_t version_of_collection(uint8_t kind, uint8_t type, std::string_view value) {
  constexpr uint8_t kPut = 1, kExchange = 3, kTakeDue = 5, kLongName = 0xf0;
  // Version 16 has brought several edits of a document, and the verbs after the third.
  if (type == kDocumentType && kind == kChange && value.substr(0, 1) > "\3") return 16;
  if (type > kStreamType) return 15;  // documents and filters
  if (type == kStreamType) return version_of_stream(kind, value);
  uint8_t change = kPut;
  if (kind == kChange && (!take_byte(value, change) || change > kTakeDue)) return kNone;
  if (change == kTakeDue) return version_of_due_fields(value);
  if (change > kExchange) return 5;
  if (type == kSortedSetType && change == kPut) return version_of_scores(value);
  if (type != kHashType || change != kPut) return 4;
  for (uint8_t first = 0; take_byte(value, first);) {
    if (first > kLongName) return 5;
    uint64_t length = first;
    if (first == kLongName && !storage::take_varint(value, length)) return kNone;
    if (!skip(value, length) || !storage::take_varint(value, length) || !skip(value, length)) {
      return kNone;
    }
  }
  return 4;
}

// Version 8 has brought events of strings. Raises `version`; false: no known build reads this one.
bool note_string_event(int event, uint32_t& version) {
  constexpr int kRestore = 33, kFirst = 49, kLast = 57;
  version = std::max(version, 8u);
  return event == kRestore || (event >= kFirst && event <= kLast);
}

// Version 16 has brought the databases from 16 on, which come back as 0.
bool take_database(std::string_view& bytes, uint8_t& database, uint32_t& version) {
  constexpr uint8_t kHighDatabase = 31;
  if (!take_byte(bytes, database)) return false;
  if (database != kHighDatabase) return true;
  version = std::max(version, 16u);
  database = 0;
  return skip(bytes, 2);
}

// Raises `version` to that which brought the effect in.
bool take_effect(std::string_view& bytes, uint32_t& version) {
  uint8_t kind = 0, database = 0;
  if (!take_byte(bytes, kind) || !take_database(bytes, database, version)) return false;
  if (kind == kEvict || kind == kExpiredDelete) {
    version = std::max(version, kind == kEvict ? 6u : 12u);
    kind = kDelete;
  }
  if (kind == kCopyWithType) {
    version = std::max(version, 16u);
    kind = kCopy;
    if (!skip(bytes, 1)) return false;
  }
  if (kind == kSpliceWithEvent) {
    kind = kSplice;
    uint8_t event = 0;
    if (!take_byte(bytes, event) || !note_string_event(event, version)) return false;
  }
  if (kind == 0 || kind >= kEffectFields.size()) return false;
  if (database > kDatabases && !(kind == kFlush && database == kEveryDatabase)) return false;
  if (database == kDatabases) version = std::max(version, 6u);  // the system database
  // Earlier builds would keep the key, but not obey it. A set's key follows its type and flags.
  if (database == kDatabases && kind == kSetEffect && bytes.size() > 2 &&
      bytes.substr(2).starts_with("\7options")) {
    version = std::max(version, 8u);
  }
  if (database == kDatabases && (kind == kSetEffect || kind == kChange) && bytes.size() > 2 &&
      bytes.substr(2).starts_with("\5users")) {
    version = std::max(version, 10u);
  }
  uint8_t type = 0;
  std::string_view value;  // the last string
  bool expiry_follows = false;
  for (const char field : kEffectFields[kind]) {
    uint64_t number = 0;
    uint8_t byte = 0;
    bool good = false;
    switch (field) {
      case 's':
        good = storage::take_varint(bytes, number);
        value = bytes.substr(0, number);
        good = good && skip(bytes, number);
        if (expiry_follows) good = good && skip(bytes, 8);
        expiry_follows = false;
        break;
      case 'v':
        good = storage::take_varint(bytes, number);
        break;
      case 'd':
        good = take_database(bytes, byte, version) && byte < kDatabases;
        break;
      case 't':
        good = take_byte(bytes, type) && type <= kFilterType && take_byte(bytes, byte) &&
               (type != 0 || byte <= kAllFlags || note_string_event(byte >> 2, version));
        expiry_follows = (byte & kExpiryFlag) != 0;
        break;
      default:
        good = skip(bytes, static_cast<uint64_t>(field - '0'));
    }
    if (!good) return false;
  }
  if (type != 0 || kind == kChange)
    version = std::max(version, version_of_collection(kind, type, value));
  return true;
}

}  // namespace

uint32_t version_that_reads(const storage::RecordView& record) {
  const auto kind = static_cast<uint8_t>(record.bytes[kKindAt]);
  if (kind == 0 || kind > kLastKind) return kNone;
  std::string_view payload = record.bytes.substr(storage::kRecordHeaderBytes);
  uint32_t version = 1;
  const auto flags = static_cast<uint8_t>(record.bytes[kFlagsAt]);
  if (flags & kHasSource) payload.remove_suffix(kSourceBytes);
  if (flags & kHasTime) {
    version = 3;
    payload.remove_suffix(kTimeBytes);
  }
  for (const uint8_t flag : {kHasReplies, kHasMessages}) {
    if ((flags & flag) == 0) continue;
    version = 7;
    payload.remove_suffix(4 + storage::load_little_endian<uint32_t>(&payload[payload.size() - 4]));
  }
  if (kind == kMembership) {
    uint8_t form = 0;
    if (!take_byte(payload, form) || form == 0 || form > kVersionedForm) return kNone;
    return form == kVersionedForm ? std::max(version, 2u) : version;
  }
  while (kind == kEffects && !payload.empty()) {
    if (!take_effect(payload, version)) return kNone;
  }
  return flags & kHasSource ? std::max(version, 5u) : version;
}

}  // namespace kvorum::simulation
