// The batch frame: what one write puts around the shared record bytes, so that recovery can tell an
// ordinary power cut from corruption. docs/internals/wal-format.md has the bytes and the reasons.
// Pure functions, any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::storage {

// Frames begin and end on these boundaries, on every disk.
inline constexpr size_t kFrameUnitBytes = 512;
// The largest sector that the log pads to.
inline constexpr uint64_t kMaxSectorBytes = 64 << 10;
inline constexpr size_t kFrameHeaderBytes = 96;
inline constexpr size_t kMaxFramePayloadBytes = kMaxRecordPayloadBytes + kRecordHeaderBytes;
inline constexpr uint32_t kWalFormatVersion = 1;

enum class FrameKind : uint8_t {
  kSegmentStart = 1,  // payload: SegmentStart; the first frame of a segment, and only that
  kRecords = 2,       // payload: records with first_lsn … last_lsn; none: padding
  kHardState = 3,     // payload: HardState
  kCleanStop = 4,     // no payload: the log was synced and closed here on purpose
};

struct FrameHeader {
  FrameKind kind = FrameKind::kRecords;
  uint32_t payload_bytes = 0;  // without the padding
  uint64_t segment = 0;
  uint64_t offset = 0;  // of this header in its segment
  uint64_t boot = 0;    // boot counter of the process that wrote it
  uint64_t batch = 0;   // counts up within a boot
  Lsn first_lsn{0};     // of the records inside; without records: that of the next record to come
  Position last;        // newest record up to and including this frame
  uint64_t synced_up_to = 0;  // bytes of this segment known to be synced when this was written
  Lsn commit{0};
};

struct SegmentStart {
  uint32_t format_version = kWalFormatVersion;
  NodeId node{0};
  Incarnation incarnation{};
  InstanceId instance{};
  std::array<uint8_t, 16> kernel_boot{};  // the kernel's boot id; zeros where unknown
  HardState hard_state;
  Lsn membership{0};  // RecoveredLog::membership
  // Where the valid part of the preceding segment ends; 0: none precedes, the log begins here.
  uint64_t previous_end = 0;
  Hlc last_hlc{0};              // of the newest record before this segment
  uint64_t recycled_bytes = 0;  // size of the file that this segment overwrites; 0: a new one
  // The preceding segment's number; 0: one less than this one's. Those in between are void.
  uint64_t previous_segment = 0;
  // Doubt from earlier starts that is not resolved yet (RecoveredLog::claim).
  Position claim;
  bool claim_unknown = false;
  bool cut_by_damage = false;  // RecoveredLog::cut_by_damage
  // Begun before the preceding segment was synced. This one's first sync covers both.
  bool early = false;
};

inline constexpr size_t kSegmentStartBytes = 128;
// The size before previous_segment and the fields after it were added: old segments have it.
inline constexpr size_t kShortSegmentStartBytes = 96;
inline constexpr size_t kHardStateBytes = 16;

// Size of a frame on disk, padding included.
[[nodiscard]] constexpr uint64_t frame_bytes(uint64_t payload_bytes) {
  return (kFrameHeaderBytes + payload_bytes + kFrameUnitBytes - 1) / kFrameUnitBytes *
         kFrameUnitBytes;
}

// Padding fills the rest of a sector before a sync, one unit at a time. It is a frame of no
// records, so that builds which do not pad can read it.
[[nodiscard]] constexpr bool is_padding(const FrameHeader& header) {
  return header.kind == FrameKind::kRecords && header.payload_bytes == 0;
}

// As the end of a frame is, and what was never written.
[[nodiscard]] bool all_zero(std::string_view bytes);

// Fills in the header of a frame, both checksums included. REQUIRES: `size` is
// frame_bytes(header.payload_bytes): room for the header, the payload, zeros.
void seal_frame(const InstanceId& instance, const FrameHeader& header, char* frame, size_t size);
// Returns crc32c(payload and zeros, before).
using PayloadChecksum = absl::FunctionRef<uint32_t(uint32_t before)>;
// For a frame that is not in one piece: `frame` needs room only for the header.
void seal_frame_header(const InstanceId& instance, const FrameHeader& header, char* frame,
                       PayloadChecksum checksum);

enum class FrameError : uint8_t {
  kNone,
  kNoHeader,  // no header that this data directory wrote: too short, wrong magic or checksum
  kPayload,   // the header is whole; the payload is cut short, or its checksum or padding is wrong
};

// Reads the header at the front of `bytes`. kNone or kNoHeader. The checksum of a segment start
// does not depend on `instance`, so that another node's segment is not taken for a damaged one.
[[nodiscard]] FrameError decode_frame_header(const InstanceId& instance, std::string_view bytes,
                                             FrameHeader& header);

// True if `bytes` look like a damaged header for that place: of magic, segment, offset and boot at
// least three are right.
[[nodiscard]] bool resembles_frame_header(std::string_view bytes, uint64_t segment, uint64_t offset,
                                          uint64_t boot);

// Checks the payload of the frame at the front of `bytes`, whose header was decoded into `header`.
[[nodiscard]] FrameError check_frame_payload(const InstanceId& instance, const FrameHeader& header,
                                             std::string_view bytes);

// Payloads. The decoders check sizes and reserved bytes.
void encode_segment_start(const SegmentStart& start, char* to);
[[nodiscard]] bool decode_segment_start(std::string_view payload, SegmentStart& start);
// `membership`: lsn of the membership in force, or of one that is about to be written; 0: not
// known.
void encode_hard_state(const HardState& state, Lsn membership, char* to);
[[nodiscard]] bool decode_hard_state(std::string_view payload, HardState& state, Lsn& membership);

}  // namespace kvorum::storage
