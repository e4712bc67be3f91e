#include "server/cluster/shipping/snapshot_transfer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::Lsn;
using storage::NodeId;

namespace {
constexpr int64_t kAskIntervalUs = 1'000'000;
// After so many failures the snapshot before the backlog may be damaged: the newest one is sent.
constexpr int kTriesBeforeBacklog = 3;
// How long the log is kept for a follower that gets no further, and more while its snapshot
// travels.
constexpr int64_t kLogPatienceUs = 120'000'000;
constexpr uint64_t kSlowTransferBytesPerUs = 2;
}  // namespace

SnapshotTransfer::SnapshotTransfer(const ClusterView& cluster, const MemberLinks& member_links,
                                   Host& host, const Options& options, const TurnClock& clock,
                                   RecordLog& log, KeyAccess& keys, Persistence& persistence,
                                   Statistics& statistics, Events events)
    : cluster_(cluster),
      member_links_(member_links),
      host_(host),
      options_(options),
      clock_(clock),
      log_(log),
      keys_(keys),
      persistence_(persistence),
      statistics_(statistics),
      events_(std::move(events)) {}

SnapshotTransfer::~SnapshotTransfer() = default;

// --- Leading.

void SnapshotTransfer::serve() {
  using State = replication::Progress::State;
  for (const auto& [follower, progress] : cluster_.replica().progress()) {
    if (progress.state == State::kSnapshot) {
      // The follower needs a snapshot although the log has its records: reading them failed.
      const bool unreadable = progress.next >= log_.wal().oldest_lsn() &&
                              progress.next > cluster_.replica().log().base().lsn;
      if (!options_.role().takes_snapshots && unreadable && !orders_.contains(follower))
        persistence_.fetch().suspect_damage();
      // A witness that fell behind during a fetch now has to install a snapshot: start over.
      if (Order& order = orders_[follower]; is_fetch(follower, order)) order = {};
    }
    const bool is_new = progress.state != State::kProbe && counted_.insert(follower).second;
    if (is_new && progress.state == State::kReplicate) ++statistics_.partial_syncs;
  }
  for (auto& [follower, order] : orders_) {
    if (order.sender == nullptr) {
      start_sending(follower, order);
    } else {
      order.sender->tick();
    }
  }
  release_needless_log();
}

// Moves each pin forward. Drops it when the follower is so near that the log is kept anyway, when
// the follower has stalled, or when a shortage of disk has already cost that log.
void SnapshotTransfer::release_needless_log() {
  const int64_t now_us = clock_.monotonic_us();
  for (auto row = needed_log_.begin(); row != needed_log_.end();) {
    auto& [pin, until_us] = row->second;
    const auto progress = cluster_.replica().progress().find(row->first);
    const bool is_member = progress != cluster_.replica().progress().end();
    const Lsn match = is_member ? progress->second.match.lsn : Lsn{0};
    if (match > *pin) {
      *pin = match;
      until_us = now_us + kLogPatienceUs;
    }
    const bool near =
        match == *pin && (match >= log_.recent().base().lsn ||
                          log_.wal().bytes_since(match) <= options_.snapshot_wal_size);
    const bool drops =
        !is_member || near || now_us > until_us || pin->next() < log_.wal().oldest_lsn();
    row = drops ? needed_log_.erase(row) : std::next(row);
  }
}

// In a region a follower needs the whole backlog, or it could not lead. One that is past the
// snapshot before it needs a newer one all the same: the log could not be read for it.
const PublishedSnapshot* SnapshotTransfer::snapshot_for(NodeId follower, const Order& order) const {
  const PublishedSnapshot* early = persistence_.snapshot_before_backlog();
  const replication::Replica& replica = cluster_.replica();
  const auto progress = replica.progress().find(follower);
  const bool fits = early != nullptr && !order.keyspace_only &&
                    order.failures < kTriesBeforeBacklog && progress != replica.progress().end() &&
                    progress->second.next <= early->lsn &&
                    replica.log().term_at(early->lsn).has_value();
  return fits ? early : persistence_.newest_snapshot();
}

