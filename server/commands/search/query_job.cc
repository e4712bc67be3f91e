#include "server/commands/search/query_job.h"

#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/engine/dispatch/late_read.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/search/pattern_job.h"

namespace kvorum::server {
namespace {

void reply_aggregated(resp::ReplyWriter& reply, const search::Value& value) {
  using Kind = search::Value::Kind;
  if (value.kind() == Kind::kNull) return reply.null();
  if (value.kind() == Kind::kText) return reply.bulk(value.text());
  if (value.kind() == Kind::kNumber) return reply.bulk(text_of(value));
  reply.array(value.list().size());
  for (const search::Value& item : value.list()) reply_aggregated(reply, item.shown());
}

}  // namespace

QueryJob::QueryJob(CommandContext& context, search::Index& index, uint64_t timeout_ms)
    : SlicedQuery(context.node.tasks(), timeout_ms,
                  !context.node.index_upkeep().long_searches().holds_memory()),
      role_(role_in_search(context)),
      pipeline_(budget_, task_.host.random()),
      basis_{index, context.node.keyspace(), budget_},
      protocol_(context.reply.protocol()) {
  take_over_patterns(context.session);
  if (role_ == SearchRole::kMerge) parts_.emplace(context.session.reads.parts, index, budget_);
  if (role_ == SearchRole::kPart) page_bytes_ = context.session.proxy.part->options.page_bytes;
  if (role_ == SearchRole::kPart && !context.session.proxy.part->options.counts.empty()) {
    if (!counts_.add(context.session.proxy.part->options.counts))
      budget_.fail(absl::DataLossError("ERR a shard has sent counts that this one cannot read"));
    basis_.counts = &counts_;
  }
  if (context.command.name != "ft.profile") return;
  profile_ = std::make_unique<search::Profile>([this] { return task_.host.stopwatch_us(); });
  basis_.profile = profile_.get();
  preparing_us_ = -task_.host.stopwatch_us();
}

void QueryJob::take_over_patterns(const Session& session) {
  PatternJob* const patterns = session.reads.patterns.get();
  if (patterns == nullptr || !patterns->is_done()) return;
  count_earlier_work(patterns_us_ = patterns->worked_us());
  budget_.fail(patterns->status());
  if (status().ok()) basis_.expansions = &patterns->expansions();
}

void QueryJob::use_value(const storage::Entry& entry) {
  for (search::Search& each : searches_) each.use_value(entry);
}

bool QueryJob::release() {
  if (parts_.has_value()) parts_->release();
  bool has_more = false;
  // All stop following the index at the first call.
  for (search::Search& each : searches_) has_more |= each.release();
  return has_more || pipeline_.release();
}

bool QueryJob::proceed() {
  has_all_rows_ = make_rows();
  return has_all_rows_ || page_is_full();
}

bool QueryJob::make_rows() {
  search::Pull pull = search::Pull::kItem;
  while ((pull = pipeline_.advance()) == search::Pull::kItem)
    role_ == SearchRole::kPart ? send_row(pipeline_.row()) : write_row();
  return pull == search::Pull::kEnd;
}

void QueryJob::send_row(const search::aggregate::Row& row) {
  if (!budget_.may_allocate(3 * search::aggregate::bytes_of(row))) return;
  page_.add(row);
  ++row_count_;
  if (page_is_full()) budget_.set_slice_over(true);
}

bool QueryJob::continues_part(CommandContext& context) {
  const ShardPart* const part = context.session.proxy.part;
  if (part == nullptr || part->job == nullptr) return false;
  const auto job = std::static_pointer_cast<QueryJob>(part->job);
  job->begin_next_reply();
  if (job->profile_ != nullptr) job->preparing_us_ -= job->task_.host.stopwatch_us();
  run(context, job);
  return true;
}

void QueryJob::run(CommandContext& context, const std::shared_ptr<QueryJob>& job) {
  LongSearches& searches = context.node.index_upkeep().long_searches();
  if (job->role_ == SearchRole::kPart) context.session.proxy.part->job = job;
  if (job->role_ == SearchRole::kMerge) {
    job->parts_->when_page_comes(
        [&searches, weak = std::weak_ptr<SlicedQuery>(job)] { searches.resume(weak); });
  }
  job->protocol_ = context.reply.protocol();
  if (job->profile_ != nullptr) job->preparing_us_ += job->task_.host.stopwatch_us();
  if (may_answer_late(context) || job->role_ == SearchRole::kMerge) {
    searches.begin(job);
  } else {
    job->work(nullptr);
  }
  if (job->is_done()) return job->reply_or_fail(context);
  const int64_t first_us = job->worked_us();
  answer_late(context, {.is_ready = [job] { return job->is_done(); },
                        .reply = [job](CommandContext& later) { job->reply_or_fail(later); },
                        .later_us = [job, first_us] { return job->worked_us() - first_us; }});
}

void QueryJob::reply_or_fail(CommandContext& context) {
  if (!status().ok()) return context.reply.error(base::view(status().message()));
  if (role_ == SearchRole::kPart) return reply_part(context);
  if (profile_ == nullptr) return reply(context);
  const ProfileTotals totals = profile_totals();
  reply_before_profile(context);
  if (protocol_ == resp::Protocol::kResp3) context.reply.simple_string("Profile");
  if (role_ == SearchRole::kWhole) return reply_profile(context.reply, *profile_, totals);
  std::vector<std::string_view> shards;
  for (size_t i = 0; i < parts_->parts(); ++i) shards.push_back(parts_->head_of(i).profile);
  reply_merged_profile(context, shards, totals);
}

ProfileTotals QueryJob::profile_totals() const {
  return {patterns_us_, preparing_us_ + worked_us() - patterns_us_, row_count_};
}

void QueryJob::reply_part(CommandContext& context) {
  PageHead head{total(), searches_.empty() ? 0 : searches_.front().best_score()};
  if (profile_ != nullptr) {
    resp::ReplyWriter writer(head.profile, protocol_);
    reply_profile_of_shard(writer, *profile_, profile_totals());
    preparing_us_ += worked_us();  // the next page's time begins at 0
  }
  if (!has_all_rows_) context.session.proxy.part->outcome = PartOutcome::kPage;
  page_.reply(context.reply, head);
}

void QueryJob::reply_before_profile(CommandContext& context) {
  const bool in_maps = protocol_ == resp::Protocol::kResp3;
  in_maps ? context.reply.map(2) : context.reply.array(2);
  if (in_maps) context.reply.simple_string("Results");
  reply(context);
}

void QueryJob::write_properties(resp::ReplyWriter& reply, const search::aggregate::Steps& steps) {
  const size_t mark = reply.begin_map();
  size_t pairs = 0;
  pipeline_.visit_row(steps, [&](std::string_view name, const search::Value& value) {
    if (!budget_.may_allocate(2 * value.memory_bytes())) return;
    reply.bulk(name);
    reply_aggregated(reply, value);
    ++pairs;
  });
  reply.end_map(mark, pairs);
}

void QueryJob::row_written(size_t elements) {
  ++row_count_;
  elements_ += elements;
  budget_.spend(16 + (rows_.size() - std::exchange(counted_bytes_, rows_.size())) / 32);
  if (full_bytes_ + rows_.size() > task_.options.max_reply_bytes)
    budget_.fail(absl::OutOfRangeError(std::string(kReplyTooLong)));
  constexpr size_t kPieceBytes = 512 << 10;
  if (rows_.size() < kPieceBytes / 8 * 7 || !budget_.may_allocate(kPieceBytes)) return;
  full_bytes_ += std::exchange(counted_bytes_, 0);
  full_pieces_.push_back(std::exchange(rows_, {}));
  rows_.reserve(kPieceBytes - 1);
}

void QueryJob::reply_bare_rows(CommandContext& context) {
  OutputQueue& output = context.session.output;
  const bool shares = context.session.may_share_reply();
  if (context.reply.has_room((shares ? 0 : full_bytes_) + rows_.size())) {
    if (!shares && full_bytes_ != 0)
      base::reserve_long(output.buffer(), full_bytes_ + rows_.size());
    for (std::string& piece : full_pieces_) {
      shares ? output.append_shared(context.node.gates().shared().share(std::move(piece)))
             : base::append_long(output.buffer(), std::exchange(piece, {}));
    }
    base::append_long(output.buffer(), rows_);
  }
  full_pieces_.clear();
  std::string().swap(rows_);
  full_bytes_ = row_count_ = elements_ = counted_bytes_ = 0;
}

void QueryJob::reply_rows(CommandContext& context, uint64_t total) {
  resp::ReplyWriter& reply = context.reply;
  const bool in_maps = protocol_ == resp::Protocol::kResp3;
  if (in_maps) {
    reply.map(5);
    reply.simple_string("attributes");
    reply.array(0);
    reply.simple_string("format");
    reply.simple_string("STRING");
    reply.simple_string("results");
    reply.array(row_count_);
  } else {
    reply.array(1 + elements_);
    reply.integer(static_cast<int64_t>(total));
  }
  reply_bare_rows(context);
  if (!in_maps) return;
  reply.simple_string("total_results");
  reply.integer(static_cast<int64_t>(total));
  reply.simple_string("warning");
  reply.array(0);
}

}  // namespace kvorum::server
