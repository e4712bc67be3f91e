#include "server/migration/source/skipped_keys.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command.h"
#include "server/engine/shown_text.h"
#include "server/engine/usable_databases.h"
#include "storage/keyspace/source_key.h"
#include "storage/rdb/dump_payload.h"

namespace kvorum::server {

namespace {

// Other unknown commands, such as BLMOVEM, change data that kvorum has.
bool is_command_of_lacking_type(const storage::Keyspace& keyspace, std::string_view command) {
  const std::string name = base::upper(command);
  const auto begins = [&name](std::string_view prefix) { return name.starts_with(prefix); };
  // Valkey's Bloom filters have Redis's commands, but another type.
  if (begins("BF."))
    return system_string(keyspace, storage::kSourceServerKey).starts_with("Valkey");
  if (find_command(command) != nullptr) return false;
  // Arrays, path hashes and vector sets.
  constexpr std::array<std::string_view, 5> kOfLackingTypes = {"AR", "PH", "VADD", "VREM",
                                                               "VSETATTR"};
  if (std::ranges::any_of(kOfLackingTypes, begins)) return true;
  return name.contains('.') && !begins("FT.") && !begins("JSON.");
}

// What the value is, if kvorum lacks its type; else empty.
std::string lacking_type_of_payload(std::string_view payload) {
  using storage::RdbType;
  const auto type = payload.empty() ? RdbType::kString : static_cast<RdbType>(payload.front());
  // No other payload is worth reading twice.
  if (type != RdbType::kModule && type != RdbType::kArray && type != RdbType::kValkeyPathHash)
    return {};
  storage::RdbValue value;
  const bool is_read = absl::IsUnimplemented(storage::load_dump(payload, UINT32_MAX, value));
  return is_read && is_of_lacking_type(value) ? value.unsupported : std::string();
}

std::optional<SkippedKey> destination_of(const TaskContext& task, int database,
                                         resp::Arguments arguments) {
  const std::string_view command = arguments[0];
  const bool moves = is_word(command, "MOVE");
  if (!moves && !is_word(command, "RENAME") && !is_word(command, "RENAMENX") &&
      !is_word(command, "COPY")) {
    return std::nullopt;
  }
  std::optional<int> to = moves ? base::parse_integer<int>(arguments[2]) : std::optional(database);
  for (size_t i = 3; i + 1 < arguments.size(); ++i) {
    if (is_word(arguments[i], "DB")) to = base::parse_integer<int>(arguments[i + 1]);
  }
  if (!to.has_value() || *to < 0 || *to >= usable_databases(task)) return std::nullopt;
  return SkippedKey{
      *to, std::string(arguments[moves ? 1 : 2]),
      base::concat("it comes from the skipped key \"", shown_text(arguments[1]), "\"")};
}

}  // namespace

std::optional<SkippedKey> key_skipped_by(const TaskContext& task, int database,
                                         resp::Arguments arguments) {
  if (arguments.size() < 2) return std::nullopt;
  const std::string_view command = arguments[0], key = arguments[1];
  if (arguments.size() > 3 && (is_word(command, "RESTORE") || is_word(command, "RESTORE-ASKING"))) {
    const std::string type = lacking_type_of_payload(arguments[3]);
    if (type.empty()) return std::nullopt;
    return SkippedKey{database, std::string(key), "it is " + shown_text(type)};
  }
  // A module may also write a key of an ordinary type, which must not differ unnoticed.
  if (task.keyspace().find(database, key) != nullptr) return std::nullopt;
  if (is_command_of_lacking_type(task.keyspace(), command)) {
    return SkippedKey{database, std::string(key),
                      base::concat(shown_text(base::upper(command)), " writes it")};
  }
  // A source passes on only what has succeeded. So it has the key that is missing here.
  if (arguments.size() < 3) return std::nullopt;
  return destination_of(task, database, arguments);
}

void SkippedKeys::add(const SkippedKey& key) {
  const std::string name = shown_text(key.name);
  if (listed_.size() == kMostListed || !listed_.emplace(key.database, name).second) return;
  task_.host.log(LogLevel::kWarning,
                 base::concat("a key of the source is skipped: \"", name, "\" of database ",
                              key.database, ": ", key.reason));
  if (listed_.size() < kMostListed) return;
  task_.host.log(LogLevel::kWarning,
                 "further skipped keys are not listed: kvorum-compare finds them all");
}

}  // namespace kvorum::server