void SnapshotTransfer::start_sending(NodeId follower, Order& order) {
  if (member_links_.member_link(follower) == nullptr || clock_.monotonic_us() < order.begin_us)
    return;
  const PublishedSnapshot* snapshot = snapshot_for(follower, order);
  const Lsn oldest = log_.wal().oldest_lsn();
  const bool useful =
      snapshot != nullptr && snapshot->lsn.next() >= oldest && snapshot->lsn >= order.at_least;
  if (!useful) {
    if (options_.role().takes_snapshots && !persistence_.snapshot_in_progress()) {
      // It fails only while another one is in progress: the next tick looks again.
      persistence_.start_snapshot().IgnoreError();
    }
    return;
  }
  const auto term = cluster_.replica().log().term_at(snapshot->lsn);
  if (!term.has_value()) return;
  SnapshotSender::Source source{snapshot->path, {*term, snapshot->lsn}, snapshot->bytes};
  SnapshotSender::Events events;
  events.send = [this, follower = follower](peer::SnapshotChunk&& chunk) {
    PeerLink* const link = cluster_.ready_link(follower);
    if (link == nullptr) return;
    statistics_.replication_output_bytes += chunk.bytes.size();
    link->send_bulk(std::move(chunk));
  };
  events.finished = [this, follower = follower](const absl::Status& status) {
    finished(follower, status);
  };
  if (is_fetch(follower, order)) {
    // The records share the link with these chunks, and their commit may need the witness.
    events.must_give_way = [this, follower = follower] {
      const PeerLink* const link = cluster_.ready_link(follower);
      return link != nullptr && link->queued_bytes() >= SnapshotSender::kChunkBytes;
    };
  } else {
    ++statistics_.full_syncs;
  }
  host_.log(LogLevel::kInfo,
            base::concat("sending node ", follower.value(), " the snapshot at lsn ",
                         snapshot->lsn.value(), ", ", snapshot->bytes, " bytes"));
  order.sender = std::make_unique<SnapshotSender>(host_, std::move(source), cluster_.term(),
                                                  order.keyspace_only, std::move(events));
  order.pin = persistence_.retention().pin(*snapshot);
  if (!order.keyspace_only) {
    ++statistics_.failed_partial_syncs;
    const auto transfer_us = static_cast<int64_t>(snapshot->bytes / kSlowTransferBytesPerUs);
    needed_log_[follower] = {log_.pins().add(snapshot->lsn),
                             clock_.monotonic_us() + transfer_us + kLogPatienceUs};
  }
  order.sender->start();
}

void SnapshotTransfer::finished(NodeId follower, const absl::Status& status) {
  const auto found = orders_.find(follower);
  if (found == orders_.end()) return;
  const storage::Position cut = found->second.sender->source().cut;
  const bool keyspace_only = found->second.keyspace_only;
  if (!status.ok()) {
    // The follower waits in the same state, for another try.
    host_.log(LogLevel::kWarning, base::concat("the snapshot for node ", follower.value(),
                                               " did not arrive: ", status.message()));
    if (!options_.role().takes_snapshots && found->second.failures == 0)
      persistence_.fetch().suspect_damage();
    found->second.sender = nullptr;
    found->second.pin = nullptr;
    needed_log_.erase(follower);
    ++found->second.failures;
    found->second.begin_us = clock_.monotonic_us() + kAskIntervalUs;
    return;
  }
  orders_.erase(found);
  if (!keyspace_only) events_.sent(follower, cut);
}

void SnapshotTransfer::stop_sending() {
  counted_.clear();
  orders_.clear();
  needed_log_.clear();
}

void SnapshotTransfer::link_lost(NodeId follower) {
  counted_.erase(follower);
  orders_.erase(follower);
  needed_log_.erase(follower);
}

void SnapshotTransfer::handle(NodeId from, const peer::SnapshotAck& ack) {
  const auto order = orders_.find(from);
  if (order != orders_.end() && order->second.sender != nullptr) {
    order->second.sender->acknowledged(ack);
  }
}

void SnapshotTransfer::handle(NodeId from, const peer::SnapshotWanted& wanted) {
  if (!cluster_.leads()) return;
  const auto [row, is_new] = orders_.try_emplace(from);
  if (is_new) row->second.keyspace_only = true;
  // A witness that runs short of room lowers the cut that it asks for.
  if (is_new || is_fetch(from, row->second)) row->second.at_least = wanted.at_least;
}

std::string_view SnapshotTransfer::sending_state(NodeId follower) const {
  const auto order = orders_.find(follower);
  if (order == orders_.end() || is_fetch(follower, order->second)) return {};
  return order->second.sender == nullptr ? "wait_bgsave" : "send_bulk";
}

bool SnapshotTransfer::witness_waits() const {
  return std::ranges::any_of(orders_, [this](const auto& row) {
    return is_fetch(row.first, row.second) && row.second.sender == nullptr;
  });
}

