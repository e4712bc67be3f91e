// FT.SEARCH, and the shapes of its reply.
#include <variant>

#include "server/commands/long_reply.h"
#include "server/commands/search/access.h"
#include "server/commands/search/contents.h"
#include "server/commands/search/handlers.h"
#include "server/engine/node.h"
#include "storage/search/errors.h"
#include "storage/search/results.h"

namespace kvorum::server {
namespace {

search::QueryBudget::Check limits_of_query(CommandContext& context, uint64_t timeout_ms) {
  return [&context, timeout_ms, begin_us = context.node.host().stopwatch_us()](size_t bytes) {
    if (!context.keys.has_room(bytes))
      return absl::ResourceExhaustedError(std::string(kNoRoomToWork));
    const auto spent_ms =
        static_cast<uint64_t>(context.node.host().stopwatch_us() - begin_us) / 1000;
    const bool in_time = timeout_ms == 0 || spent_ms < timeout_ms;
    return in_time ? absl::OkStatus() : absl::DeadlineExceededError("Timeout limit was reached");
  };
}

void reply_sort_key(resp::ReplyWriter& reply, const search::Result& result) {
  if (const auto* number = std::get_if<double>(&result.sort_key))
    return reply.bulk(base::concat("#", text_of_indexed_number(*number)));
  const auto* text = std::get_if<std::string>(&result.sort_key);
  text == nullptr ? reply.null() : reply.bulk(base::concat("$", *text));
}

// In RESP3 a result is a map. RESP2 has its values one after the other, in the reply's array.
void reply_page(CommandContext& context, const search::Definition& definition,
                const search::Request& request, const search::Results& results,
                search::QueryBudget& budget) {
  resp::ReplyWriter& reply = context.reply;
  const bool in_maps = reply.protocol() == resp::Protocol::kResp3;
  const auto name = [&](std::string_view text) {
    if (in_maps) reply.simple_string(text);
  };
  const size_t parts =
      size_t{1} + request.with_scores + request.with_sort_keys + request.with_content;
  reply.array(in_maps ? results.page.size() : 1 + parts * results.page.size());
  if (!in_maps) reply.integer(static_cast<int64_t>(results.total));
  SearchContents contents(context, definition, request, budget);
  LongReply room(context);
  for (const search::Result& result : results.page) {
    if (!room.make_room() || !budget.spend()) return;
    if (in_maps) reply.map(parts + 1);
    name("id");
    reply.bulk(result.document->key());
    if (request.with_scores) {
      name("score");
      reply.real(result.score);
    }
    if (request.with_sort_keys) {
      name("sortkey");
      reply_sort_key(reply, result);
    }
    if (request.with_content) {
      name("extra_attributes");
      // A key that is returned counts as used, for eviction.
      const storage::Entry* entry =
          context.keys.lookup_whole(result.document->key(), Lookup::kRead);
      entry == nullptr ? reply.null() : contents.reply(*entry);
    }
    name("values");
    if (in_maps) reply.array(0);
  }
}

void reply_results(CommandContext& context, const search::Definition& definition,
                   const search::Request& request, const search::Results& results,
                   search::QueryBudget& budget) {
  resp::ReplyWriter& reply = context.reply;
  if (reply.protocol() == resp::Protocol::kResp2)
    return reply_page(context, definition, request, results, budget);
  reply.map(5);
  reply.simple_string("attributes");
  reply.array(0);
  reply.simple_string("format");
  reply.simple_string("STRING");
  reply.simple_string("results");
  reply_page(context, definition, request, results, budget);
  reply.simple_string("total_results");
  reply.integer(static_cast<int64_t>(results.total));
  reply.simple_string("warning");
  reply.array(0);
}

search::IndexedValue visible_value(CommandContext& context, std::string_view key) {
  const storage::Keyspace& keyspace = context.keys.keyspace();
  const storage::Entry* entry = keyspace.find(context.session.database, key);
  CHECK(entry != nullptr) << "a stale index";
  const storage::Entry* visible =
      entry->fields_expire() ? context.keys.lookup_whole(key, Lookup::kPeek) : nullptr;
  return {visible != nullptr ? *visible : *entry, keyspace.hash_seed()};
}

}  // namespace

// FT.SEARCH index query [option ...]
void ft_search_command(CommandContext& context) {
  resp::ReplyWriter& reply = context.reply;
  search::NamedIndex* const named = find_index(context);
  if (named == nullptr)  // LangGraph looks for these words in lower case
    return reply.error(base::concat(search::excerpt(context.arguments[1]), ": no such index"));
  if (!check_index_rights(context, named->definition, kReadsKey) ||
      !check_index_stage(context, *named, search::NamedIndex::Stage::kReady)) {
    return;
  }
  const search::Definition& definition = *named->definition;
  const auto request = search::parse_request(context.arguments.subspan(2), definition);
  if (!request.ok()) return reply.error(base::view(request.status().message()));
  ++named->uses;
  named->used_dialects |= 1U << request->dialect;
  if (!leave_out_expired(context, *named)) return;
  search::QueryBudget budget(limits_of_query(context, request->timeout_ms));
  const auto find_value = [&](std::string_view key) { return visible_value(context, key); };
  const auto results = find_results(*request, *named->index, find_value, budget);
  const size_t reply_begin = context.session.output.buffer().size();
  if (results.ok()) reply_results(context, definition, *request, *results, budget);
  if (budget.status().ok()) return;
  context.session.output.drop_from(reply_begin);
  reply.error(base::view(budget.status().message()));
}

}  // namespace kvorum::server
