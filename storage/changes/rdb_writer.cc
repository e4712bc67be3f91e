#include "storage/changes/rdb_writer.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/keyspace/script_keys.h"
#include "storage/rdb/crc64.h"
#include "storage/rdb/rdb_output.h"
#include "storage/rdb/rdb_value.h"
#include "storage/values/collection.h"
#include "storage/values/row_ranges.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

namespace {

constexpr uint32_t kRdbVersionWithFunctions = 10;

bool holds_functions(int database, const EntryRanges& entry) {
  return database == kSystemDatabase && entry.key.view(kFunctionsKey.size() + 1) == kFunctionsKey;
}

// Redis does not say its version, and would refuse the whole file for one type that is too new.
RdbTarget rdb_target_of(RdbReaderKind reader) {
  return reader == RdbReaderKind::kRedis ? RdbTarget::kOldRedis : RdbTarget::kValkey;
}

}  // namespace

// A replica that lacks expiring fields needs none: they are deleted by commands of their own.
RdbType RdbWriter::type_of(const EntryRanges& entry) const {
  if (!is_built_in(entry.type)) {
    return methods_of(entry.type).rdb_type(entry.value, rdb_target_of(reader_));
  }
  if (entry.type == ValueType::kHash && reader_ != RdbReaderKind::kOldValkey) {
    RowRanges field;
    for (ByteRange rows = entry.value; take_row(rows, RowTail::kValue, field);) {
      if (field.expiry_ms == 0) continue;
      return reader_ == RdbReaderKind::kRedis ? RdbType::kHashWithExpiry
                                              : RdbType::kValkeyHashWithExpiry;
    }
  }
  return plain_type(entry.type);
}

void RdbWriter::note_version(int database, const EntryRanges& entry) {
  if (holds_functions(database, entry)) version_ = std::max(version_, kRdbVersionWithFunctions);
  if (!is_of_clients(database)) return;
  const RdbType type = type_of(entry);
  if (type == RdbType::kValkeyHashWithExpiry) version_ = kFirstValkeyVersion;
  version_ = std::max<uint32_t>(version_, oldest_version_with(type));
}

void RdbWriter::begin(uint32_t version, uint64_t unix_ms, std::string_view script_numbers) {
  const std::string digits = std::to_string(10'000 + version).substr(1);
  out_ += version >= kFirstValkeyVersion ? "VALKEY" + digits.substr(1) : "REDIS" + digits;
  out_ += static_cast<char>(RdbMark::kFact);
  append_rdb_string("ctime", out_);
  append_rdb_string(std::to_string(unix_ms / 1000), out_);
  out_ += static_cast<char>(RdbMark::kFact);
  append_rdb_string("script-numbers", out_);
  append_rdb_string(script_numbers, out_);
}

base::Steps RdbWriter::add(int database, uint64_t keys, EntryRanges entry) {
  if (holds_functions(database, entry)) co_await add_functions(entry.value);
  if (!is_of_clients(database)) co_return;
  if (std::exchange(database_, database) != database) {
    out_ += static_cast<char>(RdbMark::kDatabase);
    append_rdb_length(database, out_);
  }
  if (sized_.insert(database).second) {
    out_ += static_cast<char>(RdbMark::kSizes);
    append_rdb_length(keys, out_);
    append_rdb_length(0, out_);  // of those that expire: only a hint
  }
  if (reader_ == RdbReaderKind::kRedis && !is_built_in(entry.type)) {
    const auto write_note = methods_of(entry.type).write_rdb_note;
    if (write_note != nullptr) co_await write_note(entry.value, out_);
  }
  if (entry.expiry_ms != 0) {
    out_ += static_cast<char>(RdbMark::kExpiryMs);
    append_rdb_number(static_cast<uint64_t>(entry.expiry_ms), out_);
  }
  const RdbType type = type_of(entry);
  out_ += static_cast<char>(type);
  co_await write_rdb_string(entry.key, out_);
  if (entry.type == ValueType::kString) {
    co_await write_rdb_string(entry.value, out_);
  } else if (!is_built_in(entry.type)) {
    co_await methods_of(entry.type).write_rdb(entry.value, rdb_target_of(reader_), out_);
  } else {
    co_await add_collection(type, entry);
  }
}

base::Steps RdbWriter::add_collection(RdbType type, EntryRanges entry) {
  const RowTail tail = row_tail(entry.type);
  uint64_t count = 0;
  ExpiryMs earliest_ms = INT64_MAX;
  RowRanges row;
  for (ByteRange rows = entry.value; take_row(rows, tail, row); ++count) {
    if (row.expiry_ms != 0) earliest_ms = std::min(earliest_ms, row.expiry_ms);
  }
  if (type == RdbType::kHashWithExpiry) append_rdb_number(static_cast<uint64_t>(earliest_ms), out_);
  append_rdb_length(count, out_);
  while (take_row(entry.value, tail, row)) {
    if (type == RdbType::kHashWithExpiry) {
      const ExpiryMs relative = row.expiry_ms == 0 ? 0 : row.expiry_ms - earliest_ms + 1;
      append_rdb_length(static_cast<uint64_t>(relative), out_);
    }
    co_await write_rdb_string(row.name, out_);
    if (tail == RowTail::kValue) append_rdb_length(row.tail.size(), out_);
    co_await write_rdb_bytes(row.tail, out_);
    if (type == RdbType::kValkeyHashWithExpiry) {
      append_rdb_number(static_cast<uint64_t>(row.expiry_ms == 0 ? -1 : row.expiry_ms), out_);
    }
  }
}

base::Steps RdbWriter::add_functions(ByteRange rows) {
  RowRanges library;
  while (take_row(rows, RowTail::kValue, library)) {
    out_ += static_cast<char>(RdbMark::kFunction);
    co_await write_rdb_string(library.tail, out_);
  }
}

void RdbWriter::end() {
  out_ += static_cast<char>(RdbMark::kEnd);
  ended_ = true;
}

std::string RdbWriter::take() {
  checksum_ = crc64(out_, checksum_);
  if (std::exchange(ended_, false)) append_rdb_number(checksum_, out_);
  return std::exchange(out_, {});
}

}  // namespace kvorum::storage
