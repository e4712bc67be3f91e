// The commands for the dictionaries of FT.SPELLCHECK. They change only storage::kDictionariesKey.
#include "storage/search/dictionaries.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "server/commands/long_reply.h"
#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/limits.h"

namespace kvorum::server {
namespace {

// In Redis a word ends at a zero byte, so no word has one.
bool is_storable_word(std::string_view word) {
  return word.size() <= search::kMaxListedWordBytes && !word.contains('\0');
}

// The sorted-set members for the command's words, without duplicates. `present` selects the words
// that the dictionary has, or those that it lacks.
std::vector<std::string> members_for_words(CommandContext& context, bool present) {
  std::vector<std::string> members;
  const search::Dictionary dictionary(all_dictionaries(context), context.arguments[1]);
  absl::flat_hash_set<std::string_view> seen;
  base::LongLoop loop;
  for (const std::string_view word : context.arguments.subspan(2)) {
    loop.step(16);
    if (word.empty() || !is_storable_word(word) || dictionary.has(word) != present) continue;
    if (seen.insert(word).second) members.push_back(dictionary.member_for(word));
  }
  return members;
}

// Checks the memory for the result of members_for_words().
bool has_room_for_words(CommandContext& context) {
  const size_t for_each = 128 + std::min(context.arguments[1].size(), search::kMaxListedWordBytes);
  size_t bytes = 0;
  for (const std::string_view word : context.arguments) bytes += for_each + 2 * word.size();
  return context.keys.has_room(bytes);
}

}  // namespace

// FT.DICTADD dictionary word ...
void ft_dictadd_command(CommandContext& context) {
  if (context.node.region_status().active) return context.reply.error(kNoIndexesInRegions);
  if (!check_dictionary_rights(context, context.arguments[1], kReadsAndWritesKey) ||
      !check_format_version(context, "FT.DICTADD")) {
    return;
  }
  if (!std::ranges::all_of(context.arguments.subspan(1), is_storable_word)) {
    return context.reply.error(base::concat("ERR a dictionary's name and words are limited to ",
                                            search::kMaxListedWordBytes,
                                            " bytes, and cannot have a zero byte"));
  }
  const auto fits = [&](size_t words) {
    return words <= search::kMaxDictionaryWords ||
           fail_with(context, base::concat("ERR all dictionaries together are limited to ",
                                           search::kMaxDictionaryWords, " words"));
  };
  if (!fits(context.arguments.size() - 2) || !has_room_for_words(context)) return;
  const std::vector<std::string> members = members_for_words(context, /*present=*/false);
  if (!fits(all_dictionaries(context).range_of({}).count + members.size())) return;
  put_system_members(context, storage::kDictionariesKey, members);
  context.reply.integer(std::ssize(members));
}

// FT.DICTDEL dictionary word ...
void ft_dictdel_command(CommandContext& context) {
  if (!check_dictionary_rights(context, context.arguments[1], kReadsAndWritesKey) ||
      !has_room_for_words(context)) {
    return;
  }
  const std::vector<std::string> members = members_for_words(context, /*present=*/true);
  take_system_members(context.keys, storage::kDictionariesKey, members);
  context.reply.integer(std::ssize(members));
}

// FT.DICTDUMP dictionary
void ft_dictdump_command(CommandContext& context) {
  const std::string_view name = context.arguments[1];
  if (!check_dictionary_rights(context, name, kReadsKey)) return;
  const search::Dictionary dictionary(all_dictionaries(context), name);
  context.reply.set(dictionary.size());
  LongReply room(context);
  dictionary.visit_from({}, [&](std::string_view, std::string_view written) {
    if (!room.make_room()) return false;
    context.reply.bulk(written);
    return true;
  });
}

}  // namespace kvorum::server
