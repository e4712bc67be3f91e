// The part of KeyAccess that takes back a transaction or script that has failed (rollback.h).
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

void KeyAccess::begin_attempt() {
  expired_in_attempt_.emplace();
  transactions_.begin_attempt();
}

void KeyAccess::end_attempt() {
  expired_in_attempt_.reset();
  transactions_.end_attempt();
}

void KeyAccess::note_expiry(std::string_view key, std::span<const std::string_view> names) {
  if (!expired_in_attempt_.has_value()) return;
  expired_in_attempt_->push_back({base::copy_of_long(key), {names.begin(), names.end()}});
}

void KeyAccess::roll_back() {
  std::ignore = take_back();
  transactions_.roll_back();
  ++statistics_.rollbacks;

  // The error reply may show that a key has expired, and the next leader, whose clock may be a
  // little behind, must not show it again. So look these keys up, which deletes them again. Try
  // every database, because a SWAPDB may have been taken back.
  const std::vector<Expired> keys = *std::exchange(expired_in_attempt_, std::nullopt);
  const std::pair counted(statistics_.expired_keys, statistics_.expired_fields);
  base::LongLoop loop;
  for (const auto& [key, fields] : keys) {
    const std::vector<std::string_view> names(fields.begin(), fields.end());
    for (int database = 0; database < storage::kDatabaseCount; ++database) {
      loop.step_over(key.size());
      const storage::Entry* entry = lookup_in(database, key, Lookup::kPeek);
      if (entry == nullptr || !entry->fields_expire()) continue;
      names.empty() ? without_pile(database, *entry)
                    : without_named_fields(database, *entry, names);
    }
  }
  std::tie(statistics_.expired_keys, statistics_.expired_fields) = counted;
}

}  // namespace kvorum::server
