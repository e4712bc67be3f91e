// The rows of the search commands; command.h says what each column is.
#include "server/commands/search/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace searches {
namespace {

using namespace command_flag;

// Metadata: definitions, aliases, synonyms and dictionaries.
constexpr uint64_t kAddsMetadata = kWrite | kDenyOom | kKeyspaceWide;
constexpr uint64_t kDropsIndex = kWrite | kKeyspaceWide | kReadsIndex;
constexpr uint64_t kShowsIndex = kReadOnly | kKeyspaceWide | kMeetsAnyKey;
constexpr uint64_t kRemovesMetadata = kWrite | kKeyspaceWide;

constexpr std::string_view kCreateSyntax =
    "index on(HASH|JSON)=ON? prefixes{count<integer> prefix*}=PREFIX? option?* field=SCHEMA*";

constexpr std::string_view kAlterSyntax = "index SCHEMA ADD field*";

// Not in the category search, which applications get.
constexpr Command kSearchConfigTable[] = {
    {"ft.config|get", 3, Kind::kSetting | kAdmin | kAnyTime | kShowsOptions, kNoKeys,
     ft_config_get_command, "search", "8.0.0", "option",
     "An option of search, or all, with the values", "", "admin"},
    {"ft.config|set", 4, Kind::kNode | kAdmin | kAnyTime | kAsConfigSet, kNoKeys,
     ft_config_set_command, "search", "8.0.0", "option value", "Change an option of search", "",
     "admin"},
};

constexpr Command kCursorTable[] = {
    {"ft.cursor|del", 4, kReadOnly | kOfCursor, kNoKeys, ft_cursor_del_command, "search", "8.0.0",
     "index cursor<integer>", "Close a cursor"},
    {"ft.cursor|read", -4, kReadOnly | kOfCursor, kNoKeys, ft_cursor_read_command, "search",
     "8.0.0", "index cursor<integer> count<integer>=COUNT?", "The next rows of a cursor"},
};

constexpr Command kSearchTable[] = {
    {"ft._aliasaddifnx", 3, kAddsMetadata, kNoKeys, everywhere<ft_aliasadd_command>, "search",
     "8.0.0", "alias index", "FT.ALIASADD, unless the alias exists"},
    {"ft._aliasdelifx", 2, kRemovesMetadata, kNoKeys, everywhere<ft_aliasdel_command>, "search",
     "8.0.0", "alias", "FT.ALIASDEL, if the alias exists"},
    {"ft._alterifnx", -5, kAddsMetadata, kNoKeys, everywhere<ft_alter_command>, "search", "8.0.0",
     kAlterSyntax, "FT.ALTER, unless a field exists"},
    {"ft._createifnx", -5, kAddsMetadata, kNoKeys, everywhere<ft_create_command>, "search", "8.0.0",
     kCreateSyntax, "FT.CREATE, unless the index exists"},
    {"ft._dropindexifx", -2, kDropsIndex, kNoKeys, everywhere<ft_dropindex_command>, "search",
     "8.0.0", "index DD?", "FT.DROPINDEX, if the index exists", "", "search dangerous"},
    {"ft._list", -1, kReadOnly | kKeyspaceWide, kNoKeys, ft_list_command, "search", "8.0.0", "",
     "The names of all indexes"},
    {"ft.add", -4, kWrite | kDenyOom | kKeyspaceWide | kWholeHash, keys_at(2, 2, 1, "RW update"),
     ft_add_command, "search", "8.0.0",
     "index key score<double> REPLACE? PARTIAL? NOCREATE? language=LANGUAGE? FIELDS "
     "field_value{field value}*",
     "Write a hash for an index"},
    {"ft.aggregate", -3, kShowsIndex | kReadsIndex | kOpensCursor, kNoKeys, ft_aggregate_command,
     "search", "8.0.0", "index query step?*", "Group, compute and sort the matches of a query"},
    {"ft.aliasadd", 3, kAddsMetadata, kNoKeys, everywhere<ft_aliasadd_command>, "search", "8.0.0",
     "alias index", "Give an index a further name"},
    {"ft.aliasdel", 2, kRemovesMetadata, kNoKeys, everywhere<ft_aliasdel_command>, "search",
     "8.0.0", "alias", "Remove an alias"},
    {"ft.aliaslist", 2, kReadOnly | kKeyspaceWide, kNoKeys, ft_aliaslist_command, "search",
     "8.10.0", "index", "The aliases of an index"},
    {"ft.aliasupdate", 3, kAddsMetadata, kNoKeys, everywhere<ft_aliasadd_command>, "search",
     "8.0.0", "alias index", "Add an alias, or move it to another index"},
    {"ft.alter", -5, kAddsMetadata, kNoKeys, everywhere<ft_alter_command>, "search", "8.0.0",
     kAlterSyntax, "Add fields to an index"},
    container("ft.config", "search", "8.0.0", "Read and change the options of search",
              kSearchConfigTable),
    {"ft.create", -5, kAddsMetadata, kNoKeys, everywhere<ft_create_command>, "search", "8.0.0",
     kCreateSyntax, "Create an index of hashes or documents"},
    container("ft.cursor", "search", "8.0.0", "Read the rows of FT.AGGREGATE in parts",
              kCursorTable),
    {"ft.del", -3, kWrite | kKeyspaceWide | kWholeHash, keys_at(2, 2, 1, "RM delete"),
     ft_del_command, "search", "8.0.0", "index key DD?", "Delete a key of an index"},
    {"ft.dictadd", -3, kAddsMetadata, kNoKeys, everywhere<ft_dictadd_command>, "search", "8.0.0",
     "dictionary word*", "Add words to a dictionary of FT.SPELLCHECK"},
    {"ft.dictdel", -3, kRemovesMetadata, kNoKeys, everywhere<ft_dictdel_command>, "search", "8.0.0",
     "dictionary word*", "Remove words from a dictionary"},
    {"ft.dictdump", 2, kReadOnly | kKeyspaceWide, kNoKeys, ft_dictdump_command, "search", "8.0.0",
     "dictionary", "All words of a dictionary"},
    {"ft.drop", -2, kDropsIndex, kNoKeys, everywhere<ft_dropindex_command>, "search", "8.0.0",
     "index KEEPDOCS?", "Delete an index, and without KEEPDOCS its keys", "", "search dangerous"},
    {"ft.dropindex", -2, kDropsIndex, kNoKeys, everywhere<ft_dropindex_command>, "search", "8.0.0",
     "index DD?", "Delete an index, and with DD its keys", "", "search dangerous"},
    {"ft.explain", -3, kReadOnly | kKeyspaceWide, kNoKeys, ft_explain_command, "search", "8.0.0",
     "index query option?*", "How a query is understood"},
    {"ft.explaincli", -3, kReadOnly | kKeyspaceWide, kNoKeys, ft_explain_command, "search", "8.0.0",
     "index query option?*", "FT.EXPLAIN as a list of lines"},
    {"ft.get", 3, kReadOnly | kKeyspaceWide | kWholeHash, keys_at(2, 2, 1, "RO access"),
     ft_get_command, "search", "8.0.0", "index key", "The fields of a hash in an index"},
    {"ft.hybrid", -7, kShowsIndex | kReadsIndex, kNoKeys, ft_hybrid_command, "search", "8.4.0",
     "index query=SEARCH VSIM field vector option?*",
     "Combine a text search and a vector search in one ranking"},
    {"ft.info", 2, kShowsIndex | kCountsIndex, kNoKeys, ft_info_command, "search", "8.0.0", "index",
     "The definition, size and progress of an index"},
    {"ft.mget", -3, kReadOnly | kKeyspaceWide | kWholeHash, keys_at(2, -1, 1, "RO access"),
     ft_get_command, "search", "8.0.0", "index key*", "The fields of several hashes in an index"},
    {"ft.profile", -5, kShowsIndex | kReadsIndex, kNoKeys, ft_profile_command, "search", "8.0.0",
     "index command(SEARCH|AGGREGATE|HYBRID) LIMITED? query=QUERY option?*",
     "Run a query, and show what takes its time"},
    {"ft.search", -3, kShowsIndex | kReadsIndex, kNoKeys, ft_search_command, "search", "8.0.0",
     "index query option?*", "The keys of an index that match a query"},
    {"ft.spellcheck", -3, kShowsIndex | kReadsIndex, kNoKeys, ft_spellcheck_command, "search",
     "8.0.0", "index query distance<integer>=DISTANCE? option?*",
     "Corrections for the words of a query that no key has"},
    {"ft.syndump", 2, kReadOnly | kKeyspaceWide, kNoKeys, ft_syndump_command, "search", "8.0.0",
     "index", "The synonyms of an index, with their groups"},
    {"ft.synupdate", -4, kAddsMetadata, kNoKeys, everywhere<ft_synupdate_command>, "search",
     "8.0.0", "index group SKIPINITIALSCAN? word*", "Add words to a group of synonyms"},
    {"ft.tagvals", 3, kShowsIndex | kReadsIndex, kNoKeys, ft_tagvals_command, "search", "8.0.0",
     "index field", "All tags of a field", "", "search dangerous"},
};

}  // namespace
}  // namespace searches

std::span<const Command> search_commands() { return searches::kSearchTable; }

}  // namespace kvorum::server
