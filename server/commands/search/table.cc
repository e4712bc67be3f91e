// The rows of the search commands; command.h says what each column is.
#include "server/commands/search/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace searches {
namespace {

using namespace command_flag;

constexpr uint64_t kCreatesIndex = kWrite | kDenyOom | kKeyspaceWide;
constexpr uint64_t kDropsIndex = kWrite | kKeyspaceWide | kReadsIndex;
constexpr uint64_t kShowsIndex = kReadOnly | kKeyspaceWide | kMeetsAnyKey;

constexpr std::string_view kCreateSyntax =
    "index on(HASH|JSON)=ON? prefixes{count<integer> prefix*}=PREFIX? option?* field=SCHEMA*";

constexpr Command kSearchTable[] = {
    {"ft._createifnx", -5, kCreatesIndex, kNoKeys, ft_create_command, "search", "8.0.0",
     kCreateSyntax, "FT.CREATE, unless the index exists"},
    {"ft._dropindexifx", -2, kDropsIndex, kNoKeys, ft_dropindex_command, "search", "8.0.0",
     "index DD?", "FT.DROPINDEX, if the index exists", "", "search dangerous"},
    {"ft._list", -1, kReadOnly | kKeyspaceWide, kNoKeys, ft_list_command, "search", "8.0.0", "",
     "The names of all indexes"},
    {"ft.create", -5, kCreatesIndex, kNoKeys, ft_create_command, "search", "8.0.0", kCreateSyntax,
     "Create an index of hashes or documents"},
    {"ft.dropindex", -2, kDropsIndex, kNoKeys, ft_dropindex_command, "search", "8.0.0", "index DD?",
     "Delete an index, and with DD its keys", "", "search dangerous"},
    {"ft.info", 2, kShowsIndex | kCountsIndex, kNoKeys, ft_info_command, "search", "8.0.0", "index",
     "The definition, size and progress of an index"},
    {"ft.search", -3, kShowsIndex | kReadsIndex, kNoKeys, ft_search_command, "search", "8.0.0",
     "index query option?*", "The keys of an index that match a query"},
};

}  // namespace
}  // namespace searches

std::span<const Command> search_commands() { return searches::kSearchTable; }

}  // namespace kvorum::server
