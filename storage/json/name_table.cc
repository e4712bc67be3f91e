#include "storage/json/name_table.h"

#include "absl/hash/hash.h"

namespace kvorum::json {
namespace {

// Twice as many as the longest document has.
constexpr uint32_t kBlockIds = 1 << 18;

}  // namespace

NameTable::Probe NameTable::probe_for(std::string_view name) const {
  const uint64_t hash = absl::Hash<std::string_view>()(name);
  return {.slot = (hash >> 32) * slots_.size() >> 32,
          .tag = (static_cast<uint32_t>(hash) | kBlockIds) & ~(kBlockIds - 1)};
}

bool NameTable::add(std::string_view name, uint32_t block) {
  if (block >= kBlockIds) return false;
  auto [slot, tag] = probe_for(name);
  for (; slots_[slot] != 0; slot = after(slot)) {
    if (slots_[slot] == (tag | block)) return true;
  }
  if (++used_ > slots_.size() * 7 / 8) return false;
  slots_[slot] = tag | block;
  return true;
}

bool NameTable::search(std::string_view name, absl::FunctionRef<bool(uint32_t block)> look) const {
  for (auto [slot, tag] = probe_for(name); slots_[slot] != 0; slot = after(slot)) {
    if ((slots_[slot] ^ tag) < kBlockIds && look(slots_[slot] ^ tag)) return true;
  }
  return false;
}

}  // namespace kvorum::json
