#include "storage/log/record.h"

#include <cstring>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/plausible.h"

namespace kvorum::storage {
namespace {

// docs/internals/wal-format.md, "Record".
constexpr size_t kCrcAt = 0;
constexpr size_t kPayloadSizeAt = 4;
constexpr size_t kLsnAt = 8;
constexpr size_t kTermAt = 16;
constexpr size_t kHlcAt = 24;
constexpr size_t kOriginAt = 32;
constexpr size_t kRecordKindAt = 34;
constexpr size_t kFlagsAt = 35;
static_assert(kFlagsAt + 1 == kRecordHeaderBytes);
// What a flag announces comes after the payload: messages, replies, source, time.
constexpr char kHasTimeFlag = 1, kHasSourceFlag = 2, kHasRepliesFlag = 4, kHasMessagesFlag = 8;
constexpr char kKnownRecordFlags = 15;
constexpr size_t kTimeBytes = 8, kSourceBytes = 16;

// A node has one incarnation, and needs its checksum for every record.
uint32_t incarnation_crc(const Incarnation& incarnation) {
  thread_local Incarnation last{};
  thread_local uint32_t crc = 0;  // 0: not computed
  if (crc == 0 || std::memcmp(last.data(), incarnation.data(), last.size()) != 0) {
    last = incarnation;
    crc = crc32c({reinterpret_cast<const char*>(last.data()), last.size()});
  }
  return crc;
}

uint32_t record_crc(const Incarnation& incarnation, std::string_view record) {
  return crc32c(record.substr(kPayloadSizeAt), incarnation_crc(incarnation));
}

// `from`: a record with a payload of this size.
bool has_good_flags(const char* from, size_t payload_size) {
  const char flags = from[kFlagsAt];
  if (flags == 0) return true;
  // Time and source begin with a number that is not 0.
  const auto good = [&](char flag, size_t bytes) {
    if ((flags & flag) == 0) return true;
    if (payload_size < bytes) return false;
    payload_size -= bytes;
    return load_little_endian<uint64_t>(from + kRecordHeaderBytes + payload_size) != 0;
  };
  const auto good_text = [&](char flag) {
    if ((flags & flag) == 0) return true;
    if (payload_size < sizeof(uint32_t)) return false;
    payload_size -= sizeof(uint32_t);
    const size_t size = load_little_endian<uint32_t>(from + kRecordHeaderBytes + payload_size);
    if (size == 0 || size > payload_size) return false;
    payload_size -= size;
    return true;
  };
  return (flags & ~kKnownRecordFlags) == 0 && good(kHasTimeFlag, kTimeBytes) &&
         good(kHasSourceFlag, kSourceBytes) && good_text(kHasRepliesFlag) &&
         good_text(kHasMessagesFlag);
}

uint64_t take_last_number(std::string_view& bytes) {
  bytes.remove_suffix(sizeof(uint64_t));
  return load_little_endian<uint64_t>(bytes.data() + bytes.size());
}

std::string_view take_last_text(std::string_view& bytes) {
  bytes.remove_suffix(sizeof(uint32_t));
  const size_t size = load_little_endian<uint32_t>(bytes.data() + bytes.size());
  bytes.remove_suffix(size);
  return {bytes.data() + bytes.size(), size};
}

RecordOutput take_last_output(char flags, std::string_view& bytes) {
  RecordOutput output;
  if (flags & kHasRepliesFlag) output.replies = take_last_text(bytes);
  if (flags & kHasMessagesFlag) output.messages = take_last_text(bytes);
  return output;
}

bool is_record_kind(uint8_t kind) {
  return kind >= static_cast<uint8_t>(RecordKind::kEffects) &&
         kind <= static_cast<uint8_t>(RecordKind::kDigest);
}

RecordView view_of(std::string_view whole) {
  const char* from = whole.data();
  RecordView record;
  record.header.lsn = Lsn{load_little_endian<uint64_t>(from + kLsnAt)};
  record.header.term = Term{load_little_endian<uint64_t>(from + kTermAt)};
  record.header.stamp.hlc = Hlc{load_little_endian<uint64_t>(from + kHlcAt)};
  record.header.stamp.origin = NodeId{load_little_endian<uint16_t>(from + kOriginAt)};
  record.header.kind = static_cast<RecordKind>(from[kRecordKindAt]);
  record.payload = whole.substr(kRecordHeaderBytes);
  record.bytes = whole;
  if (from[kFlagsAt] & kHasTimeFlag) record.header.time_ms = take_last_number(record.payload);
  if (from[kFlagsAt] & kHasSourceFlag) {
    record.header.source.sequence = take_last_number(record.payload);
    record.header.source.stream = take_last_number(record.payload);
  }
  take_last_output(from[kFlagsAt], record.payload);
  return record;
}

// Returns `flag`, or 0 if there is nothing to append.
char append_last_text(char flag, std::string_view text, std::string& record) {
  if (text.empty()) return 0;
  base::append_long(record, text);
  append_little_endian(static_cast<uint32_t>(text.size()), record);
  return flag;
}

// Returns the flags that announce them.
char append_optional_fields(const RecordHeader& header, std::string& record) {
  char flags = 0;
  if (header.source.stream != 0) {
    append_little_endian(header.source.stream, record);
    append_little_endian(header.source.sequence, record);
    flags |= kHasSourceFlag;
  }
  if (header.time_ms != 0) {
    append_little_endian(header.time_ms, record);
    flags |= kHasTimeFlag;
  }
  return flags;
}

void fill_header(const Incarnation& incarnation, const RecordHeader& header, char flags, char* to,
                 size_t size) {
  CHECK(size - kRecordHeaderBytes <= kMaxRecordPayloadBytes);
  store_little_endian(to + kPayloadSizeAt, static_cast<uint32_t>(size - kRecordHeaderBytes));
  store_little_endian(to + kLsnAt, header.lsn.value());
  store_little_endian(to + kTermAt, header.term.value());
  store_little_endian(to + kHlcAt, header.stamp.hlc.value());
  store_little_endian(to + kOriginAt, header.stamp.origin.value());
  to[kRecordKindAt] = static_cast<char>(header.kind);
  to[kFlagsAt] = flags;
  store_little_endian(to + kCrcAt, record_crc(incarnation, {to, size}));
}

}  // namespace

void begin_record(std::string& record) { record.assign(kRecordHeaderBytes, '\0'); }

void seal_record(const Incarnation& incarnation, const RecordHeader& header, std::string& record,
                 const RecordOutput* output) {
  char flags = 0;
  if (output != nullptr) {
    flags |= append_last_text(kHasMessagesFlag, output->messages, record);
    flags |= append_last_text(kHasRepliesFlag, output->replies, record);
  }
  flags |= append_optional_fields(header, record);
  fill_header(incarnation, header, flags, record.data(), record.size());
}

void encode_record(const Incarnation& incarnation, const RecordHeader& header,
                   std::string_view payload, std::string& out) {
  const size_t start = out.size();
  out.append(kRecordHeaderBytes, '\0');
  out.append(payload);
  const char flags = append_optional_fields(header, out);
  fill_header(incarnation, header, flags, out.data() + start, out.size() - start);
}

uint32_t crc32c_of_record(const Incarnation& incarnation, std::string_view record,
                          uint32_t before) {
  return load_little_endian<uint32_t>(record.data() + kCrcAt) ^
         crc32c_difference(incarnation_crc(incarnation),
                           crc32c(record.substr(0, kPayloadSizeAt), before),
                           record.size() - kPayloadSizeAt);
}

RecordOutput output_of(const RecordView& record) {
  std::string_view bytes = record.bytes;
  const char flags = bytes[kFlagsAt];
  if (flags & kHasTimeFlag) bytes.remove_suffix(kTimeBytes);
  if (flags & kHasSourceFlag) bytes.remove_suffix(kSourceBytes);
  return take_last_output(flags, bytes);
}

size_t record_bytes(std::string_view bytes) {
  CHECK(bytes.size() >= kRecordHeaderBytes);
  const size_t size =
      kRecordHeaderBytes + load_little_endian<uint32_t>(bytes.data() + kPayloadSizeAt);
  CHECK(size <= bytes.size());
  return size;
}

RecordView take_record(std::string_view& bytes) {
  const RecordView record = view_of(bytes.substr(0, record_bytes(bytes)));
  bytes.remove_prefix(record.bytes.size());
  return record;
}

RecordError decode_record(const Incarnation& incarnation, std::string_view& bytes,
                          RecordView& record) {
  if (bytes.size() < kRecordHeaderBytes) return RecordError::kTruncated;
  const char* from = bytes.data();
  const size_t payload_size = load_little_endian<uint32_t>(from + kPayloadSizeAt);
  if (payload_size > kMaxRecordPayloadBytes) return RecordError::kMalformed;
  if (payload_size > bytes.size() - kRecordHeaderBytes) return RecordError::kTruncated;
  const std::string_view whole = bytes.substr(0, kRecordHeaderBytes + payload_size);
  if (load_little_endian<uint32_t>(from + kCrcAt) != record_crc(incarnation, whole)) {
    return RecordError::kChecksum;
  }
  const Position position{Term{load_little_endian<uint64_t>(from + kTermAt)},
                          Lsn{load_little_endian<uint64_t>(from + kLsnAt)}};
  if (!is_record_kind(static_cast<uint8_t>(from[kRecordKindAt])) || position.lsn == Lsn{0} ||
      !is_plausible(position) || !has_good_flags(from, payload_size)) {
    return RecordError::kMalformed;
  }
  record = view_of(whole);
  bytes.remove_prefix(whole.size());
  return RecordError::kNone;
}

}  // namespace kvorum::storage
