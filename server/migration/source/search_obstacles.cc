#include "server/migration/source/search_obstacles.h"

#include <cstddef>

#include "base/text.h"
#include "server/engine/host/host.h"
#include "server/engine/shown_text.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::server {

namespace {

std::string obstacle_key(SearchObstacles::Subject subject, std::string_view name) {
  return static_cast<char>(subject) + std::string(name);
}

bool is_obstacle_of(SearchObstacles::Subject subject, std::string_view key) {
  return key.starts_with(static_cast<char>(subject));
}

SettingValues stored_search_obstacles(const storage::Keyspace& keyspace) {
  return unpack_settings(storage::system_string(keyspace, storage::kSourceSearchKey))
      .value_or(SettingValues());
}

std::string obstacle_sentence(std::string_view key, std::string_view text) {
  if (is_obstacle_of(SearchObstacles::Subject::kIndex, key))
    return base::concat("the index \"", shown_text(key.substr(1)), "\" ", text);
  if (!is_obstacle_of(SearchObstacles::Subject::kAlias, key)) return std::string(text);
  return base::concat("the alias \"", shown_text(key.substr(1)), "\" of \"", shown_text(text),
                      "\" is left out");
}

}  // namespace

std::string describe_search_obstacles(const storage::Keyspace& keyspace) {
  constexpr size_t kMostShown = 10;
  const SettingValues entries = stored_search_obstacles(keyspace);
  std::string line;
  size_t shown = 0;
  // Backwards: aliases mostly follow from their indexes, and so come last.
  for (auto each = entries.rbegin(); each != entries.rend() && shown < kMostShown; ++each, ++shown)
    line += base::concat(line.empty() ? "" : "; ", obstacle_sentence(each->first, each->second));
  if (shown < entries.size()) line += base::concat("; and ", entries.size() - shown, " more");
  return line;
}

SearchObstacles::SearchObstacles(Node& node)
    : node_(node), entries_(stored_search_obstacles(node.keyspace())) {}

bool SearchObstacles::can_be_stored(Node& node) {
  return node.cluster_status().version >= storage::kSearchObstaclesVersion;
}

const std::string* SearchObstacles::find(Subject subject, std::string_view name) const {
  const auto found = entries_.find(obstacle_key(subject, name));
  return found == entries_.end() ? nullptr : &found->second;
}

void SearchObstacles::add(Subject subject, std::string_view name, std::string_view text) {
  const std::string* before = find(subject, name);
  if (before != nullptr && (subject == Subject::kIndex || *before == text)) return;
  const std::string key = obstacle_key(subject, name);
  node_.host().log(LogLevel::kWarning, base::concat("searches would differ from the source's: ",
                                                    obstacle_sentence(key, text)));
  entries_[key] = text;
  store();
}

void SearchObstacles::remove(Subject subject, std::string_view name) {
  const std::string key = obstacle_key(subject, name);
  const auto is_removed = [&](const auto& entry) {
    return entry.first == key ||
           (subject == Subject::kIndex && is_obstacle_of(Subject::kAlias, entry.first) &&
            entry.second == name);
  };
  if (std::erase_if(entries_, is_removed) != 0) store();
}

void SearchObstacles::clear() {
  if (entries_.empty()) return;
  entries_.clear();
  store();
}

void SearchObstacles::store() {
  if (can_be_stored(node_))
    node_.keys().changes().set_system_key(storage::kSourceSearchKey, pack_settings(entries_));
}

}  // namespace kvorum::server
