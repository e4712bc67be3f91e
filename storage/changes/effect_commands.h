// Turns effects into changes. It needs nothing but the log, so it reads old segments as well as the
// newest records. What no client sees is left out: users, scripts, request ids, bases. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/changes/change.h"
#include "storage/changes/command_builder.h"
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
  // `event`: in place of the effect's own.
  void add(const Effect& effect, std::string_view event = {});

 private:
  void add_whole_value(const Effect& effect);
  void add_rename_move_or_copy(const Effect& effect);
  void add_splice(const Effect& effect);
  void add_change(const Effect& effect);
  // The event of a merged change does not say at which end of a list it is.
  [[nodiscard]] bool may_be_merged(uint8_t database);
  void add_exchange(const Effect& effect, std::string_view change);
  // For a server: this exchange, and those after it that belong to the same removal.
  void add_exchanges_as_script(const Effect& effect, std::string_view change);
  void add_delete(std::string_view key);
  void add_due_fields(std::string_view key, std::string_view change);
  void add_rows(const Effect& effect, std::string_view rows);
  void add_negative_zeros(std::string_view key, std::string_view rows);
  void add_names(std::string_view command, std::string_view key, std::string_view names);
  void add_field_expiry(std::string_view key, ExpiryMs expiry_ms, std::string_view names);
  void add_functions(const Effect& effect);

  ChangeSink& sink_;
  CommandBuilder out_;
  const uint32_t shared_;
  std::string_view record_, unread_;  // the second is the end of the first
  std::optional<bool> of_regions_;    // the record; found out when it is first needed
};

}  // namespace kvorum::storage
