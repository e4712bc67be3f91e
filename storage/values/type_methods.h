// The functions of a type that is not built in (type_table.h). No field has a default, so the
// compiler names any that a type leaves out. Pure, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/steps.h"
#include "storage/disk/byte_range.h"
#include "storage/values/digest.h"
#include "storage/values/large_string.h"
#include "storage/values/type_table.h"

namespace kvorum::storage {

class CommandBuilder;
class DroppedTrees;
class RdbInput;
enum class RdbTarget : uint8_t;
enum class RdbType : uint8_t;
struct Effect;
struct RdbValue;

// Takes a long value in pieces. The first is a value, and each further one a change of it.
struct PieceSink {
  // Whoever cuts pauses once this many bytes are added, counting those that it still holds.
  size_t room_bytes = 0;
  std::function<void(std::string_view piece, CollectionEvent event)> add;
};

struct CompoundMethods {
  // `rows` is a value, or empty. Null if the type has no empty value.
  LargeValue::Reference (*create)(uint64_t seed, std::string_view rows,
                                  const std::shared_ptr<DroppedTrees>& dropped);
  // Whether these may follow the first rows of a value.
  bool (*are_later_rows)(std::string_view rows);
  // Summed over all runs of a value's rows, this gives its hash() and size().
  RowsHash (*hash_rows)(uint64_t seed, std::string_view rows);
  // Appends the change that adds later rows.
  void (*append_adding)(std::string_view rows, std::string& change);
  // Both arguments outlive the steps.
  base::Steps (*cut)(const LargeValue& value, PieceSink& out);
  // What a set or a change allocates beyond its own bytes, such as an empty Bloom filter's bitmap.
  uint64_t (*reserved_bytes)(const Effect& effect);
};

// What stands before a value in Redis's format.
struct RdbTag {
  RdbType type;
  uint64_t module_id = 0;      // only with RdbType::kModule
  std::string_view note = {};  // see TypeMethods::write_rdb_note
};

struct TypeMethods {
  // These two check bytes from a disk or a peer. All others rely on them.
  bool (*is_value)(std::string_view bytes);
  bool (*is_change)(std::string_view bytes);
  // The first for ValueForm::kBytes, the second for kCompound; the other one is null.
  Replacements (*replacements_of)(std::string_view change);
  const CompoundMethods* compound;

  bool (*reads_rdb)(RdbTag tag);
  // As take_value() in rdb_value.h.
  bool (*take_rdb)(RdbInput& input, RdbTag tag, uint64_t max_bytes, RdbValue& value);
  // `value` is as in a snapshot. The second writes what follows the type's byte, with pauses.
  RdbType (*rdb_type)(ByteRange value, RdbTarget target);
  base::Steps (*write_rdb)(ByteRange value, RdbTarget target, std::string& out);
  // For files: writes a kRdbNoteFact with what the form for RdbTarget::kOldRedis lacks, if it lacks
  // anything. Null if it never does.
  base::Steps (*write_rdb_note)(ByteRange value, std::string& out);

  // Redis commands that make the value at a key that does not exist, with pauses; or the change.
  base::Steps (*add_value_commands)(std::string_view key, ByteRange value, CommandBuilder& out);
  void (*add_change_commands)(const Effect& effect, CommandBuilder& out);
  // The value of a set or a change, in a short line for people.
  std::string (*describe)(const Effect& effect);
};

}  // namespace kvorum::storage
