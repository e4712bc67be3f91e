// Joins the rows of every group into one table.
#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "base/text.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

namespace {

constexpr size_t kLongestName = 31;

// A command's name in lower case, padded with zeros; the last byte is its length. Comparing it
// needs no memcmp(), which matters as each redis.call() looks one up. Only the first 16 bytes are
// hashed.
struct NameKey {
  // REQUIRES: the name is no longer than kLongestName.
  explicit NameKey(std::string_view name) {
    for (size_t i = 0; i < name.size(); ++i)
      words[i / 8] |= uint64_t{static_cast<uint8_t>(base::lower(name[i]))} << (i % 8 * 8);
    words.back() |= uint64_t{name.size()} << 56;
  }
  bool operator==(const NameKey&) const = default;
  template <class State>
  friend State AbslHashValue(
      State state, const NameKey& key) {  // NOLINT(readability-identifier-naming): Abseil's
    return State::combine(std::move(state), key.words[0], key.words[1]);
  }

  std::array<uint64_t, 4> words = {};
};

struct Table {
  std::vector<const Command*> sorted;
  absl::flat_hash_map<NameKey, const Command*> by_name;

  Table() {
    for (auto rows : {string_commands(),  hash_commands(),        set_commands(),
                      list_commands(),    sorted_set_commands(),  geo_commands(),
                      stream_commands(),  bitmap_commands(),      hyperloglog_commands(),
                      generic_commands(), transaction_commands(), connection_commands(),
                      pubsub_commands(),  scripting_commands(),   access_commands(),
                      server_commands(),  sentinel_commands(),    region_commands(),
                      shard_commands(),   migration_commands(),   json_commands(),
                      bloom_commands(),   search_commands()}) {
      for (const Command& row : rows) {
        CHECK(row.name.size() <= kLongestName);
        CHECK(by_name.emplace(NameKey(row.name), &row).second)
            << "command listed twice: " << row.name;
        CHECK(row.handler == nullptr || row.kind != CommandKind::kNone) << "no kind: " << row.name;
        for (const Command& each : row.subcommands)
          CHECK(each.kind != CommandKind::kNone) << "no kind: " << each.name;
        sorted.push_back(&row);
      }
    }
    std::sort(sorted.begin(), sorted.end(),
              [](const Command* a, const Command* b) { return a->name < b->name; });
  }
};

const Table& table() {
  static const Table* const kTable = new Table();  // never destroyed: used until exit
  return *kTable;
}

}  // namespace

const Command* find_command(std::string_view name) {
  if (name.size() > kLongestName) return nullptr;
  const auto& rows = table().by_name;
  const auto row = rows.find(NameKey(name));
  return row == rows.end() ? nullptr : row->second;
}

std::span<const Command* const> all_commands() { return table().sorted; }

}  // namespace kvorum::server
