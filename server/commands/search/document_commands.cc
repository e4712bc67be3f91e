// FT.ADD, FT.DEL, FT.GET and FT.MGET, which redis-py still sends. They work on ordinary hashes, and
// use only the index's definition.
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/commands/collections.h"
#include "server/commands/hash/change.h"
#include "server/commands/long_reply.h"
#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/string_changes.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/argument_reader.h"
#include "storage/search/covered_keys.h"
#include "storage/search/errors.h"
#include "storage/search/numbers.h"

namespace kvorum::server {
namespace {

// Where FT.ADD puts a document's score.
constexpr std::string_view kAddedScoreField = "__score";

struct AddedDocument {
  double score = 1;
  bool replaces = false, is_partial = false, must_exist = false;
  resp::Arguments pairs;
};

// Null, after an error, if the index is missing or cannot be used. It need not be built.
const search::NamedIndex* open_for_documents(CommandContext& context, std::string_view if_missing) {
  const search::NamedIndex* const named = find_index(context);
  if (named == nullptr) {
    context.reply.error(if_missing);
    return nullptr;
  }
  return check_index_definition(context, *named) ? named : nullptr;
}

bool read_added_document(CommandContext& context, const search::Definition& definition,
                         AddedDocument& document) {
  search::ArgumentReader in(context.arguments.subspan(3));
  const std::optional<double> score = search::parse_real(in.take({}));
  if (!score.has_value()) in.fail("Could not parse document score");
  document.score = score.value_or(1);
  if (document.score < 0 || document.score > 1) in.fail("Score must be between 0 and 1");
  while (in.status().ok() && !in.accept("FIELDS")) {
    if (in.left() == 0) {
      in.fail("No field list found");
    } else if (in.accept("REPLACE")) {
      document.replaces = true;
    } else if (in.accept("PARTIAL")) {
      document.is_partial = true;
    } else if (in.accept("NOCREATE")) {
      document.must_exist = true;
    } else if (in.accept("LANGUAGE")) {
      if (search::find_language(in.take("LANGUAGE")) != definition.language)
        in.fail(search::not_supported("a LANGUAGE other than the index's"));
    } else if (const std::string_view absent = in.accept_any("PAYLOAD IF"); !absent.empty()) {
      in.fail(search::not_supported(absent));
    } else {
      in.fail(base::concat("Unknown keyword `", search::excerpt(in.take({})), "` provided"));
    }
  }
  if (in.left() % 2 != 0) in.fail("Fields must be specified in FIELD VALUE pairs");
  if (!in.status().ok()) return fail_with(context, base::view(in.status().message()));
  document.pairs = context.arguments.last(in.left());
  return true;
}

// As in Redis, the first document with a score gives its index a SCORE_FIELD.
bool give_index_score_field(CommandContext& context, const search::NamedIndex& named) {
  if (named.definition->score_field.has_value() || named.definition->is_on_json()) return true;
  if (role_in_search(context) != SearchRole::kWhole) {  // only this shard would get it
    return fail_with(context,
                     "ERR With several shards, a score other than 1 needs an index that was "
                     "created with SCORE_FIELD __score");
  }
  if (!check_index_rights(context, named.definition, kReadsKey)) return false;
  const std::array<std::string_view, 2> option = {"SCORE_FIELD", kAddedScoreField};
  const std::string name = named.name;
  const std::string stored = search::encode_definition(option) + named.stored;
  if (const auto changed = search::decode_definition(name, stored); !changed.ok())
    return fail_with(context, base::view(changed.status().message()));
  put_system_field(context, storage::kIndexesKey, name, stored);
  return true;
}

// REQUIRES: the key has one of the prefixes.
bool is_covered(CommandContext& context, const search::CoveredKeys& covered,
                const storage::Entry* entry) {
  return entry != nullptr && covered.has({*entry, context.keys.keyspace().hash_seed()});
}

// False: the reply has no more room.
bool reply_indexed_hash(CommandContext& context, const search::Definition& definition,
                        const search::CoveredKeys& covered, std::string_view key, LongReply& room) {
  if (!room.make_room()) return false;
  const storage::Entry* const entry =
      definition.has_prefix_of(key) ? context.keys.lookup_whole(key, Lookup::kRead) : nullptr;
  if (!is_covered(context, covered, entry)) {
    context.reply.null();
    return true;
  }
  const storage::Elements fields =
      elements_of(context, definition.is_on_json() ? nullptr : entry, storage::ValueType::kHash);
  size_t shown = 0;
  base::LongLoop loop;
  for (auto place = fields.begin(); !place.at_end(); place.next(), loop.step())
    shown += definition.hides(place.row().name) ? 0 : 1;
  context.reply.array(2 * shown);
  for (auto place = fields.begin(); !place.at_end(); place.next()) {
    if (!room.make_room()) return false;
    const storage::Row field = place.row();
    if (definition.hides(field.name)) continue;
    context.reply.bulk(field.name);
    field.value.empty() ? context.reply.null() : context.reply.bulk(field.value);
  }
  return true;
}

}  // namespace

// FT.ADD index key score [REPLACE [PARTIAL] [NOCREATE]] [LANGUAGE name] FIELDS field value ...
void ft_add_command(CommandContext& context) {
  const search::NamedIndex* const named = open_for_documents(context, "Unknown index name");
  AddedDocument document;
  if (named == nullptr || !read_added_document(context, *named->definition, document)) return;
  const std::string_view key = context.arguments[2];
  const storage::Entry* entry = context.keys.lookup_whole(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, storage::ValueType::kHash)) return;
  if (entry == nullptr && document.must_exist)
    return context.reply.error("Document does not exist");
  if (entry != nullptr && !document.replaces) return context.reply.error("Document already exists");

