// FT.AGGREGATE, and its cursors. A cursor is the paused job, so all its rows are of one moment.
#include <memory>
#include <utility>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/commands/search/query_start.h"
#include "server/engine/arguments.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/stats/call_report.h"
#include "storage/search/aggregate/pipeline.h"
#include "storage/search/errors.h"
#include "storage/search/search.h"

namespace kvorum::server {
namespace {

// Asks the client's node to confirm the reply that is being written. Null if that node is this one,
// or runs a build that cannot.
std::shared_ptr<const ReplyFate> follow_relayed_page(ProxyState& proxy) {
  if (!proxy.sends_receipts) return nullptr;
  proxy.call_report->add_note(CallReport::Note::kWantsReceipt);
  return proxy.receipts.follow(proxy.call_report->sequence());
}

class AggregateJob final : public QueryJob, public std::enable_shared_from_this<AggregateJob> {
 public:
  AggregateJob(CommandContext& context, search::NamedIndex& named, search::AggregatePlan plan)
      : QueryJob(context, *named.index, plan.request.timeout_ms),
        long_searches_(context.node.index_upkeep().long_searches()),
        plan_(std::move(plan)),
        wanted_rows_(plan_.with_cursor ? plan_.cursor_count : UINT64_MAX) {
    if (role_ == SearchRole::kPart) {
      add_part(plan_, start_search(plan_.request, part_selection_for(plan_)), pipeline_);
      return;
    }
    role_ == SearchRole::kMerge
        ? add_merge(plan_, parts(), pipeline_)
        : pipeline_.add_plan(plan_, start_search(plan_.request, selection_for(plan_)));
    if (plan_.with_cursor) open_cursor(named.name);
  }

  int dialect() const { return plan_.request.dialect; }
  bool merges() const { return role_ == SearchRole::kMerge; }
  // 0: as many as the last time.
  void want_rows(uint64_t count) {
    if (count != 0) wanted_rows_ = count;
    is_idle_ = false;
    begin_next_reply();
  }
  bool release() override {
    close_cursor_if_read();
    return QueryJob::release();
  }

 private:
  bool make_rows() override;
  void reply(CommandContext& context) override;
  void write_row() override;
  // It counts as open from now on, but can be read only after its first reply.
  void open_cursor(std::string_view index) {
    constexpr uint64_t kMostNumber = uint64_t{1} << 52;  // exact as a double, as in JavaScript
    do {
      cursor_ = task_.host.random() % kMostNumber;
      if (merges()) cursor_ = cursor_at_shard(cursor_, task_.log.disk().identity().incarnation);
    } while (cursor_ == 0 || long_searches_.cursors().contains(cursor_));
    long_searches_.cursors()[cursor_].index = index;
    budget_.check_limits(0);  // many small cursors add up
  }
  // A job that ends while it is being read takes its cursor along: rows would be missing.
  void close_cursor_if_read() {
    if (!is_idle_) long_searches_.cursors().erase(std::exchange(cursor_, 0));
  }

