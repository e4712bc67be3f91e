// Cuts a snapshot or a large record into parts, each of which is little work for the loop and fits
// into one reply. Small effects stay effects, so that a consumer's filter saves their conversion. A
// large value is turned into its commands here. The same effects always give the same parts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/steps.h"
#include "storage/changes/change.h"
#include "storage/disk/byte_range.h"
#include "storage/keyspace/effect.h"

namespace kvorum::server {

// A longer string takes several commands, and a record with a longer value several replies.
inline constexpr size_t kLargeValueBytes = size_t{4} << 20;

// One thread, which should not be the loop.
class ChangePartWriter final : private storage::ChangeSink {
 public:
  // `shared`: as for EffectCommands. `for_server`: see ChangeSink::is_server.
  ChangePartWriter(uint32_t shared, bool for_server) : shared_(shared), for_server_(for_server) {}

  // `event` overrides the effect's event. For effects that stay encoded, the reader must apply it.
  void add_effect(const storage::Effect& effect, std::string_view event = {});
  // The same for a kSet whose `value` is too long to be read at once. The commands pause now and
  // then. The key and the event outlive the steps.
  base::Steps add_long_value(storage::Effect set, storage::ByteRange value, std::string_view event);
  // Finishes the open part. Afterwards there is at least one part.
  void end();
  [[nodiscard]] bool has_parts() const { return !parts_.empty(); }
  [[nodiscard]] std::vector<std::string> take_parts() { return std::exchange(parts_, {}); }

 private:
  void add(const storage::Change& change) override;
  [[nodiscard]] bool is_server() const override { return for_server_; }
  void add_command(const storage::Change& change);
  base::Steps add_long_string(storage::Effect effect, storage::ByteRange value,
                              std::string_view event);
  void finish_part();

  const uint32_t shared_;
  const bool for_server_;
  std::string open_;
  size_t reply_bytes_ = 0;  // about what the commands of the open part take in a reply
  std::vector<std::string> parts_;
};

// A part has either encoded effects, after its first byte, or commands of one key.
[[nodiscard]] bool part_has_effects(std::string_view part);
// REQUIRES: !part_has_effects(part).
void give_part_commands(std::string_view part, storage::ChangeSink& sink);

}  // namespace kvorum::server
