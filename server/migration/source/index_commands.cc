#include "server/migration/source/index_commands.h"

#include <array>
#include <string_view>
#include <vector>

#include "server/engine/arguments.h"
#include "server/engine/search/index_action.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/shown_text.h"
#include "server/migration/source/search_obstacles.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

namespace {

// The index that the source means by this name, which may be an alias. An index hides an alias.
std::string index_meant_by(Node& node, const SearchObstacles& obstacles, std::string_view name) {
  const search::NamedIndex* named = node.index_upkeep().open(name);
  if ((named != nullptr && named->name == name) ||
      obstacles.find(SearchObstacles::Subject::kIndex, name) != nullptr)
    return std::string(name);
  if (const std::string* index = obstacles.find(SearchObstacles::Subject::kAlias, name))
    return *index;
  return named == nullptr ? std::string(name) : std::string(named->name);
}

// Redis sends FT._CREATEIFNX only for an index that it has just created. It allows an alias's name
// for that, and its FLUSHDB of any database drops all indexes, so the name may be taken here.
std::string free_index_name(Node& node, SourceSession& session, SearchObstacles& obstacles,
                            std::string_view name) {
  obstacles.remove(SearchObstacles::Subject::kIndex, name);
  const search::NamedIndex* named = node.index_upkeep().open(name);
  if (named == nullptr) return {};
  const bool is_alias = named->name != name;
  if (is_alias) obstacles.add(SearchObstacles::Subject::kAlias, name, std::string(named->name));
  const std::array<std::string_view, 2> remove = {is_alias ? "FT._ALIASDELIFX" : "FT._DROPINDEXIFX",
                                                  name};
  std::string refusal;
  return session.attempt(remove, refusal);
}

std::string follow_dictionary_command(Node& node, SourceSession& session,
                                      resp::Arguments arguments) {
  std::string refusal;
  if (std::string error = session.attempt(arguments, refusal); !error.empty()) return error;
  if (!refusal.empty()) {
    SearchObstacles(node).add(SearchObstacles::Subject::kSource, "dictionaries",
                              "a dictionary has missed a change: " + shown_text(refusal));
  }
  return {};
}

}  // namespace

std::string follow_index_command(Node& node, SourceSession& session, resp::Arguments arguments) {
  using Subject = SearchObstacles::Subject;
  const IndexAction action = index_action_of(arguments);
  if (action == IndexAction::kChangeDictionary)
    return follow_dictionary_command(node, session, arguments);
  SearchObstacles obstacles(node);
  const std::string_view name = arguments[1];
  if (is_word(arguments[0], "FT._CREATEIFNX")) {
    if (std::string error = free_index_name(node, session, obstacles, name); !error.empty())
      return error;
  }
  const std::string index =
      action == IndexAction::kCreate ? std::string(name) : index_meant_by(node, obstacles, name);
  std::vector<std::string_view> words(arguments.begin(), arguments.end());
  // The alias may be left out here, or be left over from an index that the source has flushed.
  if (action == IndexAction::kAlter || action == IndexAction::kDrop ||
      action == IndexAction::kChangeSynonyms) {
    words[1] = index;
  }
  if (action == IndexAction::kSetAlias) words[0] = "FT.ALIASUPDATE";
  std::string refusal;
  if (std::string error = session.attempt(words, refusal); !error.empty()) return error;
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