// --- Following.

void SnapshotTransfer::handle(NodeId from, peer::SnapshotChunk&& chunk) {
  statistics_.replication_input_bytes += chunk.bytes.size();
  // Only from the current leader or caretaker: it alone knows what is committed.
  if (from != cluster_.elected() || chunk.term != cluster_.term() || cluster_.leads()) return;
  // Once the keys are dropped, finish this snapshot: another might never arrive in full. Ignored
  // chunks are not acknowledged, so their sender repeats them.
  if (dropped_ && !receiver_->is_of_this_transfer(chunk)) return;
  if (receiver_ == nullptr) {
    const Lsn here = std::min(log_.applied().lsn, log_.last().lsn);
    if (chunk.keyspace_only ? wanted() == Lsn{0} : chunk.cut.lsn <= here) {
      // This node has all of it already: to install it would undo newer changes.
      cluster_.send_to(from, peer::SnapshotAck{chunk.term, chunk.cut, chunk.total_bytes, false});
      return;
    }
    SnapshotReceiver::Events events;
    events.acknowledge = [this](const peer::SnapshotAck& ack) {
      cluster_.send_to(cluster_.elected(), ack);
    };
    events.installed = [this](std::unique_ptr<storage::Keyspace>&& keyspace,
                              const storage::SnapshotInfo& info, const std::string& path,
                              uint64_t bytes) {
      installed(std::move(keyspace), info, path, bytes);
    };
    events.failed = [this](const absl::Status& status) { receive_failed(status); };
    events.take_spare = [&retention = persistence_.retention()] {
      return retention.reserving() ? std::nullopt : std::optional(retention.take_spare());
    };
    events.access_clock = [this] { return keys_.keyspace().access_clock(); };
    receiver_ = std::make_unique<SnapshotReceiver>(host_, cluster_.identity(), options_.data_dir,
                                                   std::move(events), !options_.role().holds_data);
    host_.log(LogLevel::kInfo,
              base::concat("receiving the snapshot at lsn ", chunk.cut.lsn.value(), " from node ",
                           from.value(), ", ", chunk.total_bytes, " bytes"));
  }
  heard_us_ = clock_.monotonic_us();
  receiver_->receive(std::move(chunk));
}

std::set<NodeId> SnapshotTransfer::receivers() const {
  std::set<NodeId> followers;
  for (const auto& [follower, order] : orders_) followers.insert(follower);
  return followers;
}

void SnapshotTransfer::receive_failed(const absl::Status& status) {
  if (dropped_) {
    // The disk has failed on a file that it has just verified. A start loads that file, or puts it
    // aside if it is damaged.
    host_.log(
        LogLevel::kError,
        base::concat("the received snapshot cannot be loaded: ", status.message(), "; stopping"));
    return host_.stopped(1);
  }
  host_.log(LogLevel::kWarning,
            base::concat("a snapshot could not be received: ", status.message()));
  if (fetches()) persistence_.fetch().failed(status);
  over_ = true;
}

bool SnapshotTransfer::received_replaces_keyspace() const {
  const Lsn cut = receiver_->cut().lsn;
  // A witness gets to the cut by its own log, if that has it.
  if (!options_.role().takes_snapshots && cluster_.replica().log().contains(receiver_->cut()))
    return false;
  if (!repairs()) return cut > log_.applied().lsn;
  // The log goes on from the snapshot's cut: the records after it have to be in memory, and the
  // cut has to be committed.
  return cut >= log_.recent().base().lsn && cut <= log_.commit().lsn && cut >= wanted_;
}

void SnapshotTransfer::make_room_and_load() {
  if (!dropped_) {
    if (!received_replaces_keyspace()) return receiver_->skip_load();
    if (cluster_.replica().role() != replication::Role::kFollower) return;  // a witness campaigns
    // Wait while this node publishes its own snapshot. That may restart the log, and so change
    // received_replaces_keyspace().
    if (!persistence_.restart_snapshot_later()) return;
    drop_keyspace();
  }
  if (!persistence_.writes_snapshot() && keys_.keyspace().unreclaimed() == 0) receiver_->load();
}

