// A search command among several shards, as the engine sees it. The asked leader has each shard run
// the command for its own keys, which gives that shard's *part*, and merges the parts.
// server/shards/search/ carries them. Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "server/engine/command/command.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

class PatternJob;
class SlicedQuery;

// What the reply to a part is, unless it is an error. The numbers are sent between shards.
enum class PartOutcome : uint8_t {
  kLastPage = 0,        // or the ordinary reply of a change
  kPage = 1,            // the same command gives the next one
  kCounts = 2,          // the command has to come again with the sums of all shards' counts
  kAlreadyApplied = 3,  // the shard had this change already, so an error only says that
};

// What the asked leader adds to the client's command.
struct PartOptions {
  search::QueryDefaults defaults = {};  // without synonyms
  std::string counts = {};              // search::Counts::encode(); empty before they are summed
  size_t page_bytes = 0;                // a page ends with the row that passes this
  // A change only replies with what it would change. An empty string fits any other.
  bool only_checks = false;
};

// In a session that runs a part for the asked leader.
struct ShardPart {
  PartOptions options;

  // Monotonic. It is set between two requests of another shard: LongSearches may then drop `job`.
  std::optional<int64_t> idle_since_us;

  // --- From the handler.
  PartOutcome outcome = PartOutcome::kLastPage;
  std::shared_ptr<SlicedQuery> job;      // has the next page
  std::shared_ptr<PatternJob> patterns;  // found for the counts, and needed again
};

// At the asked leader: the parts of one search. They end at all shards when it is freed.
class GatheredParts {
 public:
  struct Page {
    std::string bytes;
    bool is_last = false;
  };

  virtual ~GatheredParts() = default;

  // True once there is an error, or a first page of each part. Those pages cover each slot once,
  // and come from indexes with digest().
  [[nodiscard]] virtual bool is_complete() const = 0;
  // The message is a whole error for the client.
  [[nodiscard]] virtual absl::Status status() const = 0;
  // This node has stopped leading, if only for a moment.
  [[nodiscard]] virtual bool is_abandoned() const = 0;

  // --- REQUIRES: is_complete(), without an error.
  [[nodiscard]] virtual uint64_t digest() const = 0;
  [[nodiscard]] virtual size_t size() const = 0;
  // Nullopt: it has not come yet, or status() has an error. REQUIRES: the last one is not taken.
  virtual std::optional<Page> take_page(size_t part) = 0;

  search::QueryDefaults defaults;  // that the parts use; without synonyms
  // Is called when is_complete() becomes true, and then for each page or error. It must only take
  // note.
  std::function<void()> on_news;
};

// A cursor's number ends in so many bits of the id of the shard that has it.
inline constexpr int kShardBitsOfCursor = 20;
[[nodiscard]] constexpr uint64_t cursor_at_shard(uint64_t number,
                                                 const std::array<uint8_t, 16>& shard) {
  const uint64_t mark = uint64_t{shard[0]} << 12 | uint64_t{shard[1]} << 4 | (shard[2] & 15U);
  return number >> kShardBitsOfCursor << kShardBitsOfCursor | mark;
}

// Such a command merges the parts of all shards, if there are several.
[[nodiscard]] constexpr bool reads_index(const Command& command) {
  return (command.flags & command_flag::kUsesIndex) && !(command.flags & command_flag::kWrite);
}

// Such a command runs at all shards: it changes an index, an alias, synonyms or a dictionary.
[[nodiscard]] constexpr bool changes_search_settings(const Command& command) {
  return command.keys.first == 0 && (command.flags & command_flag::kWrite) &&
         command.group == "search";
}

}  // namespace kvorum::server
