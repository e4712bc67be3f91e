// INFO keysizes: "db0_distrib_strings_sizes:0=1,4=7,1K=2" counts the keys by the size of their
// values, rounded down to a power of two.
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/commands/server/info_sections.h"
#include "server/engine/node.h"
#include "storage/keyspace/size_histogram.h"
#include "storage/keyspace/table.h"

namespace kvorum::server {
namespace {

std::string name_of_size_bin(size_t bin) {
  if (bin == 0) return "0";
  constexpr std::string_view kUnits[] = {"", "K", "M", "G"};
  return base::concat(1 << (bin - 1) % 10, kUnits[(bin - 1) / 10]);
}

std::string list_size_bins(const storage::SizeHistogram::Bins& bins) {
  std::string text;
  for (size_t bin = 0; bin < bins.size(); ++bin) {
    if (bins[bin] == 0) continue;
    text += base::concat(text.empty() ? "" : ",", name_of_size_bin(bin), "=", bins[bin]);
  }
  return text;
}

}  // namespace

void write_keysizes_section(Node& node, InfoLines& lines) {
  using enum storage::ValueType;
  constexpr std::pair<storage::ValueType, std::string_view> kTypes[] = {{kString, "strings_sizes"},
                                                                        {kList, "lists_items"},
                                                                        {kSet, "sets_items"},
                                                                        {kSortedSet, "zsets_items"},
                                                                        {kHash, "hashes_items"}};
  for (const int database : node.keyspace().databases()) {
    const auto table = node.keyspace().table(database);
    if (table->size() == 0) continue;
    for (const auto& [type, name] : kTypes) {
      const std::string bins = list_size_bins(table->value_sizes().bins(type));
      if (!bins.empty()) lines.add(base::concat("db", database, "_distrib_", name), bins);
    }
  }
}

}  // namespace kvorum::server
