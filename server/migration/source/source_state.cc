#include "server/migration/source/source_state.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/text.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::server {

namespace {

// In the order of SourcePhase.
constexpr std::array<std::string_view, 3> kSourcePhaseWords = {"ended", storage::kSourceIsLoading,
                                                               "following"};

}  // namespace

std::optional<SourceState> parse_source_state(std::string_view text) {
  const std::vector<std::string_view> words = base::split(text, " ");
  if (words.size() != 6 && words.size() != 8) return std::nullopt;
  const auto* const phase = std::find(kSourcePhaseWords.begin(), kSourcePhaseWords.end(), words[0]);
  if (phase == kSourcePhaseWords.end()) return std::nullopt;
  return SourceState{
      .phase = static_cast<SourcePhase>(phase - kSourcePhaseWords.begin()),
      .address = std::string(words[1]),
      .id = std::string(words[2]),
      .offset = base::parse_integer<int64_t>(words[3]).value_or(0),
      .last_write_offset =
          base::parse_integer<int64_t>(words[words.size() == 8 ? 6 : 3]).value_or(0),
      .id_address = std::string(words[words.size() == 8 ? 7 : 1]),
      .database = base::parse_integer<uint16_t>(words[4]).value_or(0) % storage::kMaxDatabases,
      .ended_at = storage::Lsn{base::parse_integer<uint64_t>(words[5]).value_or(0)}};
}

void save_source_state(Node& node, const SourceState& state) {
  const std::string text = base::concat(
      kSourcePhaseWords[static_cast<size_t>(state.phase)], " ", state.address, " ", state.id, " ",
      state.offset, " ", state.database, " ", state.ended_at.value(), " ", state.last_write_offset,
      " ", state.id_address.empty() ? state.address : state.id_address);
  node.keys().changes().set_system_key(storage::kSourceKey, text);
  node.migration().keyspace_changed();
}

}  // namespace kvorum::server
