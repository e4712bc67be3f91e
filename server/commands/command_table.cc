// Joins the rows of every group into one table.
#include <algorithm>
#include <array>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "base/text.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

namespace {

constexpr size_t kLongestName = 32;

// Lower-cases into `buffer`; empty if the name is longer than any command's.
std::string_view lower(std::string_view name, std::array<char, kLongestName>& buffer) {
  if (name.size() > buffer.size()) return {};
  std::transform(name.begin(), name.end(), buffer.begin(), [](char c) { return base::lower(c); });
  return {buffer.data(), name.size()};
}

struct Table {
  std::vector<const Command*> sorted;
  absl::flat_hash_map<std::string_view, const Command*> by_name;

  Table() {
    for (auto rows : {string_commands(),  hash_commands(),        set_commands(),
                      list_commands(),    sorted_set_commands(),  geo_commands(),
                      stream_commands(),  bitmap_commands(),      hyperloglog_commands(),
                      generic_commands(), transaction_commands(), connection_commands(),
                      pubsub_commands(),  scripting_commands(),   access_commands(),
                      server_commands(),  sentinel_commands(),    region_commands(),
                      shard_commands(),   migration_commands(),   json_commands(),
                      bloom_commands(),   search_commands(),      suggestion_commands()}) {
      for (const Command& row : rows) {
        CHECK(row.name.size() <= kLongestName);
        CHECK(by_name.emplace(row.name, &row).second) << "command listed twice: " << row.name;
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
  std::array<char, kLongestName> buffer;
  const auto& rows = table().by_name;
  const auto row = rows.find(lower(name, buffer));
  return row == rows.end() ? nullptr : row->second;
}

std::span<const Command* const> all_commands() { return table().sorted; }

}  // namespace kvorum::server
