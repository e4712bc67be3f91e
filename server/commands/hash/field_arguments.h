// The arguments of the commands that take "FIELDS numfields field ...", read as Redis 8 does. Each
// function replies with the error itself and returns false. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "server/engine/arguments.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// key FIELDS numfields field [field ...]
[[nodiscard]] bool read_field_names(CommandContext& context, resp::Arguments& names);

// Which fields get a new expiry, by the one that they have.
enum class FieldCondition : uint8_t { kAlways, kWithout, kWith, kLater, kSooner };

struct FieldExpireArguments {
  resp::Arguments names;
  storage::ExpiryMs expiry_ms = 0;
  FieldCondition condition = FieldCondition::kAlways;
};
// Of HEXPIRE, HPEXPIRE, HEXPIREAT and HPEXPIREAT.
[[nodiscard]] bool read_field_expire_arguments(CommandContext& context, ExpiryForm form,
                                               FieldExpireArguments& result);

struct FieldOptions {
  resp::Arguments fields;  // names; of HSETEX names and values in turn
  std::optional<storage::ExpiryMs> expiry_ms;
  bool persist = false;
  bool keep_expiry = false;
  std::optional<bool> must_exist;      // FXX, FNX
  std::optional<bool> key_must_exist;  // XX, NX
};
// Of HSETEX if `sets`, else of HGETEX.
[[nodiscard]] bool read_field_options(CommandContext& context, bool sets, FieldOptions& options);

}  // namespace kvorum::server
