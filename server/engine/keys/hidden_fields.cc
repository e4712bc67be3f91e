#include "server/engine/keys/hidden_fields.h"

#include <iterator>
#include <utility>

#include "base/long_work.h"

namespace kvorum::server {

const storage::Entry* HiddenFields::hide(const storage::Keyspace& keyspace,
                                         const storage::Entry& hash, storage::ExpiryMs until_ms) {
  Copy& copy = copies_[keyspace.entry_digest(hash)];
  if (copy.entry == nullptr) {
    copy.entry = keyspace.copy_without_due_fields(hash, until_ms);
  } else if (copy.entry->has_due_fields(until_ms)) {
    copy.entry = keyspace.copy_without_due_fields(*copy.entry, until_ms);
  }
  copy.used = true;
  return copy.entry.get();
}

void HiddenFields::tick(int64_t monotonic_us) {
  constexpr int64_t kSweepIntervalUs = 1'000'000;
  if (monotonic_us - swept_us_ < kSweepIntervalUs) return;
  swept_us_ = monotonic_us;
  base::LongLoop loop;
  for (auto copy = copies_.begin(); copy != copies_.end(); loop.step()) {
    copy = std::exchange(copy->second.used, false) ? std::next(copy) : copies_.erase(copy);
  }
}

}  // namespace kvorum::server