  LongSearches& long_searches_;
  const search::AggregatePlan plan_;
  uint64_t wanted_rows_;
  uint64_t cursor_ = 0;
  bool has_replied_ = false, has_ended_ = false, is_idle_ = false;
};

bool AggregateJob::make_rows() {
  if (role_ == SearchRole::kPart) return QueryJob::make_rows();
  while (row_count() < wanted_rows_ && !has_ended_) {
    const search::Pull pull = pipeline_.advance();
    if (pull == search::Pull::kPause) return false;
    has_ended_ = pull == search::Pull::kEnd;
    if (!has_ended_) write_row();
  }
  return true;
}

void AggregateJob::write_row() {
  resp::ReplyWriter reply = row_writer();
  const bool in_maps = reply.protocol() == resp::Protocol::kResp3;
  if (in_maps) {
    reply.map(2);
    reply.simple_string("extra_attributes");
  }
  write_properties(reply, plan_.steps);
  if (in_maps) {
    reply.simple_string("values");
    reply.array(0);
  }
  row_written(1);
}

void AggregateJob::reply(CommandContext& context) {
  if (plan_.with_cursor) context.reply.array(2);
  reply_rows(context, std::exchange(has_replied_, true) ? row_count() : pipeline_.total());
  if (!plan_.with_cursor) return;
  context.reply.integer(has_ended_ ? 0 : static_cast<int64_t>(cursor_));
  const auto cursor = long_searches_.cursors().find(cursor_);
  is_idle_ = !has_ended_ && cursor != long_searches_.cursors().end();  // or FT.CURSOR DEL has come
  if (!is_idle_) return;
  cursor->second.job = shared_from_this();
  cursor->second.lost_reply = context.session.output.watch_for_lost_reply();
  cursor->second.page_fate = follow_relayed_page(context.session.proxy);
  cursor->second.idle_since_us = task_.clock.monotonic_us();
  cursor->second.idle_until_us =
      task_.clock.monotonic_us() + 1000 * static_cast<int64_t>(plan_.cursor_idle_ms);
}

// The number in FT.CURSOR's arguments. Nullopt, after an error in the reply, if the user has no
// such cursor. The index that it names does not matter: that may be an alias which has moved since.
std::optional<uint64_t> find_cursor(CommandContext& context, std::string_view error_if_none) {
  const std::optional<uint64_t> number = base::parse_integer<uint64_t>(context.arguments[3]);
  IndexUpkeep& upkeep = context.node.index_upkeep();
  const auto& cursors = upkeep.long_searches().cursors();
  const auto found = number.has_value() ? cursors.find(*number) : cursors.end();
  const search::NamedIndex* const named =
      found == cursors.end() ? nullptr : upkeep.open(found->second.index);
  if (named == nullptr || found->second.has_failed()) {
    context.reply.error(number.has_value() ? error_if_none : "Bad cursor ID");
    return std::nullopt;
  }
  return check_index_rights(context, named->definition, kReadsKey) ? number : std::nullopt;
}

}  // namespace

// FT.AGGREGATE index query [option or step ...]
void ft_aggregate_command(CommandContext& context) {
  auto query = parse_for_index<search::AggregatePlan>(context, search::parse_aggregate);
  if (!query.has_value()) return;
  const LongSearches& searches = context.node.index_upkeep().long_searches();
  const bool with_cursor = query->plan.with_cursor && role_in_search(context) != SearchRole::kPart;
  if (with_cursor && context.command.name == "ft.profile")
    return context.reply.error("FT.PROFILE does not support cursor");
  if (with_cursor && searches.count_cursors(query->named.name) >= search::kMaxCursors) {
    return context.reply.error(base::concat("INDEX_CURSOR_LIMIT of ", search::kMaxCursors,
                                            " has been reached for an index"));
  }
  start_query<AggregateJob>(context, *std::move(query));
}

// FT.CURSOR READ index cursor [COUNT count]
void ft_cursor_read_command(CommandContext& context) {
  std::optional<uint64_t> count = 0;
  if (context.arguments.size() > 4) {
    if (context.arguments.size() != 6 || !is_word(context.arguments[4], "COUNT"))
      return context.reply.error(kSyntaxError);
    count = base::parse_integer<uint64_t>(context.arguments[5]);
    if (!count.has_value()) return context.reply.error("Bad value for COUNT");
  }
  const std::string missing =
      base::concat("Cursor not found, id: ", search::excerpt(context.arguments[3]));
  const std::optional<uint64_t> number = find_cursor(context, missing);
  if (!number.has_value()) return;
  LongSearches::Cursor& cursor = context.node.index_upkeep().long_searches().cursors().at(*number);
  if (cursor.job == nullptr || cursor.awaits_receipt(context.session.proxy.receipts))
    return context.reply.error(missing);  // another client reads it
  if (static_cast<const AggregateJob&>(*cursor.job).merges() && !check_may_wait_for_shards(context))
    return;
  const auto job = std::static_pointer_cast<AggregateJob>(std::move(cursor.job));
  job->want_rows(*count);
  QueryJob::run(context, job);
}

// FT.CURSOR DEL index cursor
void ft_cursor_del_command(CommandContext& context) {
  const std::optional<uint64_t> number = find_cursor(context, "Cursor does not exist");
  if (!number.has_value()) return;
  context.node.index_upkeep().long_searches().cursors().erase(*number);
  context.reply.ok();
}

}  // namespace kvorum::server
