#include "storage/rdb/dump_payload.h"

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/rdb/crc64.h"
#include "storage/rdb/rdb_input.h"
#include "storage/rdb/rdb_output.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {
namespace {

constexpr size_t kVersionBytes = sizeof(uint16_t);
constexpr size_t kChecksumBytes = sizeof(uint64_t);

void append_footer(uint16_t version, std::string& payload) {
  append_rdb_number(version, payload, kVersionBytes);
  append_rdb_number(crc64(payload), payload, kChecksumBytes);
}

// Checks version and checksum, and removes them from the payload.
absl::Status take_footer(std::string_view& payload, RdbDialect& dialect) {
  const absl::Status foreign = absl::InvalidArgumentError("version or checksum are wrong");
  if (payload.size() < kVersionBytes + kChecksumBytes) return foreign;
  const std::string_view checked = payload.substr(0, payload.size() - kChecksumBytes);
  const std::string_view body = checked.substr(0, checked.size() - kVersionBytes);
  const auto version = load_little_endian<uint16_t>(body.data() + body.size());
  const bool valkey = version >= kFirstValkeyVersion;
  dialect = valkey ? RdbDialect::kValkey : RdbDialect::kRedis;
  if (version > (valkey ? kNewestValkeyVersion : kNewestRedisVersion) ||
      load_little_endian<uint64_t>(checked.data() + checked.size()) != crc64(checked)) {
    return foreign;
  }
  payload = body;
  return absl::OkStatus();
}

}  // namespace

void append_dump_footer(std::string& payload) {
  append_footer(oldest_version_with(static_cast<RdbType>(payload[0])), payload);
}

std::string dump_string(std::string_view text) {
  std::string payload;
  append_string_value(text, payload);
  append_dump_footer(payload);
  return payload;
}

std::string dump_collection(ValueType type, const Elements& elements) {
  std::string payload;
  append_collection_value(type, elements, payload);
  append_dump_footer(payload);
  return payload;
}

std::string dump_value(ValueType type, std::string_view value, RdbTarget target) {
  const TypeMethods& methods = methods_of(type);
  ByteSource source(value);
  const ByteRange all(source, 0, value.size());
  std::string payload(1, static_cast<char>(methods.rdb_type(all, target)));
  std::string part;
  for (base::Steps steps = methods.write_rdb(all, target, part); steps.advance(); part.clear())
    base::append_long(payload, part);
  base::append_long(payload, part);
  CHECK(source.status().ok());
  append_dump_footer(payload);
  return payload;
}

std::string dump_value(ValueType type, const LargeValue& value, RdbTarget target) {
  std::string rows;
  base::reserve_long(rows, value.encoded_bytes());
  value.visit_encoded([&rows](std::string_view piece) { base::append_long(rows, piece); });
  return dump_value(type, rows, target);
}

absl::Status load_dump(std::string_view payload, uint64_t max_bytes, RdbValue& value) {
  RdbDialect dialect{};
  if (absl::Status status = take_footer(payload, dialect); !status.ok()) return status;
  RdbInput input(payload);
  uint8_t type = 0;
  if (!input.take_number(type) || !take_value(input, type, dialect, max_bytes, value)) {
    return input.status();
  }
  if (!value.unsupported.empty()) {
    return absl::UnimplementedError(value.unsupported);
  }
  if (input.remaining() > 0) return absl::DataLossError("there is more after the value");
  if (value.type != ValueType::kString && value.bytes.empty()) {
    return absl::DataLossError("no elements");
  }
  return absl::OkStatus();
}

std::string dump_libraries(const std::vector<std::string_view>& codes) {
  std::string payload;
  for (const std::string_view code : codes) {
    payload += static_cast<char>(RdbMark::kFunction);
    append_rdb_string(code, payload);
  }
  append_footer(10, payload);  // Redis 7.0
  return payload;
}

absl::Status load_libraries(std::string_view payload, uint64_t max_bytes,
                            std::vector<std::string>& codes) {
  RdbDialect dialect{};
  if (absl::Status status = take_footer(payload, dialect); !status.ok()) return status;
  base::LongLoop loop;
  for (RdbInput input(payload); input.remaining() > 0; loop.step()) {
    uint8_t mark = 0;
    if (!input.take_number(mark) || mark != static_cast<uint8_t>(RdbMark::kFunction)) {
      return absl::DataLossError("given type is not a function");
    }
    std::string_view code;
    input.expect_value_of(max_bytes);
    if (!input.take_string(code) || code.size() + sizeof(std::string) > max_bytes) {
      return absl::DataLossError("Failed loading library payload");
    }
    max_bytes -= code.size() + sizeof(std::string);
    codes.push_back(base::copy_of_long(code));
  }
  return absl::OkStatus();
}

}  // namespace kvorum::storage
