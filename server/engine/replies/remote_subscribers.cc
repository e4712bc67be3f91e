#include "server/engine/replies/remote_subscribers.h"

#include <iterator>

#include "base/long_work.h"
#include "server/engine/options/glob.h"

namespace kvorum::server {

void RemoteSubscribers::set(Source& source, Subscription kind, std::string_view name,
                            uint32_t count) {
  Table& table = tables_[static_cast<size_t>(kind)];
  const auto row = table.try_emplace(std::string(name)).first;
  source.names -=
      std::erase_if(row->second, [&](const Count& each) { return each.source == &source; });
  if (count > 0) {
    row->second.push_back({&source, count});
    ++source.names;
  }
  if (row->second.empty()) table.erase(row);
}

void RemoteSubscribers::forget(const Source& source) {
  base::LongLoop loop;
  for (Table& table : tables_) {
    for (auto row = table.begin(); row != table.end(); loop.step()) {
      std::erase_if(row->second, [&](const Count& each) { return each.source == &source; });
      row = row->second.empty() ? table.erase(row) : std::next(row);
    }
  }
}

size_t RemoteSubscribers::sum(const std::vector<Count>& counts) {
  size_t all = 0;
  for (const Count& each : counts) all += each.source->reachable ? each.subscribers : 0;
  return all;
}

size_t RemoteSubscribers::subscribers(Subscription kind, std::string_view name) const {
  const auto row = of(kind).find(name);
  return row == of(kind).end() ? 0 : sum(row->second);
}

size_t RemoteSubscribers::receivers(Subscription kind, std::string_view channel) const {
  size_t count = subscribers(kind, channel);
  if (kind == Subscription::kShardChannel) return count;
  base::LongLoop loop;
  for (const auto& [pattern, counts] : of(Subscription::kPattern)) {
    loop.step_over(pattern.size() * channel.size());
    if (glob_matches(pattern, channel)) count += sum(counts);
  }
  return count;
}

std::vector<std::string_view> RemoteSubscribers::names(Subscription kind) const {
  std::vector<std::string_view> found;
  base::LongLoop loop;
  for (const auto& [name, counts] : of(kind)) {
    loop.step();
    if (sum(counts) > 0) found.push_back(name);
  }
  return found;
}

}  // namespace kvorum::server
