#include "storage/regions/content_digest.h"

#include <array>
#include <string_view>

#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"

namespace kvorum::storage {

namespace {

constexpr uint64_t kQuickDigestBytes = 64 << 10;

template <class Visit>
void visit_digested_runs(const Entry& entry, const Visit& visit) {
  if (!EntryAccess::is_large(entry)) return visit(EntryAccess::inline_value(entry));
  base::LongLoop loop;
  EntryAccess::large(entry)->visit_encoded([&](std::string_view run) {
    visit(run);
    loop.step(1 + run.size() / 64);
  });
}

uint64_t digest_of_contents(const Entry& entry) {
  const ValueType type = entry.type();
  if (type == ValueType::kHash || type == ValueType::kSet) {
    // Their rows are in an order that follows from the seed and from their past.
    uint64_t sum = 0;
    visit_digested_runs(entry, [&](std::string_view run) { sum += hash_rows(type, 0, run).hash; });
    return sum;
  }
  XXH3_state_t state;
  XXH3_64bits_reset(&state);
  visit_digested_runs(entry, [&state](std::string_view run) {
    base::in_stretches(run, [&state](std::string_view piece) {
      XXH3_64bits_update(&state, piece.data(), piece.size());
    });
  });
  return XXH3_64bits_digest(&state);
}

uint64_t digest_of_key_with(const Entry& entry, uint64_t contents) {
  const std::array<uint64_t, 4> facts = {static_cast<uint64_t>(entry.type()),
                                         static_cast<uint64_t>(entry.expiry_ms()),
                                         entry.value_bytes(), contents};
  return hash_key(entry.key(), XXH3_64bits(facts.data(), sizeof(facts)));
}

}  // namespace

uint64_t content_digest(const Entry& entry) {
  return digest_of_key_with(entry, digest_of_contents(entry));
}

uint64_t quick_content_digest(const Entry& entry) {
  if (entry.value_bytes() <= kQuickDigestBytes) return content_digest(entry);
  return digest_of_key_with(entry, EntryAccess::large(entry)->size());
}

}  // namespace kvorum::storage
