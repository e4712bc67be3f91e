#include "tools/change_filter.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/options/glob.h"
#include "storage/keyspace/indexes_key.h"
#include "tools/index_definitions.h"
#include "tools/print.h"

namespace kvorum::tools {

bool LogWindow::is_everything() const {
  return !since.lsn && !since.unix_ms && !until.lsn && !until.unix_ms;
}

bool LogWindow::overlaps(storage::Lsn first, storage::Lsn last, uint64_t min_ms,
                         uint64_t max_ms) const {
  return since.lsn.value_or(last) <= last && first <= until.lsn.value_or(first) &&
         since.unix_ms.value_or(max_ms) <= max_ms && min_ms <= until.unix_ms.value_or(min_ms);
}

bool KeyFilter::matches_database(int number) const {
  return storage::is_of_clients(number) && database.value_or(number) == number;
}

bool KeyFilter::matches(int number, std::string_view key) const {
  // As in SCAN, "*" also matches the empty key.
  const auto fits = [key](const std::string& pattern) {
    return pattern == "*" || server::glob_matches(pattern, key);
  };
  return matches_database(number) && (patterns.empty() || std::ranges::any_of(patterns, fits));
}

bool ChangeFilter::matches(const storage::Effect& effect) const {
  using Kind = storage::EffectKind;
  if (!kinds.empty() && std::ranges::count(kinds, effect_name(effect)) == 0) return false;
  if (changes_indexes(effect))
    return keys.patterns.empty() && keys.matches_database(storage::kIndexedDatabase);
  const auto either = [&](int to_database, std::string_view to_key) {
    return keys.matches(effect.database, effect.key) || keys.matches(to_database, to_key);
  };
  switch (effect.kind) {
    case Kind::kSet:
    case Kind::kSplice:
    case Kind::kSetExpiry:
    case Kind::kDelete:
    case Kind::kChange:
      return keys.matches(effect.database, effect.key);
    case Kind::kRename:
      return either(effect.database, effect.other_key);
    case Kind::kMove:
      return either(effect.other_database, effect.key);
    case Kind::kCopy:
      return either(effect.other_database, effect.other_key);
    case Kind::kSwapDatabases:
      return keys.matches_database(effect.database) || keys.matches_database(effect.other_database);
    case Kind::kFlush:
      return effect.database == storage::kAllDatabases || keys.matches_database(effect.database);
    case Kind::kMerge:
    case Kind::kForgetTombstones:
    case Kind::kRegionNote:
      break;
  }
  return false;
}

absl::Status parse_change_kinds(std::string_view list, std::vector<std::string>& kinds) {
  constexpr std::string_view kKnown =
      "delete, flush, expire, evict, set, splice, change, set-expiry, rename, move, copy, "
      "swap-databases";
  const auto known = base::split(kKnown, ", ");
  const auto given = base::split(list, ",");
  const auto is_known = [&](std::string_view kind) { return std::ranges::count(known, kind) > 0; };
  if (given.empty() || !std::ranges::all_of(given, is_known)) {
    return absl::InvalidArgumentError(base::concat("--kind takes one or more of: ", kKnown));
  }
  kinds.insert(kinds.end(), given.begin(), given.end());
  return absl::OkStatus();
}

}  // namespace kvorum::tools
