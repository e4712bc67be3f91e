// How recovery judges the place in a segment where no valid frame stands: data, one row per rule.
// docs/internals/wal-format.md explains the rows. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace kvorum::storage {

// What stands at the place where the next frame would begin.
enum class AtEnd : uint8_t {
  kEndOfFile,      // the file ends (less than a sector is left, if anything)
  kZeros,          // a sector of zeros
  kLeftover,       // an old frame in a recycled file: other segment, other offset or earlier boot
  kUnknown,        // no frame, in the part of the file that existed before: leftover bytes, or a
                   // destroyed sector
  kDamagedHeader,  // no frame, though this segment's writer must have written here
  kTornFrame,      // a header of this segment whose payload does not verify
  // Zeros or unknown bytes from the beginning of a sector on, in a segment whose writer went on in
  // sectors with synced frames. So a power cut may have destroyed those.
  kSharedSector,
};
inline constexpr int kAtEndCount = 7;

// Headers of this segment and boot further on.
enum class Beyond : uint8_t {
  kNothing,
  kUnsynced,  // none of them says that this place was synced
  kSynced,    // one of them does
};
inline constexpr int kBeyondCount = 3;

// Where the next segment, if one has begun, says that this one's valid part ends.
enum class Successor : uint8_t { kNone, kHere, kFurther, kBefore };
inline constexpr int kSuccessorCount = 4;

enum class Verdict : uint8_t {
  kEndOfLog,  // nothing shows a further write
  kTornTail,  // the last writes are damaged, and may have been synced: cut, kept aside, doubted
  kNextSegment,
  kCorrupt,  // synced bytes are damaged: refuse to start
};

struct RecoveryRow {
  std::optional<AtEnd> at;  // nullopt: any
  std::optional<Beyond> beyond;
  std::optional<Successor> successor;
  Verdict verdict;
  std::string_view reason;

  bool matches(AtEnd at_end, Beyond is_beyond, Successor is_successor) const;
};

// What is said with every torn tail. No frame can say that it was synced itself.
inline constexpr std::string_view kMayHaveBeenSynced =
    "whether it was synced and acknowledged is not known: the cause is a power cut during a write, "
    "or later damage to the disk";

std::span<const RecoveryRow> recovery_rows();

// The one row that matches.
const RecoveryRow& judge(AtEnd at, Beyond beyond, Successor successor);

}  // namespace kvorum::storage
