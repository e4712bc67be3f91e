#include "server/cluster/merge/orphan_merge.h"

#include <algorithm>

#include "base/check.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/orphan_record.h"
#include "storage/keyspace/tombstones.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Hlc;
using storage::Lsn;
using storage::NodeId;
using storage::OrphanRecord;
using storage::RecordView;
using storage::Stamp;

namespace {

// How often to look for tombstones that are not needed any more.
constexpr int64_t kForgetIntervalUs = 1'000'000;
// At most so many, or those of one record, are deleted in one turn of the loop, on every node.
constexpr size_t kForgottenAtOnce = 10'000;

enum class Verdict : uint8_t {
  kWins,
  kLoses,  // a key of it has a newer change
  kKept,   // it changes a part of what was there, and cannot be merged without that
};

Verdict judge_orphan(const storage::Keyspace& keyspace, const OrphanRecord& orphan) {
  if (orphan.effects.empty() || !storage::is_blind(orphan.effects)) return Verdict::kKept;
  Effect effect;
  for (std::string_view rest = orphan.effects; !rest.empty();) {
    CHECK(storage::decode_effect(rest, effect));
    const Stamp last = keyspace.tombstones()->last_change(
        effect.database, effect.key, keyspace.find(effect.database, effect.key));
    if (last >= orphan.stamp) return Verdict::kLoses;
  }
  return Verdict::kWins;
}

}  // namespace

bool OrphanMerge::may_write() const {
  return !obstacles_.writes_held() && cluster_.replica().settled() && cluster_.merges() &&
         keys_.keyspace().tombstones() != nullptr && !log_.record_open();
}

std::optional<OrphanMerge::Judged> OrphanMerge::merge(std::string_view records) {
  if (!may_write() || obstacles_.out_of_memory()) return std::nullopt;
  Judged judged;
  while (!records.empty()) {
    const RecordView record = storage::take_record(records);
    judged.last = {record.header.term, record.header.lsn};
    if (record.header.kind == storage::RecordKind::kEffects) judge(record, judged);
  }
  // The newer change that a record lost to may still be undone, as may the records that were
  // merged. So the result is final only when all of this is committed.
  judged.gate = log_.last().lsn;
  merged_records_ += judged.merged;
  return judged;
}

void OrphanMerge::judge(const RecordView& record, Judged& judged) {
  const OrphanRecord orphan = storage::orphan_record(record);
  switch (judge_orphan(keys_.keyspace(), orphan)) {
    case Verdict::kWins:
      keys_.changes().merge(orphan.stamp, orphan.effects);
      ++judged.merged;
      return;
    case Verdict::kLoses:
      ++judged.lost;
      return;
    case Verdict::kKept:
      ++judged.kept;
      return;
  }
}

void OrphanMerge::receive(const Session& from, const peer::Orphans& orphans) {
  // The peer sends it again to the next leader.
  if (!cluster_.leads() || orphans.term != cluster_.term()) return;
  // Only a message without records tells how many files are left: one with records may be overtaken
  // by a newer statement.
  if (orphans.records.empty()) {
    stated_[from.peer] = {from.id, orphans.files_left};
    return;
  }
  const std::optional<Judged> judged = merge(orphans.records);
  Waiting waiting;
  waiting.peer = from.peer;
  waiting.ack.term = orphans.term;
  if (judged.has_value()) {
    waiting.gate = judged->gate;
    waiting.ack.last = judged->last;
    waiting.ack.merged = judged->merged;
    waiting.ack.lost = judged->lost;
    waiting.ack.kept = judged->kept;
  } else {
    waiting.ack.refused = true;
  }
  waiting_.push_back(std::move(waiting));
  serve();
}

void OrphanMerge::serve() {
  const Lsn commit = log_.commit().lsn;
  while (!waiting_.empty() && waiting_.front().gate <= commit) {
    cluster_.send_to(waiting_.front().peer, waiting_.front().ack);
    waiting_.pop_front();
  }
}

void OrphanMerge::stop_leading() {
  waiting_.clear();
  stated_.clear();
}

void OrphanMerge::peer_session_closed(const Session& session) {
  const auto stated = stated_.find(session.peer);
  if (stated != stated_.end() && stated->second.session == session.id) stated_.erase(stated);
}

bool OrphanMerge::everybody_has_offered_all() const {
  const std::vector<NodeId> voters = cluster_.membership().voters();
  return std::all_of(voters.begin(), voters.end(), [this](NodeId voter) {
    if (voter == cluster_.identity().node) return true;
    const auto stated = stated_.find(voter);
    return stated != stated_.end() && stated->second.files_left == 0;
  });
}

void OrphanMerge::tick(bool own_files) {
  const storage::Tombstones* tombstones = keys_.keyspace().tombstones();
  if (tombstones == nullptr || own_files || !may_write()) return;
  const replication::Replica& replica = cluster_.replica();
  if (tombstones->size() == 0) {
    // Followers may have tombstones although the leader has none: they begin to keep them when a
    // membership arrives, before they have applied the earlier records.
    if (replica.membership_lsn() <= horizon_told_for_) return;
    horizon_told_for_ = replica.membership_lsn();
    return keys_.changes().forget_tombstones(tombstones->horizon());
  }
  if (clock_.monotonic_us() - looked_us_ < kForgetIntervalUs) return;
  looked_us_ = clock_.monotonic_us();
  if (!everybody_has_offered_all()) return;
  const Lsn passed = std::min(replica.durable_on(cluster_.voters()).lsn, log_.commit().lsn);
  const std::optional<Hlc> horizon = log_.hlc_of(passed);
  if (!horizon.has_value() || tombstones->nth_oldest(1) > *horizon) return;
  const Hlc some = tombstones->nth_oldest(kForgottenAtOnce);
  if (some < *horizon) looked_us_ = 0;  // the others with the next ticks
  keys_.changes().forget_tombstones(std::min(some, *horizon));
}

}  // namespace kvorum::server
