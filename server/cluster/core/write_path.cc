#include "server/cluster/core/write_path.h"

#include <algorithm>
#include <cstdint>

#include "server/cluster/core/replica_driver.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/merge/orphan_merge.h"
#include "server/cluster/merge/orphan_offer.h"
#include "server/cluster/pubsub/message_receiver.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"

namespace kvorum::server {

// A record passes here twice. The first time it is proposed, shipped and written. When a majority
// has synced it, it is committed, and its reply's gate opens. The commit comes early in a pass, as
// the followers are told of it with the records that are shipped. The write comes last, as the
// other steps may add to the log, and all of it shares one sync.
void WritePath::advance() {
  if (!cluster_.started()) return;
  propose();
  if (commit()) open_gates();
  ship();
  apply();
  follow_region();
  ask_leader_and_publish();
  write();
}

void WritePath::written(storage::Position durable, const storage::HardState& saved) {
  if (!cluster_.started()) return;
  propose();
  parts_.driver.replica().persisted(durable, saved);
  parts_.driver.report_sync();
  advance();
}

// Raft learns the position of the newest record that the commands have sealed.
void WritePath::propose() { parts_.driver.propose_sealed(); }

// Raft commits what a majority has on disk. Its other decisions are carried out with that, such as
// a change of role. False: it has decided nothing.
bool WritePath::commit() { return parts_.driver.carry_out_decisions(); }

// Serves all that waited for a commit: reads, merges, and at last the replies.
void WritePath::open_gates() {
  apply();
  parts_.read_index.serve();
  parts_.orphan_merge.serve();
  parts_.orphan_offer.step();
  node_.open_gates();
}

// The followers get new records without waiting for the leader's own disk.
void WritePath::ship() {
  parts_.subscriber_reports.end_turn();  // before records take all room on the links
  if (!parts_.driver.has_begun_leading()) return;
  parts_.driver.ship();
  parts_.driver.replica().send_read_round();
  // Shipping leaves the status as it is.
  if (cluster_.replica().has_ready()) parts_.driver.do_ready();
}

// A follower's keyspace gets the committed records. A leader's has them since they were executed.
void WritePath::apply() {
  constexpr uint64_t kAppliedPerTurn = 2000;
  if (parts_.snapshots.keyspace_dropped()) return;
  RecordLog& log = node_.log();
  const auto must_wait = [this] { return node_.persistence().writes_wait_for_memory(); };
  // A held message comes after the keyspace events of its record, and before those of the next one.
  // So apply up to that record, deliver the message, and repeat until a record is not reached.
  const uint64_t budget_end = log.applied().lsn.value() + kAppliedPerTurn;
  storage::Lsn next_message{0};
  do {
    next_message = parts_.message_receiver.deliver_due();
    if (log.applied().lsn.value() >= budget_end) return;
    log.apply_some(budget_end - log.applied().lsn.value(), must_wait, next_message);
  } while (log.applied().lsn == next_message);
}

// Before the write: if the applied records have made this cluster a region, it has to be synced.
void WritePath::follow_region() {
  if (node_.region_status().active != cluster_.is_region() && !node_.log().record_open())
    parts_.region_changed();
}

// One question to the leader for all reads that wait, and the pub/sub messages that are due.
void WritePath::ask_leader_and_publish() {
  parts_.read_index.end_turn();
  parts_.message_receiver.end_turn();
  parts_.message_sender.end_turn();
}

// All queued records go to the disk as one batch. written() follows when it is synced.
void WritePath::write() {
  RecordLog& log = node_.log();
  const size_t kept_bytes =
      node_.options().values().backlog_size + parts_.snapshots.wanted_record_bytes();
  const storage::Lsn done = std::min({log.commit().lsn, log.applied().lsn, log.wal().written().lsn,
                                      parts_.snapshots.needs_records_after()});
  log.recent().trim(kept_bytes, done);
  if (!node_.role().holds_data) log.recent().trim_long(kept_bytes, done);
  log.disk().start_write();
}

}  // namespace kvorum::server