  // A partial update also sets an earlier score back to 1.
  const bool has_old_score =
      document.is_partial &&
      !elements_of(context, entry, storage::ValueType::kHash).find(kAddedScoreField).at_end();
  std::vector<std::string_view> scored;
  if (document.score != 1 || has_old_score) {
    if (!context.keys.has_room(document.pairs.size_bytes())) return;
    scored.reserve(document.pairs.size() + 2);
    scored.assign(document.pairs.begin(), document.pairs.end());
    scored.push_back(kAddedScoreField);
    scored.push_back(context.arguments[3]);
    document.pairs = scored;
  }
  if (document.score != 1 && !give_index_score_field(context, *named)) return;
  if (entry != nullptr && !document.is_partial) {
    delete_key(context, key);
    entry = nullptr;
  }
  if (context.keys.refused()) return context.reply.error(kNoRoomToWork);
  set_hash_fields(context, key, entry, document.pairs);
  context.reply.ok();
}

// FT.DEL index key [DD]
void ft_del_command(CommandContext& context) {
  if (context.arguments.size() > 4) return reply_wrong_arity(context);
  const search::NamedIndex* const named = open_for_documents(context, "Unknown Index name");
  if (named == nullptr) return;
  const search::Definition& definition = *named->definition;
  const std::string_view key = context.arguments[2];
  const storage::Entry* const entry = context.keys.lookup_whole(key, Lookup::kWrite);
  const bool exists =
      definition.has_prefix_of(key) && is_covered(context, search::CoveredKeys(definition), entry);
  if (exists) delete_key(context, key);
  context.reply.integer(exists ? 1 : 0);
}

// FT.GET index key, FT.MGET index key [key ...]
void ft_get_command(CommandContext& context) {
  const search::NamedIndex* const named = open_for_documents(context, "Unknown Index name");
  if (named == nullptr) return;
  const resp::Arguments keys = context.arguments.subspan(2);
  if (context.command.name == "ft.mget") context.reply.array(keys.size());
  const search::CoveredKeys covered(*named->definition);
  LongReply room(context);
  for (const std::string_view key : keys) {
    if (!reply_indexed_hash(context, *named->definition, covered, key, room)) return;
  }
}

}  // namespace kvorum::server
