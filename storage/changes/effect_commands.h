// Turns effects (the results of commands, as logged) into Redis commands. Needs only the log, so
// works on old segments too. Omits internal data: users, scripts, request ids, and the base values
// of keys that regions share. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/steps.h"
#include "storage/changes/change.h"
#include "storage/changes/command_builder.h"
#include "storage/disk/byte_range.h"
#include "storage/keyspace/effect.h"
#include "storage/log/record.h"

namespace kvorum::storage {

class EffectCommands {
 public:
  // `sink` outlives this. Bit n of `shared`: several regions write database n.
  explicit EffectCommands(ChangeSink& sink, uint32_t shared = 0)
      : sink_(sink), out_(sink), shared_(shared) {}

  // False: the record is malformed.
  [[nodiscard]] bool add(const RecordView& record);
  // A non-empty `event` overrides the effect's event name.
  void add(const Effect& effect, std::string_view event = {});
  // The same for a kSet of a client's key that is no string, with pauses. `value` stands for the
  // effect's. This object, the key and the event outlive the steps.
  base::Steps add_in_steps(const Effect& set, ByteRange value, std::string_view event);

 private:
  void begin_change(const Effect& effect, std::string_view event);
  void add_whole_value(const Effect& effect);
  base::Steps add_compound_value(Effect set, ByteRange value);
  void add_rename_move_or_copy(const Effect& effect);
  void add_splice(const Effect& effect);
  void add_change(const Effect& effect);
  // True if the change may be merged across regions. Its event then does not tell a list's end.
  [[nodiscard]] bool may_be_merged(int database);
  void add_exchange(const Effect& effect, std::string_view change);
  // Sends this list splice, and the following ones of the same removal, as one Lua script.
  void add_exchanges_as_script(const Effect& effect, std::string_view change);
  void add_delete(std::string_view key);
  void add_due_fields(std::string_view key, std::string_view change);
  void add_taken_range(std::string_view key, std::string_view change);
  void add_taken_equal(std::string_view key, std::string_view change);
  void add_rows(const Effect& effect, std::string_view rows);
  void add_negative_zeros(std::string_view key, std::string_view rows);
  void add_names(std::string_view command, std::string_view key, std::string_view names);
  void add_field_expiry(std::string_view key, ExpiryMs expiry_ms, std::string_view names);
  void add_functions(const Effect& effect);

  ChangeSink& sink_;
  CommandBuilder out_;
  const uint32_t shared_;
  std::string_view record_, unread_;  // the current record's payload, and its undecoded suffix
  std::optional<bool> of_regions_;    // whether record_ has a kRegionNote; computed on demand
};

}  // namespace kvorum::storage
