// The searches that outlast their command: those that go on in slices, the cursors of aggregates,
// and those whose memory is still being freed. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/search/sliced_query.h"
#include "server/engine/session/reply_receipts.h"

namespace kvorum::server {

struct ShardPart;

class LongSearches {
 public:
  struct Cursor {
    // While it was idle: its index has gone, the keys that it keeps do not fit, or its reader has
    // got an error that may stand for its last rows, which a further read would skip.
    [[nodiscard]] bool has_failed() const {
      return job != nullptr && (!job->status().ok() || *lost_reply || page_is(ReplyFate::kLost));
    }
    // Its last page is on its way to another reader, and may still be lost.
    [[nodiscard]] bool awaits_receipt(const ReplyReceipts& of_reader) const {
      return page_is(ReplyFate::kOnItsWay) && !of_reader.follows(*page_fate);
    }
    [[nodiscard]] bool page_is(ReplyFate fate) const {
      return page_fate != nullptr && *page_fate == fate;
    }

    std::shared_ptr<SlicedQuery> job;            // null while it is being read
    std::shared_ptr<const bool> lost_reply;      // set with `job`
    std::shared_ptr<const ReplyFate> page_fate;  // set if its last page went to another node
    std::string index;
    int64_t idle_since_us = 0;  // monotonic
    int64_t idle_until_us = 0;  // monotonic
  };

  explicit LongSearches(TaskContext& task) : task_(task) {}

  // When the last owner drops the job, it is freed in slices.
  template <class Job>
  std::shared_ptr<Job> share(std::unique_ptr<Job> job) {
    ++ledger_->owned;
    return {job.release(), Discard{ledger_}};
  }
  // Gives it a first slice. If that is not enough, it gets more for as long as it has an owner.
  void begin(const std::shared_ptr<SlicedQuery>& job);
  // See SlicedQuery::awaits_shard().
  void resume(std::weak_ptr<SlicedQuery> job) { running_.push_back(std::move(job)); }

  // REQUIRES: the indexes have followed the keyspace. See Node::tick() and Node::tick_wanted().
  void tick();
  [[nodiscard]] bool tick_wanted() const {
    return !running_.empty() || !ledger_->discarded.empty();
  }
  [[nodiscard]] bool holds_memory() const { return tick_wanted() || ledger_->owned != 0; }

  // Frees a search that has ended, or else the cursor that has been idle longest, or else such a
  // part. Those two must have been idle for `least_idle_us`. False: there is none.
  bool free_one(int64_t least_idle_us);

  // By their numbers, which are random, so that no other node has the same.
  [[nodiscard]] std::map<uint64_t, Cursor>& cursors() { return cursors_; }
  [[nodiscard]] size_t count_cursors(std::string_view index) const;
  // The parts that this node runs for searches among shards. Their owner adds and removes them.
  [[nodiscard]] std::list<ShardPart*>& parts() { return parts_; }

 private:
  // Of the jobs that share() has had.
  struct Ledger {
    size_t owned = 0;
    std::vector<std::unique_ptr<SlicedQuery>> discarded;
  };
  struct Discard {
    void operator()(SlicedQuery* job) const;

    std::weak_ptr<Ledger> ledger;  // a session may outlive this object
  };

  bool drop_longest_idle(int64_t idle_before_us);

  TaskContext& task_;
  const std::shared_ptr<Ledger> ledger_ = std::make_shared<Ledger>();
  std::deque<std::weak_ptr<SlicedQuery>> running_;  // they take turns
  std::map<uint64_t, Cursor> cursors_;
  std::list<ShardPart*> parts_;
  int64_t swept_us_ = 0;
};

}  // namespace kvorum::server