// As after FLUSHALL, the Reclaimer frees the tables in slices. The system database stays, so that
// users, options and the map of shards remain in force.
void SnapshotTransfer::drop_keyspace() {
  CHECK(cluster_.replica().role() == replication::Role::kFollower);
  storage::Keyspace& keyspace = keys_.keyspace();
  host_.log(LogLevel::kInfo,
            base::concat("dropping ", keyspace.keys_of_clients(),
                         " keys to load the snapshot at lsn ", receiver_->cut().lsn.value()));
  keyspace.keep_tombstones(false, {});
  for (const int table : keyspace.tables()) {
    if (table == storage::kSystemDatabase) continue;
    storage::Inverse inverse;
    keyspace.apply({.kind = storage::EffectKind::kFlush, .database = table}, {}, inverse);
  }
  keyspace.drop_empty_databases();
  keyspace.release_pool();
  dropped_ = true;
  events_.dropped();
}

void SnapshotTransfer::installed(std::unique_ptr<storage::Keyspace>&& keyspace,
                                 const storage::SnapshotInfo& info, const std::string& path,
                                 uint64_t bytes) {
  over_ = true;
  const Lsn cut = info.position.lsn;
  const bool keyspace_only = repairs();
  const bool loaded = keyspace != nullptr;
  CHECK(loaded == dropped_) << "the keys are dropped exactly if a snapshot is loaded";
  dropped_ = false;
  if (keyspace_only) {
    if (!loaded) {
      host_.log(LogLevel::kWarning,
                base::concat("the snapshot at lsn ", cut.value(),
                             " is already outdated: asking the leader for a newer one"));
      return persistence_.retention().drop(path);
    }
    wanted_ = Lsn{0};
  } else if (!loaded && cut <= log_.last().lsn) {
    const PublishedSnapshot* const stored = persistence_.newest_snapshot();
    if (options_.role().takes_snapshots || (stored != nullptr && cut < stored->lsn))
      return persistence_.retention().drop(path);
    host_.log(LogLevel::kInfo, base::concat("stored the snapshot at lsn ", cut.value(), ": ",
                                            info.client_keys(), " keys, ", bytes, " bytes"));
    return persistence_.snapshot_installed({path, cut, info.wall_ms, bytes});
  }
  host_.log(LogLevel::kInfo, base::concat("installed the snapshot at lsn ", cut.value(), ": ",
                                          info.client_keys(), " keys"));
  events_.installed(std::move(keyspace), info, keyspace_only);
  persistence_.snapshot_installed({path, cut, info.wall_ms, bytes});
}

void SnapshotTransfer::want_keyspace(Lsn at_least) {
  wanted_ = at_least;
  asked_us_ = clock_.monotonic_us() - kAskIntervalUs;
}

Lsn SnapshotTransfer::wanted() const {
  if (!options_.role().takes_snapshots) return persistence_.fetch().wanted();
  return wanted_ == Lsn{0} ? wanted_ : std::max(wanted_, log_.recent().base().lsn);
}

size_t SnapshotTransfer::wanted_record_bytes() const {
  if (wanted_ == Lsn{0}) return 0;
  const size_t bytes = keys_.keyspace().snapshot_limit_bytes();
  if (options_.memory_limit == 0) return bytes;
  const uint64_t full_bytes = heap_marks(options_).full_bytes;
  return std::min(bytes, full_bytes - std::min(full_bytes, bytes));
}

void SnapshotTransfer::tick() {
  if (over_) {
    over_ = false;
    receiver_ = nullptr;
  }
  const int64_t now_us = clock_.monotonic_us();
  // The leader is gone, or has stopped sending. The next transfer begins from the start.
  constexpr int64_t kSilenceUs = 10'000'000;
  if (receiver_ != nullptr && !dropped_) {
    const bool is_cut_short = receiver_->lacks_chunks() && receiver_->term() < cluster_.term();
    // A witness keeps a complete file even if its sender is gone, as its cut is committed.
    const bool is_silent = now_us - heard_us_ > kSilenceUs &&
                           (options_.role().takes_snapshots || receiver_->lacks_chunks());
    if (cluster_.leads() || is_cut_short || is_silent) receiver_ = nullptr;
  }
  if (receiver_ != nullptr && receiver_->verified()) make_room_and_load();
  if (wanted() == Lsn{0} || receiver_ != nullptr || now_us - asked_us_ < kAskIntervalUs) return;
  PeerLink* link = cluster_.ready_link(cluster_.leader());
  if (link == nullptr) return;
  asked_us_ = now_us;
  link->send(peer::SnapshotWanted{wanted()});
}

SnapshotTransfer::Progress SnapshotTransfer::received() const {
  if (receiver_ == nullptr) return {};
  return {receiver_->total_bytes(), receiver_->read_bytes(), receiver_->last_io_us()};
}

}  // namespace kvorum::server
