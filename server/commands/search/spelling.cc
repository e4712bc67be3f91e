// FT.SPELLCHECK, and the commands for its dictionaries, which change only
// storage::kDictionariesKey.
#include <algorithm>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "server/commands/long_reply.h"
#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/index_rights.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/errors.h"
#include "storage/search/spell_check.h"

namespace kvorum::server {
namespace {

search::WordLists all_dictionaries(CommandContext& context) {
  return {context.keys.keyspace(), storage::kDictionariesKey};
}

// A dictionary is not a key, but ACL key patterns apply to its name.
bool check_dictionary_rights(CommandContext& context, std::string_view name, KeyUse use) {
  if (may_use_dictionary(context.session, context.command, context.arguments[1], name, use))
    return true;
  std::ignore = deny(context.node, context.session, context.command,
                     {Denial::Reason::kKey, std::string(search::excerpt(name))});
  return fail_with(context, base::concat("NOPERM No permissions to access the dictionary '",
                                         search::excerpt(name), "'"));
}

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

class SpellingJob final : public QueryJob {
 public:
  SpellingJob(CommandContext& context, search::Index& index, search::SpellingRequest request)
      : QueryJob(context, request.unknown.timeout_ms),
        request_(std::move(request)),
        check_(request_, index, all_dictionaries(context), context.keys.keyspace().hash_seed(),
               budget_, take_over_patterns(context.session)) {}

  bool release() override { return check_.release(); }

 private:
  using Corrections = std::span<const search::SpellCheck::Correction>;

  bool proceed() override {
    return check_.proceed([this](std::string_view word, Corrections all) { write_row(word, all); });
  }
  void write_row(std::string_view word, Corrections corrections);
  void reply(CommandContext& context) override;

  const search::SpellingRequest request_;
  search::SpellCheck check_;
};

void SpellingJob::write_row(std::string_view word, Corrections corrections) {
  resp::ReplyWriter reply = row_writer();
  const bool in_maps = reply.protocol() == resp::Protocol::kResp3;
  if (!in_maps) {
    reply.array(3);
    reply.simple_string("TERM");
  }
  reply.bulk(word);
  reply.array(corrections.size());
  for (const auto& [correction, score] : corrections) {
    reply.map(1);
    in_maps ? reply.bulk(correction) : reply.real(score);
    in_maps ? reply.real(score) : reply.bulk(correction);
  }
  row_written(1);
}

void SpellingJob::reply(CommandContext& context) {
  if (context.reply.protocol() == resp::Protocol::kResp3) {
    context.reply.map(1);
    context.reply.simple_string("results");
    context.reply.map(row_count());
  } else {
    context.reply.array(row_count());
  }
  reply_bare_rows(context);
}

}  // namespace

// FT.SPELLCHECK index query [DISTANCE edits] [TERMS INCLUDE | EXCLUDE dictionary ...] [option ...]
void ft_spellcheck_command(CommandContext& context) {
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr || !leave_out_expired(context, *named)) return;
  auto request = search::parse_spelling(context.arguments.subspan(2), *named->index,
                                        defaults_for(context, *named));
  if (!request.ok()) return context.reply.error(base::view(request.status().message()));
  for (const auto* names : {&request->included, &request->excluded}) {
    for (const std::string& name : *names) {
      if (!check_dictionary_rights(context, name, kReadsKey)) return;
    }
  }
  QueryJob::run(context,
                context.node.index_upkeep().long_searches().share(
                    std::make_unique<SpellingJob>(context, *named->index, *std::move(request))));
}

// FT.DICTADD dictionary word ...
void ft_dictadd_command(CommandContext& context) {
  if (context.node.region_status().active) return context.reply.error(kNoIndexesInRegions);
  if (context.node.shard_status().checks_slots) return context.reply.error(kNoIndexesInShards);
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
