#include "server/migration/source/index_commands.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/text.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/shown_text.h"
#include "server/migration/source/search_obstacles.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

namespace {

enum class IndexAction : uint8_t {
  kCreate,
  kAlter,
  kDrop,
  kSetAlias,
  kDeleteAlias,
  kChangeSynonyms,
  kChangeDictionary
};

struct IndexCommandRow {
  std::string_view name;
  size_t fewest_words;
  IndexAction action;
};

// Valkey sends the two plain names.
constexpr IndexCommandRow kIndexCommandRows[] = {
    {"FT._CREATEIFNX", 2, IndexAction::kCreate},
    {"FT.CREATE", 2, IndexAction::kCreate},
    {"FT._ALTERIFNX", 2, IndexAction::kAlter},
    {"FT._DROPINDEXIFX", 2, IndexAction::kDrop},
    {"FT.DROPINDEX", 2, IndexAction::kDrop},
    {"FT._ALIASADDIFNX", 3, IndexAction::kSetAlias},
    {"FT.ALIASUPDATE", 3, IndexAction::kSetAlias},
    {"FT._ALIASDELIFX", 2, IndexAction::kDeleteAlias},
    {"FT.SYNUPDATE", 2, IndexAction::kChangeSynonyms},
    {"FT.DICTADD", 2, IndexAction::kChangeDictionary},
    {"FT.DICTDEL", 2, IndexAction::kChangeDictionary},
};

const IndexCommandRow* find_index_command(resp::Arguments arguments) {
  if (!base::equal_ignoring_case(arguments[0].substr(0, 3), "FT.")) return nullptr;
  for (const IndexCommandRow& row : kIndexCommandRows) {
    if (base::equal_ignoring_case(arguments[0], row.name) && arguments.size() >= row.fewest_words)
      return &row;
  }
  return nullptr;
}

// The index that the source means by this name, which may be an alias.
std::string index_meant_by(Node& node, const SearchObstacles& obstacles, std::string_view name) {
  if (const std::string* index = obstacles.find(SearchObstacles::Subject::kAlias, name))
    return *index;
  const search::NamedIndex* named = node.index_upkeep().open(name);
  return named == nullptr ? std::string(name) : std::string(named->name);
}

}  // namespace

bool is_index_command(resp::Arguments arguments) {
  return find_index_command(arguments) != nullptr;
}

std::string follow_index_command(Node& node, SourceSession& session, resp::Arguments arguments) {
  using Subject = SearchObstacles::Subject;
  const IndexAction action = find_index_command(arguments)->action;
  // Only FT.SPELLCHECK reads a dictionary, and kvorum refuses that command.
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
