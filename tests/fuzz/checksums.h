// Puts the right checksums into files whose bytes were changed: else no change gets further than
// the first comparison. docs/internals/wal-format.md and docs/internals/snapshot-format.md have the
// places.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/cluster/wire/peer_fields.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"
#include "storage/log/frame.h"
#include "storage/log/identity.h"
#include "storage/log/record.h"
#include "storage/snapshot/snapshot_format.h"

namespace kvorum::fuzz {

inline std::string_view bytes_of(const std::array<uint8_t, 16>& id) {
  return {reinterpret_cast<const char*>(id.data()), id.size()};
}

// Each whole record at the front of `payload`.
inline void seal_records(const storage::Incarnation& incarnation, char* payload, size_t size) {
  while (size >= storage::kRecordHeaderBytes) {
    const size_t record =
        storage::kRecordHeaderBytes + size_t{storage::load_little_endian<uint32_t>(payload + 4)};
    if (record > size) return;
    storage::store_little_endian(payload, storage::crc32c({payload + 4, record - 4},
                                                          storage::crc32c(bytes_of(incarnation))));
    payload += record;
    size -= record;
  }
}

// Each frame that is whole, of a segment or an orphan file.
inline void seal_log(const storage::Identity& identity, std::string& file) {
  using storage::load_little_endian, storage::store_little_endian;
  for (size_t at = 0; at + storage::kFrameHeaderBytes <= file.size();) {
    char* frame = file.data() + at;
    const size_t size = storage::frame_bytes(load_little_endian<uint32_t>(frame + 8));
    const auto kind = load_little_endian<uint64_t>(frame + 16);
    const bool frame_is_whole =
        std::string_view(frame + 4, 4) == "KVW1" && size <= file.size() - at;
    if (!frame_is_whole) {
      at += storage::kFrameUnitBytes;
      continue;
    }
    if (kind == static_cast<uint64_t>(storage::FrameKind::kRecords)) {
      seal_records(identity.incarnation, frame + storage::kFrameHeaderBytes,
                   load_little_endian<uint32_t>(frame + 8));
    }
    const uint32_t seed = kind == static_cast<uint64_t>(storage::FrameKind::kSegmentStart)
                              ? 0
                              : storage::crc32c(bytes_of(identity.instance));
    store_little_endian(frame + 12, storage::crc32c({frame + storage::kFrameHeaderBytes,
                                                     size - storage::kFrameHeaderBytes},
                                                    seed));
    store_little_endian(frame, storage::crc32c({frame + 4, storage::kFrameHeaderBytes - 4}, seed));
    at += size;
  }
}

// Each block that is whole.
inline void seal_snapshot(std::string& file) {
  using storage::load_little_endian, storage::store_little_endian;
  constexpr size_t kHeader = storage::kSnapshotBlockHeaderBytes;
  uint32_t seed = storage::crc32c(storage::kSnapshotMagic);
  for (size_t at = storage::kSnapshotMagic.size(); at + kHeader <= file.size();) {
    char* block = file.data() + at;
    const size_t payload = load_little_endian<uint32_t>(block + 4);
    if (payload > file.size() - at - kHeader) return;
    store_little_endian(block + 8, storage::crc32c({block + kHeader, payload}));
    store_little_endian(block, storage::crc32c({block + 4, kHeader - 4}, seed));
    if (at == storage::kSnapshotMagic.size()) seed = load_little_endian<uint32_t>(block);
    at += kHeader + payload;
  }
}

// The line that begins with "checksum", at the end of `identity` (8 digits) and `birth` (16).
inline void seal_text(std::string& text, size_t digits) {
  constexpr std::string_view kName = "checksum ";
  const size_t at = text.rfind(kName);
  if (at == std::string::npos) return;
  const uint64_t sum = storage::crc32c(std::string_view(text).substr(0, at));
  text.replace(at + kName.size(), digits, server::peer::hex(sum).substr(16 - digits));
}

// Any file of a data directory.
inline void seal_file(const storage::Identity& identity, std::string_view name,
                      std::string& contents) {
  if (name.ends_with(".wal")) seal_log(identity, contents);
  if (name.ends_with(".kvs")) seal_snapshot(contents);
  if (name.ends_with("identity")) seal_text(contents, 8);
  if (name.ends_with("birth")) seal_text(contents, 16);
}

}  // namespace kvorum::fuzz
