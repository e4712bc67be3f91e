#include "server/migration/source/index_commands.h"

#include <array>
#include <string_view>

#include "server/engine/search/index_action.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/shown_text.h"
#include "server/migration/source/search_obstacles.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

namespace {

// The index that the source means by this name, which may be an alias.
std::string index_meant_by(Node& node, const SearchObstacles& obstacles, std::string_view name) {
  if (const std::string* index = obstacles.find(SearchObstacles::Subject::kAlias, name))
    return *index;
  const search::NamedIndex* named = node.index_upkeep().open(name);
  return named == nullptr ? std::string(name) : std::string(named->name);
}

}  // namespace

std::string follow_index_command(Node& node, SourceSession& session, resp::Arguments arguments) {
  using Subject = SearchObstacles::Subject;
  const IndexAction action = index_action_of(arguments);
  if (action == IndexAction::kChangeDictionary) return {};
  SearchObstacles obstacles(node);
  const std::string_view name = arguments[1];
  const std::string index = index_meant_by(node, obstacles, name);
  if (action == IndexAction::kChangeSynonyms) {
    obstacles.add(Subject::kIndex, index, "has synonyms");
    return {};
  }
  std::string refusal;
  if (std::string error = session.attempt(arguments, refusal); !error.empty()) return error;
  const auto exists = [&] {
    return session.database() == storage::kIndexedDatabase &&
           node.index_upkeep().open(index) != nullptr;
  };
  if (action == IndexAction::kSetAlias && !refusal.empty()) {
    obstacles.add(Subject::kAlias, name, arguments[2]);
    // It must not go on standing for its former index.
    const std::array<std::string_view, 2> remove = {"FT._ALIASDELIFX", name};
    return session.attempt(remove, refusal);
  }
  if (action == IndexAction::kSetAlias || action == IndexAction::kDeleteAlias) {
    obstacles.remove(Subject::kAlias, name);
  } else if (action == IndexAction::kDrop && !exists()) {
    obstacles.remove(Subject::kIndex, index);
  } else if (action == IndexAction::kCreate) {
    // It exists if its FT.INFO was read after the source had created it.
    if (!refusal.empty() && !exists())
      obstacles.add(Subject::kIndex, index, "is left out: " + shown_text(refusal));
  } else if (!refusal.empty()) {
    obstacles.add(Subject::kIndex, index, "has missed a change: " + shown_text(refusal));
  }
  return {};
}

}  // namespace kvorum::server
