#include "storage/changes/rdb_writer.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/keyspace/script_keys.h"
#include "storage/rdb/crc64.h"
#include "storage/rdb/dump_payload.h"
#include "storage/rdb/rdb_output.h"
#include "storage/rdb/rdb_stream.h"
#include "storage/values/collection.h"
#include "storage/values/stream.h"

namespace kvorum::storage {

namespace {

constexpr uint32_t kRdbVersionWithFunctions = 10;

// A replica that lacks expiring fields needs none: they are deleted by commands of their own.
void append_valkey_hash(const Elements& fields, bool expiries, std::string& out) {
  out += static_cast<char>(expiries ? RdbType::kValkeyHashWithExpiry : RdbType::kHash);
  append_rdb_length(fields.size(), out);
  for (Elements::Place place = fields.begin(); !place.at_end(); place.next()) {
    const Row field = place.row();
    append_rdb_string(field.name, out);
    append_rdb_string(field.value, out);
    if (!expiries) continue;
    append_rdb_number(static_cast<uint64_t>(field.expiry_ms == 0 ? -1 : field.expiry_ms), out);
  }
}

}  // namespace

bool RdbWriter::may_need_newer_version(uint8_t database, const EncodedEntry& entry) {
  const ValueType type = entry.fields.type;
  if (type != ValueType::kHash) return type == ValueType::kStream;
  return database == kSystemDatabase || first_to_expire(entry.value).expiry_ms != 0;
}

void RdbWriter::begin(uint32_t version, uint64_t unix_ms) {
  const std::string digits = std::to_string(10'000 + version).substr(1);
  out_ += version >= kFirstValkeyVersion ? "VALKEY" + digits.substr(1) : "REDIS" + digits;
  out_ += static_cast<char>(RdbMark::kFact);
  append_rdb_string("ctime", out_);
  append_rdb_string(std::to_string(unix_ms / 1000), out_);
}

void RdbWriter::add(uint8_t database, uint64_t keys, const EncodedEntry& entry) {
  if (database == kSystemDatabase && entry.fields.key == kFunctionsKey) return add_functions(entry);
  if (database >= kDatabaseCount) return;
  if (std::exchange(database_, database) != database) {
    out_ += static_cast<char>(RdbMark::kDatabase);
    append_rdb_length(database, out_);
  }
  if (!sized_.test(database)) {
    sized_.set(database);
    out_ += static_cast<char>(RdbMark::kSizes);
    append_rdb_length(keys, out_);
    append_rdb_length(0, out_);  // of those that expire: only a hint
  }
  if (entry.fields.expiry_ms != 0) {
    out_ += static_cast<char>(RdbMark::kExpiryMs);
    append_rdb_number(static_cast<uint64_t>(entry.fields.expiry_ms), out_);
  }
  add_value(entry);
}

// The key stands between the type and the value.
void RdbWriter::add_value(const EncodedEntry& entry) {
  const ValueType type = entry.fields.type;
  if (type == ValueType::kString) {
    out_ += static_cast<char>(RdbType::kString);
    append_rdb_string(entry.fields.key, out_);
    return append_rdb_string(entry.value, out_);
  }
  value_.clear();
  if (type == ValueType::kStream && reader_ == RdbReaderKind::kRedis) {
    append_stream_value(*Stream::create(/*seed=*/0, entry.value), value_);
  } else if (type == ValueType::kStream) {
    append_stream_value(*Stream::create(/*seed=*/0, without_stream_extras(entry.value)), value_,
                        /*active_times=*/true);
  } else if (reader_ != RdbReaderKind::kRedis && may_need_newer_version(0, entry)) {
    const bool expiries = reader_ == RdbReaderKind::kValkey;
    append_valkey_hash(inline_elements(type, /*seed=*/0, entry.value), expiries, value_);
    if (expiries) version_ = kFirstValkeyVersion;
  } else {
    append_collection_value(type, inline_elements(type, /*seed=*/0, entry.value), value_);
  }
  version_ = std::max<uint32_t>(version_, oldest_version_with(static_cast<RdbType>(value_[0])));
  out_ += value_[0];
  append_rdb_string(entry.fields.key, out_);
  out_.append(value_, 1);
}

void RdbWriter::add_functions(const EncodedEntry& entry) {
  version_ = std::max(version_, kRdbVersionWithFunctions);
  Row library;
  for (std::string_view rows = entry.value; take_row(rows, RowTail::kValue, library);) {
    out_ += static_cast<char>(RdbMark::kFunction);
    append_rdb_string(library.value, out_);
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
