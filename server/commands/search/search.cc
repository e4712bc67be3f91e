// FT.SEARCH, and the shapes of its rows.
#include "storage/search/search.h"

#include <cmath>
#include <utility>

#include "server/commands/search/contents.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/commands/search/query_start.h"
#include "server/engine/node.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/numbers.h"

namespace kvorum::server {
namespace {

class SearchJob final : public QueryJob {
 public:
  SearchJob(CommandContext& context, search::NamedIndex& named, search::Request request)
      : QueryJob(context, request.timeout_ms),
        keys_(context.keys),
        touches_(!context.session.settings.no_touch),
        request_(std::move(request)),
        search_(request_, request_.selection, *named.index, context.keys.keyspace(), budget_,
                take_over_patterns(context.session), profile()),
        contents_(*named.index, request_, budget_) {}

  int dialect() const { return request_.dialect; }
  void use_value(const storage::Entry& entry) { search_.use_value(entry); }
  bool release() override { return search_.release(); }

 private:
  bool proceed() override {
    search::Pull pull = search::Pull::kItem;
    while ((pull = search_.advance()) == search::Pull::kItem) write_row();
    return pull == search::Pull::kEnd;
  }
  void reply(CommandContext& context) override { reply_rows(context, search_.total()); }
  void write_row();
  void write_sort_key(resp::ReplyWriter& reply) const;

  KeyAccess& keys_;
  const bool touches_;
  const search::Request request_;
  search::Search search_;
  SearchContents contents_;
};

// In RESP3 a row is a map. RESP2 has its values one after the other, in the reply's array.
void SearchJob::write_row() {
  resp::ReplyWriter reply = row_writer();
  const bool in_maps = reply.protocol() == resp::Protocol::kResp3;
  const auto name = [&](std::string_view text) {
    if (in_maps) reply.simple_string(text);
  };
  const size_t parts =
      size_t{1} + request_.selection.with_scores + request_.with_sort_keys + request_.with_content;
  const search::Match match = search_.match();
  if (in_maps) reply.map(parts + 1);
  name("id");
  reply.bulk(match.value.entry.key());
  if (request_.selection.with_scores) {
    name("score");
    reply.real(match.score);
  }
  if (request_.with_sort_keys) {
    name("sortkey");
    write_sort_key(reply);
  }
  if (request_.with_content) {
    name("extra_attributes");
    contents_.reply(reply, match);
    keys_.count_read(storage::kIndexedDatabase, match.value.entry, touches_);
  }
  name("values");
  if (in_maps) reply.array(0);
  row_written(parts);
}

void SearchJob::write_sort_key(resp::ReplyWriter& reply) const {
  const search::Result& result = search_.result();
  const std::optional<size_t> distance = request_.selection.sort_distance;
  if (distance.has_value() && !std::isnan(result.more->distances[*distance]))
    return reply.bulk(
        base::concat("#", search::text_of_computed(result.more->distances[*distance])));
  if (!std::isnan(result.sort_number))
    return reply.bulk(base::concat("#", search::text_of_stored(result.sort_number)));
  const bool has_text = result.more != nullptr && result.more->sort_text.has_value();
  has_text ? reply.bulk(base::concat("$", *result.more->sort_text)) : reply.null();
}

}  // namespace

// FT.SEARCH index query [option ...]
void ft_search_command(CommandContext& context) {
  if (auto query = parse_for_index<search::Request>(context, search::parse_request))
    start_query<SearchJob>(context, *std::move(query));
}

}  // namespace kvorum::server
