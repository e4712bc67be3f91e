// What the log holds, as lines of text: one line per frame, record and effect, client bytes
// escaped; or as lines of JSON. Pure functions, any thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "storage/keyspace/effect.h"
#include "storage/log/frame.h"
#include "storage/log/record.h"
#include "tools/json.h"
#include "tools/segment_dump.h"

namespace kvorum::tools {

[[nodiscard]] std::string_view name_of(storage::FrameKind kind);
[[nodiscard]] std::string_view name_of(storage::RecordKind kind);
[[nodiscard]] std::string_view name_of(storage::EffectKind kind);
// The name of its kind, but "expire" or "evict" for such a delete.
[[nodiscard]] std::string_view effect_name(const storage::Effect& effect);

// In quotes, with everything but printable ASCII escaped; cut after some hundred bytes.
[[nodiscard]] std::string quoted(std::string_view bytes);

[[nodiscard]] std::string describe(const storage::FrameHeader& header);
[[nodiscard]] std::string describe(const storage::SegmentStart& start);
[[nodiscard]] std::string describe(const storage::HardState& state, storage::Lsn membership);
[[nodiscard]] std::string describe(const storage::RecordHeader& header, size_t payload_bytes);
[[nodiscard]] std::string describe(const storage::Effect& effect);
[[nodiscard]] JsonObject effect_json(const storage::Effect& effect, storage::Lsn lsn);

// Writes the line and a line end to standard output.
void print_line(std::string_view line);
// Prints what it is shown to standard output.
[[nodiscard]] std::unique_ptr<LogVisitor> make_printer(bool json);

}  // namespace kvorum::tools
