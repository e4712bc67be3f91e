#include "server/commands/search/query_job.h"

#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/commands/search/profile_reply.h"
#include "server/engine/dispatch/late_read.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/search/pattern_job.h"
#include "storage/search/aggregate/pipeline.h"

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

QueryJob::QueryJob(CommandContext& context, uint64_t timeout_ms)
    : SlicedQuery(context.node.tasks(), timeout_ms,
                  !context.node.index_upkeep().long_searches().holds_memory()) {
  if (context.command.name != "ft.profile") return;
  profile_ = std::make_unique<search::Profile>([this] { return task_.host.stopwatch_us(); });
  preparing_us_ = -task_.host.stopwatch_us();
}

search::Expansions* QueryJob::take_over_patterns(const Session& session) {
  PatternJob* const patterns = session.reads.patterns.get();
  if (patterns == nullptr || !patterns->is_done()) return nullptr;
  count_earlier_work(patterns_us_ = patterns->worked_us());
  budget_.fail(patterns->status());
  return status().ok() ? &patterns->expansions() : nullptr;
}

void QueryJob::run(CommandContext& context, const std::shared_ptr<QueryJob>& job) {
  job->protocol_ = context.reply.protocol();
  if (job->profile_ != nullptr) job->preparing_us_ += job->task_.host.stopwatch_us();
  if (may_answer_late(context)) {
    context.node.index_upkeep().long_searches().begin(job);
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
  if (profile_ == nullptr) return reply(context);
  const ProfileTotals totals{patterns_us_, preparing_us_ + worked_us() - patterns_us_, row_count_};
  reply_before_profile(context);
  if (protocol_ == resp::Protocol::kResp3) context.reply.simple_string("Profile");
  reply_profile(context.reply, *profile_, totals);
}

void QueryJob::reply_before_profile(CommandContext& context) {
  const bool in_maps = protocol_ == resp::Protocol::kResp3;
  in_maps ? context.reply.map(2) : context.reply.array(2);
  if (in_maps) context.reply.simple_string("Results");
  reply(context);
}

void QueryJob::write_properties(resp::ReplyWriter& reply, const search::Pipeline& pipeline) {
  const size_t mark = reply.begin_map();
  size_t pairs = 0;
  pipeline.visit_row([&](std::string_view name, const search::Value& value) {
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
