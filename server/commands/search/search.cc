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

// In RESP3 a row is a map. RESP2 has its values one after the other, in the reply's array.
size_t values_in_row(const search::Request& request) {
  return size_t{1} + request.selection.with_scores + request.with_sort_keys + request.with_content;
}

void name_next_value(resp::ReplyWriter& reply, std::string_view name) {
  if (reply.protocol() == resp::Protocol::kResp3) reply.simple_string(name);
}

void write_score(resp::ReplyWriter& reply, const search::Request& request, double score) {
  if (!request.selection.with_scores) return;
  name_next_value(reply, "score");
  reply.real(score);
}

// A shard writes what comes before a row's score and what follows it, as two texts.
constexpr search::aggregate::Slot kBeforeScore = 0, kAfterScore = 1;
constexpr search::aggregate::RankSlots kRankOfRow(2);

// The matches among this node's keys.
class SearchJob final : public QueryJob {
 public:
  SearchJob(CommandContext& context, search::NamedIndex& named, search::Request request)
      : QueryJob(context, *named.index, request.timeout_ms),
        keys_(context.keys),
        touches_(!context.session.settings.no_touch),
        request_(std::move(request)),
        search_(start_search(request_, role_ == SearchRole::kPart
                                           ? search::part_selection_for(request_)
                                           : request_.selection)),
        contents_(request_, basis()) {}

  int dialect() const { return request_.dialect; }

 private:
  bool make_rows() override {
    search::Pull pull = search::Pull::kItem;
    while ((pull = search_.advance()) == search::Pull::kItem)
      role_ == SearchRole::kPart ? send_match(search_.match()) : write_match(search_.match());
    return pull == search::Pull::kEnd;
  }
  uint64_t total() const override { return search_.total(); }

  void write_match(const search::Match& match);
  void send_match(const search::Match& match);
  void write_before_score(resp::ReplyWriter& reply, const search::Match& match) const;
  void write_after_score(resp::ReplyWriter& reply, const search::Match& match);
  void write_sort_key(resp::ReplyWriter& reply) const;

  KeyAccess& keys_;
  const bool touches_;
  const search::Request request_;
  search::Search& search_;
  SearchContents contents_;
};

void SearchJob::write_match(const search::Match& match) {
  resp::ReplyWriter reply = row_writer();
  write_before_score(reply, match);
  write_score(reply, request_, match.score);
  write_after_score(reply, match);
  row_written(values_in_row(request_));
}

void SearchJob::send_match(const search::Match& match) {
  std::string bytes;
  resp::ReplyWriter writer(bytes, protocol());
  write_before_score(writer, match);
  const size_t before = bytes.size();
  write_after_score(writer, match);
  if (!budget_.may_allocate(bytes.size())) return;
  const std::string_view both = bytes;
  search::aggregate::Row row = {search::Value::of_text(both.substr(0, before)),
                                search::Value::of_text(both.substr(before))};
  search::aggregate::append_rank(search_, row);
  send_row(row);
}

void SearchJob::write_before_score(resp::ReplyWriter& reply, const search::Match& match) const {
  if (reply.protocol() == resp::Protocol::kResp3) reply.map(values_in_row(request_) + 1);
  name_next_value(reply, "id");
  reply.bulk(match.value.entry.key());
}

void SearchJob::write_after_score(resp::ReplyWriter& reply, const search::Match& match) {
  if (request_.with_sort_keys) {
    name_next_value(reply, "sortkey");
    write_sort_key(reply);
  }
  if (request_.with_content) {
    name_next_value(reply, "extra_attributes");
    contents_.reply(reply, match);
    keys_.count_read(storage::kIndexedDatabase, match.value.entry, touches_);
  }
  name_next_value(reply, "values");
  if (reply.protocol() == resp::Protocol::kResp3) reply.array(0);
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

class MergedSearchJob final : public QueryJob {
 public:
  MergedSearchJob(CommandContext& context, search::NamedIndex& named, search::Request request)
      : QueryJob(context, *named.index, request.timeout_ms), request_(std::move(request)) {
    search::add_merge(request_, kRankOfRow, parts(), pipeline_);
  }

  int dialect() const { return request_.dialect; }

 private:
  void write_row() override {
    const search::aggregate::Row& row = pipeline_.row();
    resp::ReplyWriter reply = row_writer();
    write_text_in(row[kBeforeScore]);
    write_score(reply, request_, number_in(row[kRankOfRow.score]).value_or(0));
    write_text_in(row[kAfterScore]);
    row_written(values_in_row(request_));
  }
  void write_text_in(const search::Value& value) {
    if (value.kind() == search::Value::Kind::kText) return write_encoded(value.text());
    budget_.fail(malformed_page());
  }

  const search::Request request_;
};

}  // namespace

// FT.SEARCH index query [option ...]
void ft_search_command(CommandContext& context) {
  auto query = parse_for_index<search::Request>(context, search::parse_request);
  if (!query.has_value()) return;
  role_in_search(context) == SearchRole::kMerge
      ? start_query<MergedSearchJob>(context, *std::move(query))
      : start_query<SearchJob>(context, *std::move(query));
}

}  // namespace kvorum::server
