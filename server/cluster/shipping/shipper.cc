#include "server/cluster/shipping/shipper.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/log/segment_reader.h"
#include "server/engine/stats/statistics.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using replication::Message;
using replication::Replica;
using replication::Shipment;
using storage::Lsn;
using storage::NodeId;

namespace {

// How much of the segments one background job reads. A follower gets at most one such slice in a
// turn of the loop, and has to gain on the clients' writes.
constexpr size_t kShippedSliceBytes = 512 << 10;
// A follower holds what is in flight in memory until its disk has it.
constexpr uint64_t kMostInflightBytes = 16 << 20;

// A witness holds records until their commit, which needs the disk of a data node. So while much
// is uncommitted, it gets only what one of them has written.
bool must_wait_for_data_node(const Replica& replica, NodeId follower, Lsn record,
                             const Options& options, RecordLog& log) {
  const uint64_t usable_bytes = options.smallest_witness_bytes;
  if (usable_bytes == 0 || log.waiting_bytes() <= usable_bytes / 4) return false;
  if (!replica.is_witness(follower) || record <= log.wal().written().lsn) return false;
  for (const auto& [node, progress] : replica.progress()) {
    if (progress.counts && !replica.is_witness(node) && record <= progress.match.lsn) return false;
  }
  return true;
}

}  // namespace

Shipper::Shipper(Host& host, const Options& options, RecordLog& log, Statistics& statistics,
                 std::function<PeerLink*(NodeId)> link, std::function<void()> read)
    : host_(host),
      options_(options),
      log_(log),
      statistics_(statistics),
      link_(std::move(link)),
      read_(std::move(read)) {}

void Shipper::ship(Replica& replica) {
  for (const auto& [follower, progress] : replica.progress()) {
    PeerLink* link = link_(follower);
    if (link != nullptr) ship_to(replica, follower, *link);
  }
}

void Shipper::stop() { catchups_.clear(); }

void Shipper::ship_to(Replica& replica, NodeId follower, PeerLink& link) {
  const size_t window_bytes = std::min(kMostInflightBytes, options_.max_uncommitted_bytes);
  while (!link.full()) {
    const std::optional<Shipment> shipment = replica.shipment(follower, window_bytes);
    if (!shipment.has_value()) return;
    if (must_wait_for_data_node(replica, follower, shipment->first, options_, log_)) return;
    const bool in_memory = shipment->first > log_.recent().base().lsn;
    const bool sent = in_memory ? ship_recent(replica, follower, link, *shipment)
                                : ship_from_disk(replica, follower, link, *shipment);
    if (!sent) return;
  }
}

bool Shipper::ship_recent(Replica& replica, NodeId follower, PeerLink& link,
                          const Shipment& shipment) {
  catchups_.erase(follower);
  std::optional<RecentRecords::Block> block = log_.recent().batch(shipment.first, shipment.last);
  if (!block.has_value()) return false;
  const Message message =
      replica.append_message(follower, shipment, block->last.lsn, block->bytes->size());
  statistics_.replication_output_bytes += block->bytes->size();
  link.send_append(message, std::move(block->bytes));
  return true;
}

bool Shipper::ship_from_disk(Replica& replica, NodeId follower, PeerLink& link,
                             const Shipment& shipment) {
  std::shared_ptr<SegmentReader>& catchup = catchups_[follower];
  if (catchup == nullptr) catchup = std::make_shared<SegmentReader>(host_);
  if (catchup->busy()) return false;
  if (!catchup->status().ok()) {
    const absl::Status status = catchup->status();
    catchups_.erase(follower);
    // kAborted: the log was cut meanwhile, and the next try will see that. After other errors the
    // follower needs a snapshot.
    if (absl::IsAborted(status)) return false;
    if (!absl::IsNotFound(status)) {
      host_.log(LogLevel::kError, base::concat("ALARM: the log could not be read for node ",
                                               follower.value(), ": ", status.message()));
    }
    replica.need_snapshot(follower);
    return false;
  }
  storage::LogReader::Slice* const slice = catchup->take_slice();
  if (slice == nullptr || slice->first != shipment.first || slice->last.lsn > shipment.last) {
    catchup->begin(log_.wal(), shipment.first, kShippedSliceBytes, read_);
    return false;
  }
  const Message message =
      replica.append_message(follower, shipment, slice->last.lsn, slice->bytes.size());
  statistics_.replication_output_bytes += slice->bytes.size();
  link.send_append(message, std::make_shared<const std::string>(std::move(slice->bytes)));
  return true;
}

}  // namespace kvorum::server
