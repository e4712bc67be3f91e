#include "server/engine/search/index_action.h"

#include <cstddef>
#include <ranges>
#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::server {
namespace {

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

}  // namespace

IndexAction index_action_of(resp::Arguments arguments) {
  if (!base::equal_ignoring_case(arguments[0].substr(0, 3), "FT.")) return IndexAction::kNone;
  for (const IndexCommandRow& row : kIndexCommandRows) {
    if (base::equal_ignoring_case(arguments[0], row.name) && arguments.size() >= row.fewest_words)
      return row.action;
  }
  return IndexAction::kNone;
}

void for_each_dictionary_command(std::string_view dictionary, std::span<const std::string> words,
                                 absl::FunctionRef<void(resp::Arguments)> visit) {
  constexpr size_t kWordsOfCommand = 256;
  base::LongLoop loop;
  for (const auto part : words | std::views::chunk(kWordsOfCommand)) {
    std::vector<std::string_view> command = {"FT.DICTADD", dictionary};
    command.append_range(part);
    visit(command);
    loop.step(16 * kWordsOfCommand);
  }
}

}  // namespace kvorum::server
