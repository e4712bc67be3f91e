// Values and files in Redis's format are read or refused. A value that was read is sound, and the
// same after it was written and read again. What a file holds does not depend on how much of it is
// read at a time.
//
// Input: a byte that chooses between value and file, and the dialect; then the bytes.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/sequential_file.h"
#include "storage/rdb/dump_payload.h"
#include "storage/rdb/rdb_reader.h"
#include "storage/rdb/rdb_value.h"
#include "storage/types/stream/rdb_stream.h"
#include "storage/types/stream/stream.h"
#include "storage/values/collection.h"
#include "tests/fuzz/file_in_memory.h"

namespace kvorum {
namespace {

constexpr uint64_t kMaxValueBytes = 1 << 20;

bool take(std::string_view bytes, storage::RdbDialect dialect, storage::RdbValue& value,
          uint64_t max_bytes = kMaxValueBytes) {
  storage::RdbInput input(bytes);
  uint8_t type = 0;
  const bool taken =
      input.take_number(type) && storage::take_value(input, type, dialect, max_bytes, value);
  CHECK(taken == input.status().ok());
  return taken;
}

// All of a stream but the numbers of its nodes, which count deleted entries too.
std::string contents_of(const storage::Stream& stream) {
  storage::StreamHead head = stream.head();
  head.open_node = {};
  std::string text = std::to_string(stream.nodes().size());
  append_stream_row(head, text);
  stream.visit_encoded([&](std::string_view rows) {
    for (storage::Row row; take_row(rows, storage::RowTail::kValue, row);) {
      const storage::StreamPart part = storage::part_of(row.name);
      if (part == storage::StreamPart::kHead || part == storage::StreamPart::kNode) continue;
      append_row(row, storage::RowTail::kValue, text);
    }
  });
  return text;
}

void check_stream(std::string_view rows) {
  CHECK(storage::are_stream_rows(rows));
  const auto stream = storage::Stream::create(/*seed=*/1, rows);
  CHECK(stream->encoded_bytes() == rows.size()) << "a row is there twice";
  const std::string written = dump_value(storage::ValueType::kStream, *stream);
  storage::RdbValue again;
  CHECK(take(written, storage::RdbDialect::kRedis, again, 2 * kMaxValueBytes));
  CHECK(contents_of(*storage::Stream::create(/*seed=*/1, again.bytes)) == contents_of(*stream));
}

void check_value(std::string_view bytes, storage::RdbDialect dialect) {
  storage::RdbValue value;
  if (!take(bytes, dialect, value) || !value.unsupported.empty()) return;
  if (value.type == storage::ValueType::kStream) return check_stream(value.bytes);
  std::string written;
  if (value.type == storage::ValueType::kString) {
    storage::append_string_value(value.bytes, written);
  } else if (!is_built_in(value.type)) {
    CHECK(storage::is_value(value.type, value.bytes));
    written = dump_value(value.type, value.bytes);
  } else {
    if (value.bytes.empty()) return;
    CHECK(storage::is_value(value.type, value.bytes));
    storage::append_collection_value(
        value.type, storage::inline_elements(value.type, /*seed=*/1, value.bytes), written);
  }
  storage::RdbValue again;
  CHECK(take(written, storage::RdbDialect::kRedis, again));
  CHECK(again.type == value.type && again.bytes == value.bytes);
}

// As FUNCTION RESTORE gets them, with a checksum that is right.
void check_libraries(std::string payload) {
  storage::append_dump_footer(payload);
  std::vector<std::string> codes, again;
  if (!storage::load_libraries(payload, kMaxValueBytes, codes).ok()) return;
  const std::string written = storage::dump_libraries({codes.begin(), codes.end()});
  CHECK(storage::load_libraries(written, kMaxValueBytes, again).ok() && again == codes);
}

// What the file holds, or the error.
std::string read_file(std::string_view bytes, size_t window_bytes) {
  const auto file = storage::SequentialFile::open(std::make_unique<fuzz::FileInMemory>(bytes));
  storage::RdbInput input(**file, window_bytes);
  auto reader = storage::RdbReader::open(input, "file");
  if (!reader.ok()) return std::string(reader.status().message());
  std::string text;
  storage::RdbKey key;
  while (true) {
    const auto more = (*reader)->next(kMaxValueBytes, key);
    if (!more.ok()) return base::concat(text, more.status().message());
    if (!*more) return base::concat(text, (*reader)->facts().server);
    text += base::concat(key.database, " ", key.name, " ", key.expiry_ms, " ",
                         key.value.unsupported, key.value.bytes, "\n");
  }
}

}  // namespace
}  // namespace kvorum

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 3) {
    case 0:
      kvorum::check_value(bytes, kvorum::storage::RdbDialect::kRedis);
      kvorum::check_libraries(std::string(bytes));
      break;
    case 1:
      kvorum::check_value(bytes, kvorum::storage::RdbDialect::kValkey);
      break;
    default:
      // Damage in gzip data shows sooner if more is read at a time.
      if (bytes.starts_with("\x1f\x8b")) break;
      CHECK(kvorum::read_file(bytes, 16) == kvorum::read_file(bytes, 1 << 20));
  }
  return 0;
}
